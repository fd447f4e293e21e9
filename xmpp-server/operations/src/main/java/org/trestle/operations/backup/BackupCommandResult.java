package org.trestle.operations.backup;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.console.CommandFileResult;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/**
 * The result of a command that may write a backup.
 *
 * @param file where the backup is, in the form of {@link CommandFileResult#file}; null if none was written
 * @param missing a description of each item that the command could not save or restore
 */
public record BackupCommandResult(
        List<String> lines, @Nullable String file, List<String> missing) {
    public static final OutputFields<BackupCommandResult> FIELDS = OutputFields.of(fields -> fields.with(
                    "success", OutputSchema.FLAG, result -> true)
            .with("messages", OutputSchema.list(OutputSchema.TEXT), BackupCommandResult::lines)
            .optional("file", OutputSchema.TEXT, BackupCommandResult::file)
            .optional("missing", OutputSchema.list(OutputSchema.TEXT), result -> MissingItems.orNull(result.missing()))
            .withText(result -> MissingItems.text(result.lines(), result.missing()))
            .exit(result -> MissingItems.exitCode(result.missing())));

    public BackupCommandResult {
        lines = List.copyOf(lines);
        missing = List.copyOf(missing);
    }
}
