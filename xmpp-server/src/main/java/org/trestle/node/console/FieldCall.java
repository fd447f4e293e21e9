package org.trestle.node.console;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.trestle.auth.Obstacle;
import org.trestle.node.config.Words;
import org.trestle.node.shell.ConsoleException;
import org.trestle.turn.journal.Printable;

/**
 * Invokes a command whose arguments and options are given as named fields ({@link Usage.Parameter#field}), as the HTTP
 * API receives them.
 */
public final class FieldCall {
    private final Verb<?> verb;
    private final Map<String, List<String>> left;
    private final FieldTerminal terminal = new FieldTerminal();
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

    private FieldCall(Verb<?> verb, Map<String, List<String>> fields) {
        this.verb = verb;
        this.left = new LinkedHashMap<>(fields);
    }

    /** Runs the command on behalf of a caller with the given permission. May block. */
    public static Outcome run(Verb<?> verb, Map<String, List<String>> fields, Verb.Right right)
            throws ConsoleException, IOException {
        FieldCall call = new FieldCall(verb, fields);
        call.arguments();
        call.options();
        call.nothingLeft();
        if (!right.covers(verb.needs(call.options.keySet()))) {
            throw new ConsoleException(Obstacle.FORBIDDEN, "this account is read-only and cannot see secrets");
        }
        Answer<?> answer = verb.answer(new Request(call.arguments, call.options, call.terminal));
        return new Outcome(answer.exit(), Printable.json(answer.json()), call.terminal.notes());
    }

    private void arguments() throws ConsoleException {
        String gap = null;
        for (Usage.Parameter parameter : verb.usage().arguments()) {
            List<String> values = left.remove(parameter.field());
            if (values == null || values.isEmpty()) {
                if (parameter.required()) {
                    throw new ConsoleException("the field \"" + parameter.field() + "\" is missing; " + known());
                }
                gap = parameter.field();
                continue;
            }
            if (gap != null) {
                throw new ConsoleException(
                        "the field \"" + parameter.field() + "\" also requires the field \"" + gap + "\"");
            }
            if (!parameter.repeated()) {
                one(parameter, values);
            }
            for (String value : values) {
                arguments.add(
                        parameter.type() == Usage.Type.FILE
                                ? terminal.keep(parameter.field(), value)
                                : parameter.meant(value));
            }
        }
    }

    private void options() throws ConsoleException {
        for (Usage.Parameter option : verb.usage().options()) {
            List<String> values = left.remove(option.field());
            if (option.isSecret()) {
                terminal.secret(option.name(), option.field(), values == null ? null : one(option, values));
            }
            if (values == null) {
                continue;
            }
            String value = one(option, values);
            if (option.type() != Usage.Type.FLAG) {
                options.put(option.name(), option.isSecret() ? "" : value);
            } else if (value.isEmpty() || value.equals("true")) {
                options.put(option.name(), "");
            } else if (!value.equals("false")) {
                throw new ConsoleException("the field \"" + option.field() + "\" must be true or false");
            }
        }
    }

    private static String one(Usage.Parameter parameter, List<String> values) throws ConsoleException {
        if (values.size() != 1) {
            throw new ConsoleException(
                    "the field \"" + parameter.field() + "\" must have one value, not " + values.size());
        }
        return values.get(0);
    }

    private void nothingLeft() throws ConsoleException {
        for (String unknown : left.keySet()) {
            List<String> near = Words.near(unknown, fields());
            throw new ConsoleException("unknown field \"" + unknown + "\"; "
                    + (near.isEmpty() ? known() : "did you mean " + Words.alternatives(near) + "?"));
        }
    }

    private String known() {
        List<String> fields = fields();
        return fields.isEmpty()
                ? "\"" + verb.words() + "\" takes no fields"
                : "\"" + verb.words() + "\" takes " + String.join(", ", fields);
    }

    private List<String> fields() {
        return Stream.concat(verb.usage().arguments().stream(), verb.usage().options().stream())
                .map(Usage.Parameter::field)
                .toList();
    }
}
