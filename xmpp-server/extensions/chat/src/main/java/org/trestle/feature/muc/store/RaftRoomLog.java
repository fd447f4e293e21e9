package org.trestle.feature.muc.store;

import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.xmpp.endpoint.ConnectedPeer;

/**
 * Commits the changes of all rooms to the cluster's Raft log. A room's events are written to a table row so that they
 * reach every node, but the row is not needed once it has been applied. This class therefore submits a follow-up
 * command that empties the row after a large event, or deletes it after a room's last event. Events thus use almost no
 * memory, and occupants can still send messages and leave when the memory for rooms is full.
 */
public final class RaftRoomLog implements RoomLog {
    private final Tables tables;
    private final RoomStore store;

    public RaftRoomLog(Tables tables, RoomStore store) {
        this.tables = tables;
        this.store = store;
    }

    @Override
    public CompletionStage<Tables.Outcome> append(Change change) {
        return withFollowUps(change, tables.commit(change));
    }

    @Override
    public CompletionStage<Tables.Outcome> append(Change change, ConnectedPeer sender) {
        return withFollowUps(change, sender.commit(tables, change));
    }

    @Override
    public CompletionStage<?> catchUp() {
        return tables.barrier();
    }

    @Override
    public CompletionStage<?> awaitAppliedEverywhere() {
        return tables.awaitAppliedEverywhere();
    }

    @Override
    public ListenerRegistration follow(BiConsumer<LiveRoom, Row> onEvents, Runnable onIdle) {
        ListenerRegistration idle = tables.onBatchApplied(onIdle);
        ListenerRegistration changes = store.follow(onEvents);
        return () -> {
            idle.close();
            changes.close();
        };
    }

    /**
     * Frees the row that carries the events of a change which has just been submitted. A follow-up command deletes that
     * row if the change deletes the room, or empties the row if it is large. Returns {@code outcome} unchanged.
     */
    private CompletionStage<Tables.Outcome> withFollowUps(Change change, CompletionStage<Tables.Outcome> outcome) {
        for (Change.Op op : change.ops()) {
            if (!op.delete() && op.table().equals(RoomStore.EVENTS) && RoomStore.isTransient(op.key())) {
                // The results of the follow-up commands are not checked. If one fails, the next pass of RoomCleanup
                // deletes or empties the row.
                if (deletesRoom(change, RoomStore.roomOf(op.key()))) {
                    tables.commit(Change.of()
                            .delete(RoomStore.ROOMS, RoomStore.roomOf(op.key()), Change.ABSENT)
                            .delete(op.table(), op.key())
                            .build());
                } else if (op.value().length > RoomMemoryQuotaCalculator.MAX_STORED_EVENT_BYTES) {
                    tables.commit(Change.of()
                            .put(op.table(), op.key(), QuotaCheckingRoomWriter.NO_EVENTS)
                            .build());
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
