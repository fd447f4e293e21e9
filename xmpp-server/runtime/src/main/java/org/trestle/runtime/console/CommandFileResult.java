package org.trestle.runtime.console;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The confirmation messages of a command that may produce a file.
 *
 * @param file the file's full path, or its content as a {@code data:} URL if the caller has no file system; null if
 *     there is no file
 */
public record CommandFileResult(
        List<String> lines, @Nullable String file) {
    private static final Pattern CONTENT = Pattern.compile("data:;name=([^;]*);.*", Pattern.DOTALL);

    public static final OutputFields<CommandFileResult> FIELDS =
            OutputFields.of(fields -> fields.with("success", OutputSchema.FLAG, saved -> true)
                    .with("messages", OutputSchema.list(OutputSchema.TEXT), CommandFileResult::lines)
                    .optional("file", OutputSchema.TEXT, CommandFileResult::file)
                    .withText(saved -> Confirmation.FIELDS.text(new Confirmation(saved.lines()))));

    public CommandFileResult {
        lines = List.copyOf(lines);
    }

    /** Returns the file name to display. */
    public static String name(String file) {
        Matcher content = CONTENT.matcher(file);
        return content.matches() ? content.group(1) : file;
    }
}
