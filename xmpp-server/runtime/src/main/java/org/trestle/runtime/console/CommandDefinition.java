package org.trestle.runtime.console;

import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The definition of a command, with a handler that is not yet bound to an instance. Help, manual pages and shell completion
 * need only the definitions, so they work without a running node. A running node {@linkplain #bind binds} each definition to
 * the object that executes it.
 *
 * @param <T> the class that executes the command
 * @param <R> the type of the result
 * @param words the command's name, beginning with the program: {@code xmpp cluster join}
 * @param usage the arguments and options
 * @param summary one line of help
 * @param permission the permission that the caller needs
 * @param result the fields of the result
 * @param scope what the command may change
 * @param topic the topic that the command adds to the help, or null
 */
public record CommandDefinition<T, R>(
        String words,
        Usage usage,
        String summary,
        ConsoleCommand.Permission permission,
        OutputFields<R> result,
        Handler<T, R> handler,
        Function<T, ChangeScope> scope,
        @Nullable HelpTopic topic) {
    private CommandDefinition(
            String words,
            Usage usage,
            String summary,
            ConsoleCommand.Permission permission,
            OutputFields<R> result,
            Handler<T, R> handler) {
        this(words, usage, summary, permission, result, handler, target -> ChangeScope.Fixed.SETTINGS_SECTIONS, null);
    }

    /** Executes a command on an instance; usually an unbound method reference. May block. */
    @FunctionalInterface
    public interface Handler<T, R> {
        R run(T target, ConsoleRequest request) throws ConsoleException, IOException;
    }

    /** Defines a read-only command. */
    public static <T, R> CommandDefinition<T, R> readOnly(
            String words, String usage, String summary, OutputFields<R> result, Handler<T, R> handler) {
        return new CommandDefinition<>(
                words, Usage.of(usage), summary, ConsoleCommand.Permission.LOOK, result, handler);
    }

    /** Defines a command that changes something or shows a secret, and returns a structured result. */
    public static <T, R> CommandDefinition<T, R> change(
            String words, String usage, String summary, OutputFields<R> result, Handler<T, R> handler) {
        return new CommandDefinition<>(
                words, Usage.of(usage), summary, ConsoleCommand.Permission.CHANGE, result, handler);
    }

    /** Defines a command that changes something and returns only a confirmation. */
    public static <T> CommandDefinition<T, Confirmation> change(
            String words, String usage, String summary, Handler<T, Confirmation> handler) {
        return change(words, usage, summary, Confirmation.FIELDS, handler);
    }

    /** Defines a command whose change depends on replicated rows that it reads; see {@link ConsoleTransaction}. */
    public static <T, R> CommandDefinition<T, R> transaction(
            String words, String usage, String summary, OutputFields<R> result, Handler<T, R> handler) {
        return change(words, usage, summary, result, ConsoleTransaction.of(handler));
    }

    /** Defines such a command that returns only a confirmation. */
    public static <T> CommandDefinition<T, Confirmation> transaction(
            String words, String usage, String summary, Handler<T, Confirmation> handler) {
        return transaction(words, usage, summary, Confirmation.FIELDS, handler);
    }

    /**
     * Binds each definition to {@code target}, the object that executes it, and returns the runnable commands in the
     * same order.
     */
    public static <T> List<ConsoleCommand<?>> bind(List<CommandDefinition<T, ?>> definitions, T target) {
        return definitions.stream()
                .<ConsoleCommand<?>>map(definition -> definition.boundTo(target))
                .toList();
    }

    /** Declares that the command always needs this secret. A terminal prompts for it, and the HTTP API requires its field. */
    public static <T, R> CommandDefinition<T, R> needing(String secretOption, CommandDefinition<T, R> command) {
        return new CommandDefinition<>(
                command.words,
                command.usage.requiring(secretOption),
                command.summary,
                command.permission,
                command.result,
                command.handler,
                command.scope,
                command.topic);
    }

    /** Adds a topic to the help. One command of a new group does this. */
    public static <T, R> CommandDefinition<T, R> introducing(HelpTopic topic, CommandDefinition<T, R> command) {
        return new CommandDefinition<>(
                command.words,
                command.usage,
                command.summary,
                command.permission,
                command.result,
                command.handler,
                command.scope,
                topic);
    }

    /** Declares what a command may change. */
    public static <T, R> CommandDefinition<T, R> changing(ChangeScope scope, CommandDefinition<T, R> command) {
        return command.with(target -> scope);
    }

    /** Declares that a command may change this value. */
    public static <T, R> CommandDefinition<T, R> changingValue(Function<T, ?> value, CommandDefinition<T, R> command) {
        return command.with(target -> new ChangeScope.Value(() -> value.apply(target)));
    }

    private CommandDefinition<T, R> with(Function<T, ChangeScope> declared) {
        return new CommandDefinition<>(words, usage, summary, permission, result, handler, declared, topic);
    }

    /** Returns a command that can be described, but fails when it is run. */
    public ConsoleCommand<R> unbound() {
        return toCommand(ChangeScope.Fixed.NOTHING, request -> {
            throw new ConsoleException("no node is running");
        });
    }

    private ConsoleCommand<R> boundTo(T target) {
        return toCommand(scope.apply(target), request -> handler.run(target, request));
    }

    private ConsoleCommand<R> toCommand(ChangeScope changes, ConsoleCommand.Action<R> action) {
        return new ConsoleCommand<>(
                words,
                usage,
                summary,
                permission,
                result,
                action,
                topic,
                changes,
                ConsoleCommand.ChangeDetector.ALWAYS);
    }
}
