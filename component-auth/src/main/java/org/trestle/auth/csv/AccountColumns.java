package org.trestle.auth.csv;

import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TextDecoder;

/**
 * The position of the addresses and the passwords in a CSV file of accounts. A file without a heading has these two
 * columns, in this order. Messages never quote a field, because it may be a password.
 *
 * @param heading the row with the column names, or null if the file has none
 * @param address the column of the addresses, counted from 0
 * @param password the column of the passwords, counted from 0
 * @param qualifiers the further columns that change what a row means
 */
public record AccountColumns(@Nullable CsvRow heading, int address, int password, QualifyingColumns qualifiers) {
    private static final String NAME_THE_COLUMNS = "write their names into the first line, such as jid,password,name";

    /** The number of rows that show whether a column such as "User" holds addresses. */
    private static final int SAMPLE_ROWS = 200;

    /** Each column that is understood is compared in every row. */
    private static final int MAX_COLUMNS = 500;

    /** A value with a space is a person's name, and cannot be meant as the name of an account. */
    private static final Pattern LOGIN_NAME = Pattern.compile("\\S+");

    /** Names of the address column, from the most to the least specific. */
    private static final List<Set<String>> ADDRESS_NAMES = List.of(ColumnNames.JID, ColumnNames.USER, ColumnNames.MAIL);

    /**
     * Finds the columns.
     *
     * @param isServed whether a field is an address in one of the server's domains
     * @throws IllegalArgumentException if the columns cannot be identified with certainty
     */
    public static AccountColumns of(List<CsvRow> rows, Predicate<String> isServed) {
        int index = headingIndex(rows);
        // A single line such as "bob,secret" is a user.
        if (index < 0 || (rows.size() == 1 && !namesAnAddressColumn(rows.get(0)))) {
            return withoutHeading(rows, isServed);
        }
        CsvRow heading = rows.get(index);
        if (heading.fields().size() > MAX_COLUMNS) {
            throw new IllegalArgumentException("the heading in line " + heading.line() + " has more than " + MAX_COLUMNS
                    + " columns; delete those that the import does not need");
        }
        CsvTable table = CsvTable.below(rows, index);
        for (CsvRow row : table.rows()) {
            if (namesAnAddressColumn(row) && !table.repeatsHeading(row)) {
                throw new IllegalArgumentException("line " + row.line() + " is a second heading that differs from the "
                        + "one in line " + heading.line() + "; put each table into a file of its own");
            }
        }
        int password = passwordColumn(heading, table);
        int address = addressColumn(heading, table, password, isServed);
        requireMatchingLoginNames(heading, table, address, isServed);
        QualifyingColumns qualifiers = QualifyingColumns.of(heading, table);
        ColumnPolicy.requireKnown(
                table,
                column -> column == address
                        || qualifiers.contains(column)
                        || Stream.of(ColumnNames.ADDRESS, ColumnNames.LOGIN, ColumnNames.PASSWORD)
                                .anyMatch(
                                        names -> names.contains(table.heading().get(column))));
        return new AccountColumns(heading, address, password, qualifiers);
    }

    /**
     * Returns whether the address column may hold names without a domain. That needs a column that is certainly meant for accounts,
     * because any word, such as a password or a department, could be a name.
     */
    public boolean allowsLocalParts() {
        if (heading == null) {
            return true;
        }
        String name = ColumnNames.of(heading).get(address);
        return ColumnNames.JID.contains(name)
                || ColumnNames.USER.contains(name)
                || ColumnNames.PLAIN_ADDRESS.contains(name);
    }

    /** Returns whether a row is the heading or a repetition of it, as in exports that were concatenated. */
    public boolean isHeading(CsvRow row) {
        return heading != null && ColumnNames.isRepetition(row, heading);
    }

