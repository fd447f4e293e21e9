package org.trestle.node.console;

import java.io.IOException;
import java.util.List;
import org.trestle.node.shell.ConsoleException;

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
 * @param right the permission that the caller needs
 * @param result the fields of the result
 */
public record CommandDefinition<T, R>(
        String words, Usage usage, String summary, Verb.Right right, Fields<R> result, Handler<T, R> handler) {

    /** Executes a command on an instance; usually an unbound method reference. May block. */
    @FunctionalInterface
    public interface Handler<T, R> {
        R run(T target, Request request) throws ConsoleException, IOException;
    }

    /** Defines a read-only command. */
    public static <T, R> CommandDefinition<T, R> look(
            String words, String usage, String summary, Fields<R> result, Handler<T, R> handler) {
        return new CommandDefinition<>(words, Usage.of(usage), summary, Verb.Right.LOOK, result, handler);
    }

    /** Defines a command that changes something or shows a secret, and returns a structured result. */
    public static <T, R> CommandDefinition<T, R> change(
            String words, String usage, String summary, Fields<R> result, Handler<T, R> handler) {
        return new CommandDefinition<>(words, Usage.of(usage), summary, Verb.Right.CHANGE, result, handler);
    }

    /** Defines a command that changes something and returns only a confirmation. */
    public static <T> CommandDefinition<T, Done> change(
            String words, String usage, String summary, Handler<T, Done> handler) {
        return change(words, usage, summary, Done.TOLD, handler);
    }

    /** Returns commands that run on {@code target}, in the order of the definitions. */
    public static <T> List<Verb<?>> bind(List<CommandDefinition<T, ?>> definitions, T target) {
        return definitions.stream()
                .<Verb<?>>map(definition -> definition.boundTo(target))
                .toList();
    }

    /** Returns a command that can be described, but fails when it is run. */
    public Verb<R> unbound() {
        return new Verb<>(words, usage, summary, right, result, request -> {
            throw new ConsoleException("no node is running");
        });
    }

    private Verb<R> boundTo(T target) {
        return new Verb<>(words, usage, summary, right, result, request -> handler.run(target, request));
    }
}
