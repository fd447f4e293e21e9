package org.trestle.xmpp.feature.muc.store;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.feature.muc.model.EventOrigin;
import org.trestle.xmpp.feature.muc.model.EventRow;
import org.trestle.xmpp.feature.muc.model.RoomException;

/**
 * Commits changes of rooms. Events reach the nodes as a row, which is of no use once it has been applied. The writer
 * therefore follows a large event with a command that empties the row, and the last event of a room with one that deletes
 * it. Events thus occupy no memory, and occupants can talk and leave when the budget is full. Thread-safe.
 */
public final class RoomWriter {
    public static final byte[] NO_EVENTS = new EventRow(List.of(), EventOrigin.NONE).encode();

    private final Tables tables;
    private final RoomQuota quota;

    public RoomWriter(Tables tables, RoomQuota quota) {
        this.tables = tables;
        this.quota = quota;
    }

    /**
     * Checks a change against the quota and commits it through {@code commit}, which must end in {@link #committed}.
     *
     * @param session the session that asked for the change, or null if a service makes it
     */
    public CompletionStage<Tables.Outcome> admit(
            Change change,
            Priority priority,
            @Nullable String session,
            Function<Change, CompletionStage<Tables.Outcome>> commit)
            throws RoomException {
        Runnable release = quota.reserve(change, priority, session);
        try {
            // A dependent stage would wrap the failure, which callers inspect.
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

    /** Commits a change that has been admitted, or that needs no memory. */
    public CompletionStage<Tables.Outcome> commit(Change change) {
        return committed(change, tables.commit(change));
    }

    /** Submits the commands that must follow a change which the caller has just submitted, and returns {@code outcome}. */
    public CompletionStage<Tables.Outcome> committed(Change change, CompletionStage<Tables.Outcome> outcome) {
        for (Change.Op op : change.ops()) {
            if (!op.delete() && op.table().equals(RoomStore.EVENTS) && RoomStore.isTransient(op.key())) {
                // If one of these commands is lost, the next pass of RoomCleanup does the same.
                if (deletesRoom(change, RoomStore.roomOf(op.key()))) {
                    tables.commit(Change.of()
                            .delete(RoomStore.ROOMS, RoomStore.roomOf(op.key()), Change.ABSENT)
                            .delete(op.table(), op.key())
                            .build());
                } else if (op.value().length > RoomCostModel.MAX_STORED_EVENT_BYTES) {
                    tables.commit(
                            Change.of().put(op.table(), op.key(), NO_EVENTS).build());
                }
            }
        }
        return outcome;
    }

    private static boolean deletesRoom(Change change, String room) {
        for (Change.Op op : change.ops()) {
            if (op.delete() && op.table().equals(RoomStore.ROOMS) && op.key().equals(room)) {
                return true;
            }
        }
        return false;
    }
}
