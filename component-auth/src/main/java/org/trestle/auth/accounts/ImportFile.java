package org.trestle.auth.accounts;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.ImportPreview.Action;
import org.trestle.auth.accounts.ImportPreview.RowAction;
import org.trestle.auth.accounts.ImportReport.LineError;
import org.trestle.auth.csv.AccountColumns;
import org.trestle.auth.csv.CsvRow;
import org.trestle.auth.csv.CsvTable;
import org.trestle.auth.csv.PasswordFieldCheck;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.base.text.TextDecoder;

/**
 * The accounts and the invalid lines in a CSV file of addresses and passwords. Error messages never quote a line,
 * because with swapped columns or a missing comma the address field contains a password.
 */
record ImportFile(AccountColumns columns, List<Entry> entries, List<LineError> invalidLines) {
    private static final Pattern LINE_BREAK = Pattern.compile("\\R");
    private static final Pattern SEPARATOR = Pattern.compile("[,;\t]");

    /** A name without a domain. The Windows form, in which a domain precedes a backslash, is not one. */
    private static final Pattern LOCAL_PART = Pattern.compile("[^@/\\\\\\s]+");

    /** One account to import, with its prepared bare JID and password. */
    record Entry(int line, String jid, String password) {
        @Override
        public String toString() {
            return "Entry[" + jid + "]";
        }
    }

    /** Parses a CSV file of accounts. Throws if the file contains no rows, or if its columns cannot be identified. */
    static ImportFile read(byte[] file, ServedDomains domains) throws AccountException {
        List<CsvRow> rows;
        AccountColumns columns;
        try {
            rows = CsvTable.parse(file);
            if (rows.isEmpty()) {
                throw nothingImported("the file is empty; expected lines of the form jid,password");
            }
            columns = AccountColumns.of(rows, field -> isServed(field, domains));
        } catch (IllegalArgumentException ambiguous) {
            throw nothingImported(String.valueOf(ambiguous.getMessage()));
        }
        CsvRow heading = columns.heading();
        int usualWidth = usualWidth(rows.subList(heading == null ? 0 : rows.indexOf(heading) + 1, rows.size()));
        List<Entry> entries = new ArrayList<>();
        List<LineError> errors = new ArrayList<>();
        Map<String, Integer> seen = new HashMap<>();
        for (CsvRow row : rows) {
            if (heading != null && row.line() < heading.line()) {
                if (row.fields().size() > 1 && isServed(row.field(columns.address()), domains)) {
                    errors.add(new LineError(
                            row.line(),
                            jid(row.field(columns.address())),
                            "it is above the heading in line " + heading.line()));
                }
            } else if (!columns.isHeading(row)) {
                try {
                    checkShape(row, columns, usualWidth, domains);
                    Entry account = account(row, columns, domains);
                    Integer earlier = seen.putIfAbsent(account.jid(), row.line());
                    if (earlier != null) {
                        throw new IllegalArgumentException("the same user as in line " + earlier);
                    }
                    entries.add(account);
                } catch (IllegalArgumentException invalidField) {
                    errors.add(new LineError(
                            row.line(),
                            shownAddress(row, columns, domains),
                            String.valueOf(invalidField.getMessage())));
                }
            }
        }
        if (entries.isEmpty() && errors.isEmpty()) {
            throw nothingImported("the file has a heading but no users");
        }
        return new ImportFile(columns, entries, errors);
    }

    /** Returns this file with the entries for which {@code objection} gives a reason among its invalid lines. */
    ImportFile refusing(Function<Entry, @Nullable String> objection) {
        List<Entry> accepted = new ArrayList<>();
        List<LineError> errors = new ArrayList<>(invalidLines);
        for (Entry entry : entries) {
            String reason = objection.apply(entry);
            if (reason == null) {
                accepted.add(entry);
            } else {
                errors.add(new LineError(entry.line(), entry.jid(), reason));
            }
        }
        errors.sort(Comparator.comparingInt(LineError::line));
        return new ImportFile(columns, accepted, errors);
    }

    private static AccountException nothingImported(String reason) {
        return new AccountException("nothing was imported: " + reason);
    }

    int refused() {
        return invalidLines.size();
    }

    /** Returns the first {@link ImportReport#ERRORS_KEPT} invalid lines, for the import report. */
    List<LineError> errors() {
        return invalidLines.subList(0, Math.min(invalidLines.size(), ImportReport.ERRORS_KEPT));
    }

    /**
     * Returns what an import would do with each row, without changing anything.
     *
     * @param passwords whether the import replaces the passwords of existing accounts with those from the file
     */
    ImportPreview preview(Predicate<String> exists, boolean passwords) {
        List<RowAction> rows = new ArrayList<>();
        for (Entry entry : entries) {
            Action action = !exists.test(entry.jid()) ? Action.ADD : passwords ? Action.UPDATE : Action.UNCHANGED;
            rows.add(new RowAction(entry.line(), action, entry.jid(), null));
        }
        invalidLines.forEach(
                error -> rows.add(new RowAction(error.line(), Action.REFUSE, error.jid(), error.reason())));
        rows.sort(Comparator.comparingInt(RowAction::line));
        CsvRow heading = columns.heading();
        return new ImportPreview(
                heading == null ? 0 : heading.line(), columns.address() + 1, columns.password() + 1, rows);
    }

    /** Returns the number of fields that most rows have, or 0 if no number has a majority. */
    private static int usualWidth(List<CsvRow> rows) {
        Map<Integer, Integer> counts = new HashMap<>();
        rows.forEach(row -> counts.merge(row.width(), 1, Integer::sum));
        return counts.entrySet().stream()
                .filter(count -> 2 * count.getValue() > rows.size())
                .mapToInt(Map.Entry::getKey)
                .findAny()
                .orElse(0);
    }

