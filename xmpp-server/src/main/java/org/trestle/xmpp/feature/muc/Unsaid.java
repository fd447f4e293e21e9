package org.trestle.xmpp.feature.muc;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.feature.muc.RoomEvent.Said;

/**
 * Messages that the log has kept though nobody was told of them: the sender had lost his place or his voice when their turn came, or
 * they came twice. Each node hides them at once and has them deleted, so that a node that starts later does not find them.
 */
final class Unsaid {
    private static final Duration AGAIN = Duration.ofSeconds(1);
    private static final int MOST_AT_ONCE = 100;

    private final Tables tables;
    private final Timers timers;
    private final Set<String> keys = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean deleting = new AtomicBoolean();

    Unsaid(Tables tables, Timers timers) {
        this.tables = tables;
        this.timers = timers;
    }

    Set<String> keys() {
        return Set.copyOf(keys);
    }

    void gone(String key) {
        keys.remove(key);
    }

    /** A new row of the history has just had its turn; on the thread that applies the log. */
    void judge(LiveRoom live, Row row) {
        if (!live.lastWasNew() || wasRefused(live, row)) {
            keys.add(row.key());
            plan(Duration.ZERO);
        }
    }

    private boolean wasRefused(LiveRoom live, Row row) {
        if (!(RoomEvent.decode(row.value()).get(0) instanceof Said said)
                || said.nick().isEmpty()
                || speaks(live.with(said.session()), said)) {
            return false;
        }
        // A snapshot or a backup brings many changes at once, the occupants last. Each change of them is an
        // event: only when there was none since the message does their table say who could speak then.
        String prefix = live.address() + "/";
        Row last = tables.get(RoomBook.EVENTS, prefix + RoomBook.PASSING);
        return last != null
                && last.version() < row.version()
                && tables.rows(RoomBook.OCCUPANTS, prefix + said.nick()).stream()
                        .noneMatch(each -> speaks(Occupant.decode(each.key().substring(prefix.length()), each), said));
    }

    private static boolean speaks(@Nullable Occupant who, Said said) {
        return who != null
                && who.session().equals(said.session())
                && who.nick().equals(said.nick())
                && who.role() != Role.VISITOR;
    }

    private void plan(Duration delay) {
        if (!keys.isEmpty() && deleting.compareAndSet(false, true)) {
            timers.after(delay, this::delete);
        }
    }

    private void delete() {
        List<String> some = keys.stream().limit(MOST_AT_ONCE).toList();
        if (some.isEmpty()) { // another node was faster
            next(Duration.ZERO);
            return;
        }
        Change.Builder change = Change.of();
        some.forEach(key -> change.delete(RoomBook.EVENTS, key));
        tables.commit(change.build()).whenComplete((outcome, failed) -> next(failed == null ? Duration.ZERO : AGAIN));
    }

    private void next(Duration delay) {
        deleting.set(false);
        plan(delay);
    }
}
