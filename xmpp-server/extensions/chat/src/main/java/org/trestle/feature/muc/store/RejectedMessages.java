package org.trestle.feature.muc.store;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Retry;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomEvent.GroupMessage;

/**
 * Tracks messages that were committed to a room's history but then rejected instead of broadcast. A message is rejected
 * if it is a duplicate, or if its sender had left the room or lost voice.
 *
 * <p>Each node immediately hides such a message from the history. It then deletes the row from the replicated table,
 * because a node that starts later cannot tell that the message was rejected.
 */
public final class RejectedMessages {
    private static final int MAX_BATCH_ROWS = 100;

    private final Tables tables;
    private final Timers timers;
    private final BackgroundTaskHealth monitor;
    private final Set<String> keys = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean deleting = new AtomicBoolean();

    RejectedMessages(Tables tables, Timers timers, MeterRegistry registry) {
        this.monitor = new BackgroundTaskHealth("room-history-cleanup", registry);
        this.tables = tables;
        this.timers = timers;
    }

    Set<String> keys() {
        return Set.copyOf(keys);
    }

    void onDeleted(String key) {
        keys.remove(key);
    }

    /** Hides a row that was not broadcast. Runs on the thread that applies the log. */
    public void hide(Row row) {
        if (!row.key().endsWith("/" + RoomStore.TRANSIENT_SUFFIX)) {
            keys.add(row.key());
            schedule(Duration.ZERO);
        }
    }

    /**
     * Hides a message from the history if this node can confirm that its sender was not allowed to send it. Returns
     * whether it could confirm this.
     */
    public boolean hideIfCertain(LiveRoom live, Row row, GroupMessage message) {
        boolean certain = isCertain(live, row, message);
        if (certain) {
            hide(row);
        }
        return certain;
    }

    private boolean isCertain(LiveRoom live, Row row, GroupMessage message) {
        // Check the sender against the occupant table, not against the in-memory view. The view can be wrong while a
        // snapshot or a backup is applied, because messages are applied before occupants.
        // The table shows the current occupants, and every change of an occupant writes an event. So the table is also
        // valid for the time of the message, provided that the room has had no later event.
        String prefix = live.address() + "/";
        Row last = tables.get(RoomStore.EVENTS, prefix + RoomStore.TRANSIENT_SUFFIX);
        return last != null
                && (last.version() < row.version() || last.key().equals(row.key()))
                && tables.rows(RoomStore.OCCUPANTS, prefix + message.nick()).stream()
                        .noneMatch(each ->
                                message.mayBeSentBy(Occupant.decode(each.key().substring(prefix.length()), each)));
    }

    private void schedule(Duration delay) {
        if (!keys.isEmpty() && deleting.compareAndSet(false, true)) {
            timers.after(delay, this::delete);
        }
    }

    private void delete() {
        List<String> some = keys.stream().limit(MAX_BATCH_ROWS).toList();
        if (some.isEmpty()) { // Another node has already deleted the hidden rows.
            next(Duration.ZERO);
            return;
        }
        Change.Builder change = Change.of();
        some.forEach(key -> change.delete(RoomStore.EVENTS, key));
        monitor.watch(tables.commit(change.build()))
                .whenComplete((outcome, failed) -> next(failed == null ? Duration.ZERO : Retry.PAUSE));
    }

    private void next(Duration delay) {
        deleting.set(false);
        if (keys.isEmpty()) {
            monitor.succeeded();
        }
        schedule(delay);
    }
}
