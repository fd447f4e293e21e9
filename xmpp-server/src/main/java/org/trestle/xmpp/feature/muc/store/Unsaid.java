package org.trestle.xmpp.feature.muc.store;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.budget.TaskMonitor;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.feature.muc.model.LiveRoom;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.feature.muc.model.RoomEvent.Said;

/**
 * Tracks history rows that were committed but never broadcast, because they were duplicates or their sender had left
 * the room or lost voice. Each node hides them immediately and then deletes them, so that a node which starts later
 * does not find them.
 */
public final class Unsaid {
    private static final Duration AGAIN = Duration.ofSeconds(1);
    private static final int MOST_AT_ONCE = 100;

    private final Tables tables;
    private final Timers timers;
    private final TaskMonitor monitor;
    private final Set<String> keys = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean deleting = new AtomicBoolean();

    Unsaid(Tables tables, Timers timers, MeterRegistry registry) {
        this.monitor = new TaskMonitor("room-history-cleanup", registry);
        this.tables = tables;
        this.timers = timers;
    }

    Set<String> keys() {
        return Set.copyOf(keys);
    }

    void gone(String key) {
        keys.remove(key);
    }

    /** Hides a row that was not broadcast. Runs on the thread that applies the log. */
    public void hide(Row row) {
        if (!row.key().endsWith("/" + RoomBook.PASSING)) {
            keys.add(row.key());
            plan(Duration.ZERO);
        }
    }

    /**
     * Hides a row whose sender was not allowed to send it, provided that this node's view of the occupants is reliable.
     */
    public void refused(LiveRoom live, Row row, Said said) {
        if (isCertain(live, row, said)) {
            hide(row);
        }
    }

    private boolean isCertain(LiveRoom live, Row row, Said said) {
        // A snapshot or a backup applies many changes at once, with the occupants last. Every change of an occupant
        // writes an event, so the occupant table shows who could send the message only if no event has followed it.
        String prefix = live.address() + "/";
        Row last = tables.get(RoomBook.EVENTS, prefix + RoomBook.PASSING);
        return last != null
                && last.version() < row.version()
                && tables.rows(RoomBook.OCCUPANTS, prefix + said.nick()).stream()
                        .noneMatch(each ->
                                said.mayBeSaidBy(Occupant.decode(each.key().substring(prefix.length()), each)));
    }

    private void plan(Duration delay) {
        if (!keys.isEmpty() && deleting.compareAndSet(false, true)) {
            timers.after(delay, this::delete);
        }
    }

    private void delete() {
        List<String> some = keys.stream().limit(MOST_AT_ONCE).toList();
        if (some.isEmpty()) { // Another node has already deleted them.
            next(Duration.ZERO);
            return;
        }
        Change.Builder change = Change.of();
        some.forEach(key -> change.delete(RoomBook.EVENTS, key));
        monitor.watch(tables.commit(change.build()))
                .whenComplete((outcome, failed) -> next(failed == null ? Duration.ZERO : AGAIN));
    }

    private void next(Duration delay) {
        deleting.set(false);
        if (keys.isEmpty()) {
            monitor.succeeded();
        }
        plan(delay);
    }
}
