package org.trestle.operations.xmpp;

import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.ImportPreview;
import org.trestle.auth.accounts.ImportPreview.RowAction;
import org.trestle.auth.accounts.ImportReport;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/**
 * The output of a user import. It counts as a failure if any line was skipped.
 *
 * @param preview the action for each row if the import was a dry run, and otherwise null
 */
record UserImportResult(ImportReport report, @Nullable ImportPreview preview) {
    private static final OutputFields<ImportReport.LineError> ERROR =
            OutputFields.of(fields -> fields.with("line", OutputSchema.NUMBER, ImportReport.LineError::line)
                    .with("reason", OutputSchema.TEXT, ImportReport.LineError::reason));

    private static final OutputFields<RowAction> ROW =
            OutputFields.of(fields -> fields.with("line", OutputSchema.NUMBER, RowAction::line)
                    .with("action", OutputSchema.TEXT, UserImportResult::action)
                    .optional("jid", OutputSchema.TEXT, RowAction::jid)
                    .optional("reason", OutputSchema.TEXT, RowAction::reason));

    private static final OutputFields<ImportPreview> PREVIEW =
            OutputFields.of(fields -> fields.with("headingLine", OutputSchema.NUMBER, ImportPreview::headingLine)
                    .with("addressColumn", OutputSchema.NUMBER, ImportPreview::addressColumn)
                    .with("passwordColumn", OutputSchema.NUMBER, ImportPreview::passwordColumn)
                    .with("rows", OutputSchema.list(ROW), ImportPreview::rows));

    static final OutputFields<UserImportResult> FIELDS = OutputFields.of(fields -> fields.with(
                    "success", OutputSchema.FLAG, UserImportResult::isComplete)
            .with("added", OutputSchema.NUMBER, result -> result.report().added())
            .with("updated", OutputSchema.NUMBER, result -> result.report().updated())
            .with("unchanged", OutputSchema.NUMBER, result -> result.report().unchanged())
            .with("refused", OutputSchema.NUMBER, result -> result.report().refused())
            .with("errors", OutputSchema.list(ERROR), result -> result.report().errors())
            .optional("preview", PREVIEW, UserImportResult::preview)
            .withText(UserImportResult::text)
            .exit(result -> result.isComplete() ? 0 : 1));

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
                    .append(row.jid() == null ? "" : " " + row.jid())
                    .append(row.reason() == null ? "" : ": " + row.reason())
                    .append('\n');
        }
        return text.toString();
    }
}
