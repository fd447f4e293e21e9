package org.trestle.node.xmpp;

import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.ImportPreview;
import org.trestle.auth.accounts.ImportPreview.RowAction;
import org.trestle.auth.accounts.ImportReport;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;

/**
 * The output of a user import. It counts as a failure if any line was skipped.
 *
 * @param preview the action for each row if the import was a dry run, and otherwise null
 */
record UserImportResult(ImportReport report, @Nullable ImportPreview preview) {
    private static final Fields<ImportReport.LineError> ERROR = Fields.<ImportReport.LineError>of()
            .with("line", Schema.NUMBER, ImportReport.LineError::line)
            .with("reason", Schema.TEXT, ImportReport.LineError::reason);

    private static final Fields<RowAction> ROW = Fields.<RowAction>of()
            .with("line", Schema.NUMBER, RowAction::line)
            .with("action", Schema.TEXT, UserImportResult::action)
            .optional("jid", Schema.TEXT, RowAction::jid)
            .optional("reason", Schema.TEXT, RowAction::reason);

    private static final Fields<ImportPreview> PREVIEW = Fields.<ImportPreview>of()
            .with("headingLine", Schema.NUMBER, ImportPreview::headingLine)
            .with("addressColumn", Schema.NUMBER, ImportPreview::addressColumn)
            .with("passwordColumn", Schema.NUMBER, ImportPreview::passwordColumn)
            .with("rows", Schema.list(ROW), ImportPreview::rows);

    static final Fields<UserImportResult> FIELDS = Fields.<UserImportResult>of()
            .with("success", Schema.FLAG, UserImportResult::isComplete)
            .with("added", Schema.NUMBER, result -> result.report().added())
            .with("updated", Schema.NUMBER, result -> result.report().updated())
            .with("unchanged", Schema.NUMBER, result -> result.report().unchanged())
            .with("refused", Schema.NUMBER, result -> result.report().refused())
            .with("errors", Schema.list(ERROR), result -> result.report().errors())
            .optional("preview", PREVIEW, UserImportResult::preview)
            .withText(UserImportResult::text)
            .exit(result -> result.isComplete() ? 0 : 1);

    private boolean isComplete() {
        return report.refused() == 0 && report.left() == 0;
    }

    private static String action(RowAction row) {
        return row.action().name().toLowerCase(Locale.ROOT);
    }

    private String text() {
        return (preview == null ? errorLines() : previewLines(preview))
                + (isComplete() ? "SUCCESS: " : "FAILURE: ")
                + (preview == null ? "" : "dry run, nothing was changed; the result would be ")
                + report.added() + " added, " + report.updated() + " with a new password, "
                + report.unchanged() + " unchanged, " + report.refused() + " skipped\n";
    }

    private String errorLines() {
        StringBuilder text = new StringBuilder();
        report.errors().forEach(error -> text.append("FAILURE: ").append(error).append('\n'));
        int unlisted = report.refused() - report.errors().size();
        return text + (unlisted > 0 ? "FAILURE: … and " + unlisted + " more lines\n" : "");
    }

    private static String previewLines(ImportPreview preview) {
        StringBuilder text = new StringBuilder(
                (preview.headingLine() == 0 ? "no heading" : "heading in line " + preview.headingLine())
                        + ", addresses in column " + preview.addressColumn()
                        + ", passwords in column " + preview.passwordColumn() + "\n");
        for (RowAction row : preview.rows()) {
            text.append("line " + row.line() + ": " + action(row))
                    .append(row.jid() == null ? ": " + row.reason() : " " + row.jid())
                    .append('\n');
        }
        return text.toString();
    }
}
