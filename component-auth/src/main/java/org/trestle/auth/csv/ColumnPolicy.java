package org.trestle.auth.csv;

import static org.trestle.auth.csv.ColumnNames.names;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import org.trestle.base.text.NameLists;
import org.trestle.base.text.TerminalEscaper;

/**
 * The rule for the columns of every CSV import: a column is understood, known to be harmless, or refused. An unknown column may
 * say that a name belongs to another domain, or that a user must not log in.
 */
public final class ColumnPolicy {
    /** A heading that begins with this word belongs to a column that the operator wants ignored. */
    private static final String IGNORE = "ignore";

    private static final int MAX_COLUMNS_SHOWN = 20;
    private static final int MAX_HEADING_CHARS = 60;

    /**
     * Columns that describe a person or the history of an account. They include those of Active Directory, Entra ID, Google
     * Workspace, LDAP and ejabberd.
     */
    private static final Set<String> HARMLESS = names("""
            name, full name, display name, real name, nickname, nick, first name, given name, middle name, last name,
            surname, family name, initials, salutation, cn, sn, common name, gender, birthday, date of birth, photo, avatar,
            title, job title, position, department, dept, unit, division, team, group, groups, member of, company,
            company name, organization, organisation, org, ou, org unit, org unit path, organizational unit, cost center,
            manager, manager email, description, note, notes, comment, comments, remark, remarks, info,
            id, no, nr, number, employee id, employee number, employee type, employee title, staff number,
            phone, phone number, telephone, telephone number, tel, mobile, mobile phone, office phone, work phone,
            home phone, business phone, fax, extension, recovery email, recovery phone, home secondary email,
            work secondary email, alternate email address, proxy addresses, mail nickname, website, home page,
            office, office location, physical delivery office name, room, location, usage location, street, street address,
            work address, home address, city, town, l, st, c, co, state or province, province, region, zip, zip code,
            zip or postal code, postal code, postcode, country, country or region, building id, floor name, floor section,
            language, preferred language, locale, time zone, dn, distinguished name, canonical name, object class,
            object guid, object id, sid, object sid, guid, uuid, uid number, gid number, home directory, login shell,
            created, created at, creation date, creation time, created date time, when created, updated, updated at, modified,
            when changed, last login, last logon, last logon date, last sign in, password last set, pwd last set,
            password hint, password never expires, change password at next sign-in, change password at logon,
            email usage, drive usage, photos usage, storage used, storage limit, 2sv enrolled, 2sv enforced, licenses,
            new licenses, advanced protection program enrollment, contact name, contact group,
            vorname, nachname, anzeigename, abteilung, firma, telefon, ort, standort, bemerkung, kommentar,
            nom, prénom, nom de famille, service, société, téléphone, ville, commentaire,
            nombre, apellido, apellidos, departamento, teléfono, الاسم, القسم, نام, نام خانوادگی, 姓名, 名稱, 部門, 部门""");

    private ColumnPolicy() {}

    /**
     * Refuses a table that has values in a column which is neither understood nor harmless.
     *
     * @throws IllegalArgumentException naming such columns
     */
    public static void requireKnown(CsvTable table, IntPredicate isUnderstood) {
        CsvRow heading = table.headingRow();
        if (heading == null) {
            return;
        }
        List<String> unknown = new ArrayList<>();
        table.filledColumns().stream()
                .filter(column -> column < heading.fields().size() && !isUnderstood.test(column))
                .filter(column -> !table.heading().get(column).startsWith(IGNORE)
                        && !HARMLESS.contains(ColumnNames.withoutAnnotations(heading.field(column))))
                .forEach(column -> unknown.add(describe(heading, column)));
        if (!unknown.isEmpty()) {
            throw new IllegalArgumentException("the heading in line " + heading.line()
                    + " has columns that the import does not know, and that may change what a line means: "
                    + NameLists.abbreviate(unknown, MAX_COLUMNS_SHOWN) + "; " + howToIgnore("such a column"));
        }
    }

    static String describe(CsvRow heading, int column) {
        String name = heading.field(column);
        return "column " + (column + 1) + " ("
                + (name.isEmpty()
                        ? "no heading"
                        : TerminalEscaper.of(name.substring(0, Math.min(name.length(), MAX_HEADING_CHARS))))
                + ")";
    }

    static String howToIgnore(String column) {
        return "to ignore " + column + ", delete it, or write the word " + IGNORE + " before its heading";
    }
}
