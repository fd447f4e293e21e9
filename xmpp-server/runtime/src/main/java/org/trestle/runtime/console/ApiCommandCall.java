package org.trestle.runtime.console;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.runtime.config.SpellingSuggestions;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Invokes a command whose arguments and options are given as named fields ({@link Usage.Parameter#field}), as the HTTP
 * API receives them.
 */
public final class ApiCommandCall {
    private final ConsoleCommand<?> command;
    private final Map<String, List<String>> remaining;
    private final NonInteractiveTerminal terminal = new NonInteractiveTerminal();
    private final List<String> arguments = new ArrayList<>();
    private final Map<String, String> options = new HashMap<>();

    /**
     * The result of the call.
     *
     * @param exit the console's exit code; 0 means success
     * @param json the same object as with {@code --json}
     * @param notes the progress messages and warnings that the command printed
     */
    public record Outcome(int exit, String json, List<String> notes) {}

    private ApiCommandCall(ConsoleCommand<?> command, Map<String, List<String>> fields) {
        this.command = command;
        this.remaining = new LinkedHashMap<>(fields);
    }

    /** Runs the command on behalf of the account {@code caller}, which has the given permission. May block. */
    public static Outcome run(
            ConsoleCommand<?> command,
            Map<String, List<String>> fields,
            @Nullable String caller,
            ConsoleCommand.Permission permission)
            throws ConsoleException, IOException {
        ApiCommandCall call = new ApiCommandCall(command, fields);
        call.arguments();
        call.options();
        call.rejectUnknownFields();
        for (Usage.Parameter option : command.usage().options()) {
            if (option.required() && !call.options.containsKey(option.name())) {
                throw call.missing(option);
            }
        }
        if (!permission.covers(command.requiredPermission(call.options.keySet()))) {
            throw new ConsoleException(ErrorCategory.FORBIDDEN, "this account is read-only and cannot see secrets");
        }
        CommandResult<?> answer = command.execute(new ConsoleRequest(
                call.arguments,
                call.options,
                call.terminal,
                true,
                caller,
                permission.covers(ConsoleCommand.Permission.CHANGE)));
        return new Outcome(answer.exit(), TerminalEscaper.json(answer.json()), call.terminal.notes());
    }

    private void arguments() throws ConsoleException {
        String omitted = null;
        for (Usage.Parameter parameter : command.usage().arguments()) {
            List<String> values = remaining.remove(parameter.field());
            if (values == null || values.isEmpty()) {
                if (parameter.required()) {
                    throw missing(parameter);
                }
                omitted = parameter.field();
                continue;
            }
            if (omitted != null) {
                throw new ConsoleException(
                        "the field \"" + parameter.field() + "\" also requires the field \"" + omitted + "\"");
            }
            if (!parameter.repeated()) {
                singleValue(parameter, values);
            }
            for (String value : values) {
                arguments.add(
                        parameter.type() == Usage.Type.FILE
                                ? terminal.storeFile(parameter.field(), value)
                                : parameter.normalize(value));
            }
        }
    }

    private void options() throws ConsoleException {
        for (Usage.Parameter option : command.usage().options()) {
            List<String> values = remaining.remove(option.field());
            if (values == null) {

                continue;
            }
            String value = singleValue(option, values);
            if (option.isSecret()) {
                terminal.secret(option.name(), value);
                options.put(option.name(), "");
            } else if (option.type() != Usage.Type.FLAG) {
                options.put(
                        option.name(),
                        option.type() == Usage.Type.FILE ? terminal.storeFile(option.field(), value) : value);
            } else if (value.isEmpty() || value.equals("true")) {
                options.put(option.name(), "");
            } else if (!value.equals("false")) {
                throw new ConsoleException("the field \"" + option.field() + "\" must be true or false");
            }
        }
    }

    private ConsoleException missing(Usage.Parameter parameter) {
        return new ConsoleException("the field \"" + parameter.field() + "\" is missing; " + describeFields());
    }

    private static String singleValue(Usage.Parameter parameter, List<String> values) throws ConsoleException {
        if (values.size() != 1) {
            throw new ConsoleException(
                    "the field \"" + parameter.field() + "\" must have one value, not " + values.size());
        }
        return values.get(0);
    }

    private void rejectUnknownFields() throws ConsoleException {
        for (String unknown : remaining.keySet()) {
            List<String> suggestions = SpellingSuggestions.similar(unknown, fields());
            throw new ConsoleException("unknown field \"" + unknown + "\"; "
                    + (suggestions.isEmpty()
                            ? describeFields()
                            : "did you mean " + SpellingSuggestions.alternatives(suggestions) + "?"));
        }
    }

    private String describeFields() {
        List<String> fields = fields();
        return fields.isEmpty()
                ? "\"" + command.words() + "\" takes no fields"
                : "\"" + command.words() + "\" takes " + String.join(", ", fields);
    }

    private List<String> fields() {
        return Stream.concat(command.usage().arguments().stream(), command.usage().options().stream())
                .map(Usage.Parameter::field)
                .toList();
    }
}
