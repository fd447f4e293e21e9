package org.trestle.auth.accounts;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What an import would do with each row of a file. It never contains a password.
 *
 * @param headingLine the line with the column names, or 0 if the file has none
 * @param addressColumn the column of the addresses, counted from 1
 * @param passwordColumn the column of the passwords, counted from 1
 */
public record ImportPreview(int headingLine, int addressColumn, int passwordColumn, List<RowAction> rows) {

    /** What the import would do with one row of the file. */
    public enum Action {
        ADD,
        /**
         * The account gets the row's password. The preview does not compare it with the current password, because that
         * is slow.
         */
        UPDATE,
        UNCHANGED,
        REFUSE
    }

    /** One row. A refused row has a reason, and no JID if its address field may hold a password. */
    public record RowAction(
            int line,
            Action action,
            @Nullable String jid,
            @Nullable String reason) {}

    public ImportPreview {
        rows = List.copyOf(rows);
    }

    /** Returns the totals that the import would report. */
    public ImportReport report() {
        List<ImportReport.LineError> errors = rows.stream()
                .filter(row -> row.action() == Action.REFUSE)
                .limit(ImportReport.ERRORS_KEPT)
                .map(row -> new ImportReport.LineError(row.line(), row.jid(), String.valueOf(row.reason())))
                .toList();
        return new ImportReport(
                count(Action.ADD), count(Action.UPDATE), count(Action.UNCHANGED), count(Action.REFUSE), 0, errors);
    }

    private int count(Action action) {
        return (int) rows.stream().filter(row -> row.action() == action).count();
    }
}