    /**
     * Returns the index of the heading row, which is the row that names a password column, or -1 if there is none. If
     * several such rows precede the data, the last one is chosen.
     */
    private static int headingIndex(List<CsvRow> rows) {
        int found = -1;
        for (int i = 0; i < Math.min(rows.size(), CsvTable.MAX_ROWS_ABOVE_HEADER); i++) {
            CsvRow row = rows.get(i);
            if (hasAddress(row)) {
                if (found >= 0) {
                    break;
                }
            } else if (row.fields().size() > 1 && isPasswordHeading(row, found < 0 && onlyTitles(rows, i))) {
                if (found >= 0 && found < i - 1 && namesAnAddressColumn(rows.get(found))) {
                    break; // The rows between the two are users without a domain.
                }
                found = i;
            }
        }
        return found;
    }

    private static boolean onlyTitles(List<CsvRow> rows, int end) {
        return rows.subList(0, end).stream().noneMatch(AccountColumns::hasAddress);
    }

    /**
     * Returns whether a row is a heading that names the password column. A row other than the first must also name an
     * address column. Otherwise a data row such as "bob,secret", an account without a domain, would be mistaken for a
     * heading.
     */
    private static boolean isPasswordHeading(CsvRow row, boolean isFirst) {
        return ColumnNames.hasAny(row, ColumnNames.PASSWORD) && (isFirst || namesAnAddressColumn(row));
    }

    private static boolean namesAnAddressColumn(CsvRow row) {
        return row.fields().size() > 1 && !hasAddress(row) && ColumnNames.hasAny(row, ColumnNames.ADDRESS);
    }

    private static boolean hasAddress(CsvRow row) {
        return row.fields().stream().anyMatch(field -> field.contains("@"));
    }

    private static AccountColumns withoutHeading(List<CsvRow> rows, Predicate<String> isServed) {
        for (CsvRow row : rows) {
            if (namesAnAddressColumn(row)) {
                throw noPasswordColumn("the heading in line " + row.line() + " names no password column");
            }
        }
        CsvRow first = rows.get(0);
        if (!hasAddress(first)
                && rows.stream()
                        .anyMatch(row -> row.field(0).contains("@")
                                || row.fields().stream().anyMatch(isServed))) {
            throw first.error() != null
                    ? new IllegalArgumentException(
                            "line " + first.line() + ", which may be the heading, cannot be read: " + first.error())
                    : new IllegalArgumentException(
                            "line " + first.line()
                                    + " contains no address, so it is read as a heading, but it names no password column; if it is a user, put the line jid,password above it, and otherwise give the column of passwords the heading \"password\"");
        }
        if (2 * rows.stream().filter(row -> row.fields().size() > 2).count() > rows.size()) {
            throw new IllegalArgumentException("most lines of the file have more than two columns, and nothing says "
                    + "which one is the password; " + NAME_THE_COLUMNS);
        }
        for (CsvRow row : rows) {
            if (!isServed.test(row.field(0)) && isServed.test(row.field(1))) {
                throw new IllegalArgumentException(
                        "line " + row.line() + " has its address in the second column; swap its"
                                + " fields, or put the line password,jid at the top if all lines have this order");
            }
        }
        return new AccountColumns(null, 0, 1, QualifyingColumns.NONE);
    }

    private static IllegalArgumentException noPasswordColumn(String problem) {
        return new IllegalArgumentException(
                problem + "; add a column of passwords if there is none, and give it the heading \"password\"");
    }

    private static int passwordColumn(CsvRow heading, CsvTable table) {
        List<Integer> columns = named(table, ColumnNames.PASSWORD);
        requireSameValues(heading, table, columns, "passwords", ColumnPolicy.howToIgnore("one of them"));
        return columns.get(0);
    }

