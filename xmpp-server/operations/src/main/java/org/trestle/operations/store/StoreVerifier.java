package org.trestle.operations.store;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.trestle.base.error.ErrorCategory;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.StoreException;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.store.replica.StoreVerification;

/** Verifies the store for the commands that rely on it, and words the result for operators. The methods block. */
final class StoreVerifier {

    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(10);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final ReplicatedStore store;

    StoreVerifier(ReplicatedStore store) {
        this.store = store;
    }

    /** Reads this node's whole store, and compares it with the other members. */
    StoreVerification verify(Consumer<String> progress) throws ConsoleException {
        long[] lastReport = {System.nanoTime()};
        return translate(() -> store.verify(() -> {
            if (System.nanoTime() - lastReport[0] >= PROGRESS_INTERVAL.toNanos()) {
                lastReport[0] = System.nanoTime();
                progress.accept("still verifying the store");
            }
        }));
    }

    /** Like {@link #verify}, but fails if this node's store is damaged. */
    StoreVerification requireUndamaged(Consumer<String> progress) throws ConsoleException {
        StoreVerification result = verify(progress);
        if (result.damage() != null) {
            throw damaged(result.damage());
        }
        return result;
    }

    static ConsoleException damaged(String damage) {
        return new ConsoleException(
                ErrorCategory.CONFLICT,
                "this node's store is damaged (" + damage
                        + "). The node rebuilds it if another member has a complete copy;"
                        + " \"xmpp store status\" shows the progress, and \"xmpp alarms\" what to do otherwise");
    }

    StoreVerification compareCounters() throws ConsoleException {
        return translate(store::compareCounters);
    }

    private static <T> T translate(Supplier<T> action) throws ConsoleException {
        try {
            return action.get();
        } catch (StoreException failure) {
            return await(CompletableFuture.failedFuture(failure));
        }
    }

    static <T> T await(CompletionStage<T> stage) throws ConsoleException {
        return Await.done(stage, TIMEOUT);
    }
}
