package org.trestle.runtime.console;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Operator;
import org.trestle.base.error.ErrorCategory;
import org.trestle.runtime.shell.ConsoleException;
import tools.jackson.core.JsonGenerator;

/**
 * A command that is ready to run; usually a {@link CommandDefinition} bound to its handler. The console, SSH, the HTTP
 * API and help all use this one description.
 *
 * @param words the command's name, beginning with the program: {@code xmpp cluster join}
 * @param usage the arguments and options
 * @param summary one line of help
 * @param permission the permission that the caller needs, unless {@link #requiredPermission} requires more
 * @param result the fields of the result
 */
public record ConsoleCommand<R>(
        String words,
        Usage usage,
        String summary,
        Permission permission,
        OutputFields<R> result,
        Action<R> action,
        @Nullable HelpTopic topic,
        ChangeScope scope,
        ChangeDetector changes) {
    /** Is called before a command runs, and returns the test of whether it has changed something. */
    @FunctionalInterface
    public interface ChangeDetector {
        /** For an action, such as a restart, that has an effect whenever it succeeds. */
        ChangeDetector ALWAYS = () -> () -> true;

        BooleanSupplier start();
    }

    /** A permission level. A process that can open the console socket has all permissions. */
    public enum Permission {
        /** Allows viewing the server's state, except for secrets. */
        LOOK,
        /** Allows making changes and viewing secrets. Includes {@link #LOOK}. */
        CHANGE;

        /** Returns the permission of an operator account with this role. */
        public static Permission of(Operator.Role role) {
            return role == Operator.Role.AUDIT ? LOOK : CHANGE;
        }

        public boolean covers(Permission other) {
            return compareTo(other) >= 0;
        }
    }

    /** Executes a command. May block. */
    @FunctionalInterface
    public interface Action<R> {
        R run(ConsoleRequest request) throws ConsoleException, IOException;
    }

    /** The description of a command in the output of {@code help --json}. */
    static final OutputFields<ConsoleCommand<?>> FIELDS =
            OutputFields.of(fields -> fields.with("words", OutputSchema.TEXT, ConsoleCommand::words)
                    .with("summary", OutputSchema.TEXT, ConsoleCommand::summary)
                    .with(
                            "right",
                            OutputSchema.TEXT,
                            command -> command.permission().name().toLowerCase(java.util.Locale.ROOT))
                    .with(
                            "arguments",
                            OutputSchema.list(Usage.Parameter.FIELDS),
                            command -> command.usage().arguments())
                    .with(
                            "options",
                            OutputSchema.list(Usage.Parameter.FIELDS),
                            command -> command.usage().options())
                    .with("result", new ResultSchema(), ConsoleCommand::describedResult));

    public ConsoleCommand(
            String words,
            Usage usage,
            String summary,
            Permission permission,
            OutputFields<R> result,
            Action<R> action) {
        this(
                words,
                usage,
                summary,
                permission,
                result,
                action,
                null,
                ChangeScope.Fixed.SETTINGS_SECTIONS,
                ChangeDetector.ALWAYS);
    }

    public ConsoleCommand<R> with(ChangeDetector detector) {
        return new ConsoleCommand<>(words, usage, summary, permission, result, action, topic, scope, detector);
    }

    /** Returns this command with another handler, which usually wraps the present one. */
    public ConsoleCommand<R> withAction(Action<R> handler) {
        return new ConsoleCommand<>(words, usage, summary, permission, result, handler, topic, scope, changes);
    }

    /** Creates a read-only command. */
    public static <R> ConsoleCommand<R> readOnly(
            String words, String usage, String summary, OutputFields<R> result, Action<R> action) {
        return new ConsoleCommand<>(words, Usage.of(usage), summary, Permission.LOOK, result, action);
    }

    /** Creates a command that changes something or shows a secret, and returns a structured result. */
    public static <R> ConsoleCommand<R> change(
            String words, String usage, String summary, OutputFields<R> result, Action<R> action) {
        return new ConsoleCommand<>(words, Usage.of(usage), summary, Permission.CHANGE, result, action);
    }

    /** Creates a command that changes something and returns only a confirmation. */
    public static ConsoleCommand<Confirmation> change(
            String words, String usage, String summary, Action<Confirmation> action) {
        return change(words, usage, summary, Confirmation.FIELDS, action);
    }

    /**
     * Returns the permission needed to run the command with these options. Showing secrets requires
     * {@link Permission#CHANGE}.
     */
    public Permission requiredPermission(Set<String> options) {
        return options.contains(Usage.SHOW_SECRETS) ? Permission.CHANGE : permission;
    }

    /** Returns {@link #words} as a list. */
    public List<String> path() {
        return List.of(words.split(" "));
    }

    /** Returns the name and usage, as help shows them. */
    public String line() {
        return usage.text().isEmpty() ? words : words + " " + usage.text();
    }

    CommandResult<R> execute(ConsoleRequest request) throws ConsoleException, IOException {
        BooleanSupplier changed =
                (permission == Permission.CHANGE && request.batch() ? changes : ChangeDetector.ALWAYS).start();
        return new CommandResult<>(action.run(request), withOutcome(changed));
    }

    /** Returns the fields of the result with those that all commands share, for its schema. */
    public OutputFields<R> describedResult() {
        return withOutcome(() -> true);
    }

    /** Adds {@code changed} unless the command reports that itself, and to a report of a failure, the code that its HTTP status has. */
    private OutputFields<R> withOutcome(BooleanSupplier changed) {
        OutputFields<R> fields = permission == Permission.LOOK || result.has("changed")
                ? result
                : result.optional(
                        "changed",
                        OutputSchema.FLAG,
                        value -> result.exitCode(value) == 1 ? null : changed.getAsBoolean());
        return fields.optional("code", OutputSchema.TEXT, value -> switch (result.exitCode(value)) {
            case 0, CheckResult.EXIT_INCOMPLETE -> null;
            case CheckResult.EXIT_NOT_SERVING -> ErrorCategory.BUSY.code();
            default -> ErrorCategory.CONFLICT.code();
        });
    }

    /** Renders the JSON Schema of a command's result as a value. */
    private static final class ResultSchema implements OutputSchema<OutputFields<?>> {
        @Override
        public void write(JsonGenerator json, OutputFields<?> value) {
            json.writeStartObject();
            value.describe(json);
            json.writeEndObject();
        }

        @Override
        public void describe(JsonGenerator json) {
            json.writeStringProperty("type", "object");
        }
    }
}