    /**
     * Finds the address column. A matching column name takes precedence over the column's content, because other
     * columns, such as a manager's address, may also contain addresses of this server.
     */
    private static int addressColumn(CsvRow heading, CsvTable table, int password, Predicate<String> isServed) {
        String remedy = "give the heading \"jid\" to only the right one";
        for (Set<String> names : ADDRESS_NAMES) {
            List<Integer> columns = named(table, names);
            List<Integer> served = containing(table, columns, isServed);
            if (!served.isEmpty()) {
                requireSameValues(heading, table, served, "addresses", remedy);
                return served.get(0);
            }
            if (names.equals(ColumnNames.JID) && !columns.isEmpty()) {
                return columns.get(0);
            }
        }
        List<Integer> named = named(table, ColumnNames.ADDRESS);
        if (!named.isEmpty()) {
            List<Integer> foreign = containing(table, named, CsvTable::isAddress);
            return (foreign.isEmpty() ? named : foreign).get(0);
        }
        if (table.heading().size() > 2) {
            throw new IllegalArgumentException("the heading in line " + heading.line()
                    + " names no address column; give that column the heading \"jid\"");
        }
        return 1 - password;
    }

    /** Refuses to name the accounts after one column while another gives the same people different login names. */
    private static void requireMatchingLoginNames(
            CsvRow heading, CsvTable table, int address, Predicate<String> isServed) {
        if (ColumnNames.JID.contains(table.heading().get(address))) {
            return;
        }
        for (int column : named(table, ColumnNames.LOGIN)) {
            boolean mayNumberRows = table.heading().get(column).endsWith("id");
            for (CsvRow row : table.rows()) {
                String login = localPart(row.field(column));
                if (LOGIN_NAME.matcher(login).matches()
                        && !(mayNumberRows && login.chars().allMatch(Character::isDigit))
                        && !login.equalsIgnoreCase(localPart(row.field(address)))
                        && (isServed.test(row.field(address))
                                || (isName(row.field(address)) && !table.repeatsHeading(row)))) {
                    throw new IllegalArgumentException("columns " + (column + 1) + " and " + (address + 1)
                            + " of the heading in line " + heading.line()
                            + " could both name the accounts, and they differ in line " + row.line()
                            + "; give the heading \"jid\" to the right one");
                }
            }
        }
    }

    private static boolean isName(String field) {
        return !field.contains("@") && LOGIN_NAME.matcher(field).matches();
    }

    /** Removes the domain from {@code name@domain}, and from the Windows form, in which it precedes a backslash. */
    private static String localPart(String field) {
        String name = TextDecoder.trim(field.substring(field.indexOf('\\') + 1));
        return name.contains("@") ? name.substring(0, name.indexOf('@')) : name;
    }

    private static List<Integer> named(CsvTable table, Set<String> names) {
        return IntStream.range(0, table.heading().size())
                .filter(column -> names.contains(table.heading().get(column)))
                .boxed()
                .toList();
    }

    private static List<Integer> containing(CsvTable table, List<Integer> columns, Predicate<String> field) {
        List<CsvRow> sample = table.rows().subList(0, Math.min(table.rows().size(), SAMPLE_ROWS));
        return columns.stream()
                .filter(column -> sample.stream().anyMatch(row -> field.test(row.field(column))))
                .toList();
    }

    /**
     * Checks that all candidate columns for one field have the same values, so that it does not matter which of them is
     * used. Throws {@link IllegalArgumentException} if they differ.
     */
    private static void requireSameValues(
            CsvRow heading, CsvTable table, List<Integer> columns, String content, String remedy) {
        for (int i = 1; i < columns.size(); i++) {
            int first = columns.get(0);
            int other = columns.get(i);
            if (table.rows().stream()
                    .anyMatch(row -> row.fields().size() > 1
                            && !row.field(first).equals(row.field(other))
                            && !table.repeatsHeading(row))) {
                throw new IllegalArgumentException("columns " + (first + 1) + " and " + (other + 1)
                        + " of the heading in line " + heading.line() + " could both hold the " + content
                        + ", and their values differ; " + remedy);
            }
        }
    }
}