    /**
     * Refuses a row whose fields may have shifted to other columns, or in which an unclosed quote has swallowed the
     * following lines.
     */
    private static void checkShape(CsvRow row, AccountColumns columns, int usualWidth, ServedDomains domains) {
        if (row.error() != null) {
            throw new IllegalArgumentException(row.error());
        }
        CsvRow heading = columns.heading();
        int named = heading == null ? 2 : heading.fields().size();
        int fields = row.fields().size();
        if (row.width() < 2 || (named == 2 && fields > 2)) {
            throw new IllegalArgumentException("expected jid,password but found "
                    + (fields < 2 ? "one field" : fields + " fields (put quotes around a password with a comma)"));
        }
        if (heading == null || named == 2) {
            return;
        }
        boolean regular = row.width() == named || row.width() == heading.width() || row.width() == usualWidth;
        if (fields > named || (row.width() > named && !regular)) {
            throw new IllegalArgumentException("found " + row.width() + " fields, but the heading has " + named
                    + " (put quotes around a field that contains the separator)");
        }
        if (row.width() < named && Math.max(columns.address(), columns.password()) > 1) {
            throw new IllegalArgumentException("found " + row.width() + " fields, but the heading has " + named
                    + " (keep the separators of empty fields)");
        }
        for (String field : row.fields()) {
            if (LINE_BREAK.splitAsStream(field).skip(1).anyMatch(line -> isAccountRow(line, columns, domains))) {
                throw new IllegalArgumentException(
                        "a quoted field includes the users of the following lines; close its quote");
            }
        }
    }

    private static boolean isAccountRow(String line, AccountColumns columns, ServedDomains domains) {
        String[] fields = SEPARATOR.split(line, -1);
        return fields.length > Math.max(columns.address(), columns.password())
                && isServed(fields[columns.address()], domains);
    }

    /** Returns the row's bare JID. A name without a domain gets that of the domain column, or else the primary one. */
    private static String address(CsvRow row, AccountColumns columns, ServedDomains domains) {
        String name = TextDecoder.trim(row.field(columns.address()));
        List<String> stated = columns.qualifiers().domains(row);
        String domain = stated.isEmpty() ? domains.primary() : stated.getFirst();
        boolean isLocalPart = domain != null && LOCAL_PART.matcher(name).matches() && !name.equalsIgnoreCase(domain);
        if (isLocalPart && stated.contains("")) {
            throw new IllegalArgumentException(columns.qualifiers().domainMismatch());
        }
        // A name beside an address is the password in a row whose columns are swapped.
        boolean mayComplete = columns.allowsLocalParts() && !isServed(row.field(columns.password()), domains);
        String jid = jid(isLocalPart && mayComplete ? name + "@" + domain : name);
        if (jid == null) {
            throw new IllegalArgumentException("field " + (columns.address() + 1) + " is no user@domain"
                    + (isLocalPart && !columns.allowsLocalParts()
                            ? "; names without a domain need the heading jid,password"
                            : ""));
        }
        String localPart = jid.substring(0, jid.indexOf('@') + 1);
        if (stated.stream().anyMatch(each -> !each.isEmpty() && !jid.equals(jid(localPart + each)))) {
            throw new IllegalArgumentException(columns.qualifiers().domainMismatch());
        }
        return jid;
    }

    /** Returns the address of a skipped row, unless its field may hold a password. */
    private static @Nullable String shownAddress(CsvRow row, AccountColumns columns, ServedDomains domains) {
        if (isServed(row.field(columns.address()), domains)) {
            return jid(row.field(columns.address()));
        }
        CsvRow heading = columns.heading();
        if (heading == null
                || row.width() != heading.width()
                || row.field(columns.password()).contains("@")) {
            return null;
        }
        try {
            return address(row, columns, domains);
        } catch (IllegalArgumentException invalid) {
            return null;
        }
    }

    private static Entry account(CsvRow row, AccountColumns columns, ServedDomains domains) {
        String jid = address(row, columns, domains);
        if (!domains.serves(jid)) {
            throw new IllegalArgumentException(domains.notServedMessage());
        }
        if (jid.startsWith("#")) {
            throw new IllegalArgumentException("the address starts with #, but CSV has no comments; delete the line");
        }
        String objection = columns.qualifiers().objection(row);
        if (objection != null) {
            throw new IllegalArgumentException(objection);
        }
        String password = row.field(columns.password());
        if (password.isEmpty()) {
            throw new IllegalArgumentException("the password is empty");
        }
        if (columns.heading() == null && isServed(password, domains)) {
            throw new IllegalArgumentException("both fields are addresses; use \"xmpp user import-contacts\" for "
                    + "contacts, or add the heading jid,password");
        }
        String problem = PasswordFieldCheck.problem(password);
        if (problem != null) {
            throw new IllegalArgumentException(problem);
        }
        if (!TextDecoder.trim(password).equals(password.strip())) {
            throw new IllegalArgumentException(
                    "the password begins or ends with an invisible character, such as a direction mark; type it again");
        }
        return new Entry(row.line(), jid, CredentialNormalizer.password(password));
    }

    private static boolean isServed(String field, ServedDomains domains) {
        String jid = jid(field);
        return jid != null && domains.serves(jid);
    }

    private static @Nullable String jid(String field) {
        String address = TextDecoder.trim(field);
        try {
            return CsvTable.isAddress(address) ? CredentialNormalizer.bareJid(address) : null;
        } catch (IllegalArgumentException notValid) {
            return null;
        }
    }
}
