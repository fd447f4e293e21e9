package org.trestle.node.console;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.trestle.auth.accounts.Operator;
import org.trestle.node.shell.ConsoleException;

/**
 * A command that is ready to run; usually a {@link CommandDefinition} bound to its handler. The console, SSH, the HTTP
 * API and help all use this one description.
 *
 * @param words the command's name, beginning with the program: {@code xmpp cluster join}
 * @param usage the arguments and options
 * @param summary one line of help
 * @param right the permission that the caller needs, unless {@link #needs} requires more
 * @param result the fields of the result
 */
public record Verb<R>(String words, Usage usage, String summary, Right right, Fields<R> result, Action<R> action) {

    /** A permission level. A process that can open the console socket has all permissions. */
    public enum Right {
        /** Allows viewing the server's state, except for secrets. */
        LOOK,
        /** Allows making changes and viewing secrets. Includes {@link #LOOK}. */
        CHANGE;

        /** Returns the permission of an operator account with this role. */
        public static Right of(Operator.Role role) {
            return role == Operator.Role.AUDIT ? LOOK : CHANGE;
        }

        public boolean covers(Right other) {
            return compareTo(other) >= 0;
        }
    }

    /** Executes a command. May block. */
    @FunctionalInterface
    public interface Action<R> {
        R run(Request request) throws ConsoleException, IOException;
    }

    /** The description of a command in the output of {@code help --json}. */
    static final Fields<Verb<?>> TOLD = Fields.<Verb<?>>of()
            .with("words", Schema.TEXT, Verb::words)
            .with("summary", Schema.TEXT, Verb::summary)
            .with("right", Schema.TEXT, verb -> verb.right().name().toLowerCase(java.util.Locale.ROOT))
            .with(
                    "arguments",
                    Schema.list(Usage.Parameter.TOLD),
                    verb -> verb.usage().arguments())
            .with(
                    "options",
                    Schema.list(Usage.Parameter.TOLD),
                    verb -> verb.usage().options())
            .with("result", new OfResult(), Verb::result);

    /** Creates a read-only command. */
    public static <R> Verb<R> look(String words, String usage, String summary, Fields<R> result, Action<R> action) {
        return new Verb<>(words, Usage.of(usage), summary, Right.LOOK, result, action);
    }

    /** Creates a command that changes something or shows a secret, and returns a structured result. */
    public static <R> Verb<R> change(String words, String usage, String summary, Fields<R> result, Action<R> action) {
        return new Verb<>(words, Usage.of(usage), summary, Right.CHANGE, result, action);
    }

    /** Creates a command that changes something and returns only a confirmation. */
    public static Verb<Done> change(String words, String usage, String summary, Action<Done> action) {
        return change(words, usage, summary, Done.TOLD, action);
    }

    /**
     * Returns the permission needed to run the command with these options. Showing secrets requires
     * {@link Right#CHANGE}.
     */
    public Right needs(Set<String> options) {
        return options.contains(Usage.SHOW_SECRETS) ? Right.CHANGE : right;
    }

    /** Returns {@link #words} as a list. */
    public List<String> path() {
        return List.of(words.split(" "));
    }

    /** Returns the name and usage, as help shows them. */
    public String line() {
        return usage.text().isEmpty() ? words : words + " " + usage.text();
    }

    Answer<R> answer(Request request) throws ConsoleException, IOException {
        return new Answer<>(action.run(request), result);
    }

    /** Renders the JSON Schema of a command's result as a value. */
    private static final class OfResult implements Schema<Fields<?>> {
        @Override
        public void write(JsonGenerator json, Fields<?> value) throws IOException {
            json.writeStartObject();
            value.describe(json);
            json.writeEndObject();
        }

        @Override
        public void describe(JsonGenerator json) throws IOException {
            json.writeStringField("type", "object");
        }
    }
}
