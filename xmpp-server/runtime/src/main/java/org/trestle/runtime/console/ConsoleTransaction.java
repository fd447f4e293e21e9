package org.trestle.runtime.console;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Runs a command that checks replicated rows and then commits a change on the same thread. The change takes effect only if
 * those rows are unchanged, and otherwise the command starts again. It must therefore have no effect before its first commit.
 */
public final class ConsoleTransaction {
    /** The checks, the commit, and the wait for its result. */
    @FunctionalInterface
    public interface Body<T> {
        T run() throws ConsoleException;
    }

    private ConsoleTransaction() {}

    /** Blocks. */
    public static <T> T run(Body<T> body) throws ConsoleException {
        for (int attempt = 1; ; attempt++) {
            ReadSet reads = new ReadSet(attempt);
            try {
                return reads.trackUntilCommit(body::run);
            } catch (ConsoleException failure) {
                if (!reads.isOutdated() || attempt == OptimisticUpdate.MAX_ATTEMPTS) {
                    throw failure;
                }
            }
        }
    }

    static <T, R> CommandDefinition.Handler<T, R> of(CommandDefinition.Handler<T, R> handler) {
        return (target, request) -> {
            ConsoleRequest repeatable = new ConsoleRequest(
                    request.arguments(),
                    request.options(),
                    new CachingTerminal(request.terminal()),
                    request.batch(),
                    request.caller(),
                    request.maySeeSecrets());
            try {
                return run(() -> {
                    try {
                        return handler.run(target, repeatable);
                    } catch (IOException disconnected) {
                        throw new DisconnectedException(disconnected);
                    }
                });
            } catch (DisconnectedException disconnected) {
                throw disconnected.getCause();
            }
        };
    }

    private static final class DisconnectedException extends UncheckedIOException {
        private static final long serialVersionUID = 1L;

        DisconnectedException(IOException cause) {
            super(cause);
        }
    }
}
