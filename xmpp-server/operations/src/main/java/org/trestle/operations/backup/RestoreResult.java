package org.trestle.operations.backup;

import java.util.List;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/**
 * The result of a restore on this node.
 *
 * @param commands the commands to run on the other hosts, one per host
 * @param missing a description of each item that could not be restored
 */
record RestoreResult(List<String> lines, List<String> commands, List<String> missing) {
    static final OutputFields<RestoreResult> FIELDS =
            OutputFields.of(fields -> fields.with("success", OutputSchema.FLAG, restored -> true)
                    .with("messages", OutputSchema.list(OutputSchema.TEXT), RestoreResult::lines)
                    .with("commands", OutputSchema.list(OutputSchema.TEXT), RestoreResult::commands)
                    .optional(
                            "missing",
                            OutputSchema.list(OutputSchema.TEXT),
                            restored -> MissingItems.orNull(restored.missing()))
                    .withText(RestoreResult::text)
                    .exit(restored -> MissingItems.exitCode(restored.missing())));

    RestoreResult {
        lines = List.copyOf(lines);
        commands = List.copyOf(commands);
        missing = List.copyOf(missing);
    }

    private String text() {
        String done = MissingItems.text(lines, missing);
        return commands.isEmpty()
                ? done
                : done + "Copy the file to each of the other hosts and run one of these commands on each "
                        + "(valid for one day):\n" + String.join("\n", commands) + "\n";
    }
}
