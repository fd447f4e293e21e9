package org.trestle.feature.muc.store;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.ReplicatedRoomEventBatch;
import org.trestle.feature.muc.model.RoomEventSourceStanza;
import org.trestle.feature.muc.model.RoomException;

/** Checks changes of rooms against the memory quota before they are appended to the {@link RoomLog}. Thread-safe. */
public final class QuotaCheckingRoomWriter {
    public static final byte[] NO_EVENTS = new ReplicatedRoomEventBatch(List.of(), RoomEventSourceStanza.NONE).encode();

    private final RoomLog log;
    private final RoomQuota quota;

    public QuotaCheckingRoomWriter(RoomLog log, RoomQuota quota) {
        this.log = log;
        this.quota = quota;
    }

    /**
     * Checks a change against the memory quota, and then passes it to {@code commit}, which must append it to the log.
     *
     * @param session the ID of the session that requested the change, or null if the server itself makes the change
     */
    public CompletionStage<Tables.Outcome> admit(
            Change change,
            Priority priority,
            @Nullable String session,
            Function<Change, CompletionStage<Tables.Outcome>> commit)
            throws RoomException {
        Runnable release = quota.reserve(change, priority, session);
        try {
            // Complete a separate future instead of returning a dependent stage. A dependent stage would wrap a failure
            // in a CompletionException, and callers check the failure's type.
            CompletableFuture<Tables.Outcome> released = new CompletableFuture<>();
            commit.apply(change).whenComplete((outcome, failure) -> {
                release.run();
                if (failure == null) {
                    released.complete(outcome);
                } else {
                    released.completeExceptionally(failure);
                }
            });
            return released;
        } catch (RuntimeException notSubmitted) {
            release.run();
            throw notSubmitted;
        }
    }

    /**
     * Commits a change without checking the memory quota. Use it only for a change that has already been checked, or
     * that needs no memory.
     */
    public CompletionStage<Tables.Outcome> commit(Change change) {
        return log.append(change);
    }
}
