package org.trestle.auth.accounts;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.csv.CsvRow;
import org.trestle.auth.csv.CsvTable;
import org.trestle.auth.csv.TextDecoder;
import org.trestle.auth.prep.Prepared;

/**
 * The accounts and the invalid lines in a CSV file of addresses and passwords. Error messages never quote a line,
 * because with swapped columns or a missing comma the address field contains a password.
 */
record ImportFile(List<Entry> entries, int refused, List<ImportReport.LineError> errors) {

    /** One account to import, with its prepared bare JID and password. */
    record Entry(String jid, String password) {
        @Override
        public String toString() {
            return "Wanted[" + jid + "]";
        }
    }

    static ImportFile read(byte[] file, ServedDomains domains) throws AccountException {
        CsvTable sheet = CsvTable.read(file, List.of(CsvTable.ADDRESS, CsvTable.PASSWORD));
        int address = address(sheet, domains);
        int password = password(sheet, address);
        int width = sheet.heading().isEmpty() ? 2 : sheet.heading().size();
        List<Entry> entries = new ArrayList<>();
        List<ImportReport.LineError> errors = new ArrayList<>();
        Map<String, Integer> seen = new HashMap<>();
        int refused = 0;
        for (CsvRow row : sheet.rows()) {
            try {
                Entry account = account(row, width, address, password, domains);
                Integer earlier = seen.putIfAbsent(account.jid(), row.line());
                if (earlier != null) {
                    throw new IllegalArgumentException("the same user as in line " + earlier);
                }
                entries.add(account);
            } catch (IllegalArgumentException wrong) {
                refused++;
                if (errors.size() < ImportReport.ERRORS_KEPT) {
                    errors.add(new ImportReport.LineError(row.line(), String.valueOf(wrong.getMessage())));
                }
            }
        }
        return new ImportFile(entries, refused, errors);
    }

    /**
     * Finds the address column. It prefers the column with the most addresses in served domains, because a password may
     * also look like an address.
     */
    private static int address(CsvTable sheet, ServedDomains domains) {
        int served = sheet.columnMatchingMost(field -> {
            String jid = jid(field);
            return jid != null && domains.serves(jid);
        });
        int named = sheet.columnNamed("jid"::equals);
        int any = named >= 0 ? named : sheet.columnNamed(CsvTable.ADDRESS::contains);
        return served >= 0 ? served : Math.max(any, 0);
    }

    private static int password(CsvTable sheet, int address) throws AccountException {
        if (!sheet.heading().isEmpty()) {
            return sheet.columnNamed(CsvTable.PASSWORD::contains);
        }
        long wide = sheet.rows().stream().filter(row -> row.fields().size() > 2).count();
        if (address > 1 || 2 * wide > sheet.rows().size()) {
            throw new AccountException(
                    "most lines of the file have more than two columns, and nothing says which one is "
                            + "the password; write their names into the first line, such as jid,password,name");
        }
        return 1 - address;
    }

    private static Entry account(CsvRow row, int width, int address, int password, ServedDomains domains) {
        if (row.error() != null) {
            throw new IllegalArgumentException(row.error());
        }
        int fields = row.fields().size();
        if (fields < 2 || fields > width) {
            throw new IllegalArgumentException("expected jid,password but found "
                    + (fields < 2 ? "one field" : fields + " fields (put quotes around a password with a comma)"));
        }
        String jid = jid(row.field(address));
        if (jid == null) {
            throw new IllegalArgumentException("field " + (address + 1) + " is no user@domain");
        }
        if (!domains.serves(jid)) {
            throw new IllegalArgumentException(domains.notServedMessage());
        }
        return new Entry(jid, Prepared.password(row.field(password)));
    }

    private static @Nullable String jid(String field) {
        String address = TextDecoder.trim(field);
        try {
            return CsvTable.isAddress(address) ? Prepared.bareJid(address) : null;
        } catch (IllegalArgumentException notValid) {
            return null;
        }
    }
}
