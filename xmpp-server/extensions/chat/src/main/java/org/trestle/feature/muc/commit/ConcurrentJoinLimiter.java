package org.trestle.feature.muc.commit;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.ToIntFunction;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.feature.muc.store.RoomLimits;
import org.trestle.protocol.jid.BareJid;
import org.trestle.xmpp.policy.SessionBudgets;

/**
 * Limits how many room joins a node processes at the same time. A join exchanges presence with every occupant, so its
 * cost is weighted by the size of the room. Joins beyond the node's capacity wait in one queue per room. The queues are
 * served in turn and no room gets more than half of the capacity, so a rush into one large room does not delay a small
 * meeting. Thread-safe.
 */
final class ConcurrentJoinLimiter {
    /**
     * A join that has been queued for longer than this is refused when it reaches the head of the queue, because its
     * client has probably given up.
     */
    static final Duration MAX_WAIT = Duration.ofSeconds(60);

    /**
     * The maximum number of queued joins per room; further joins are refused immediately. A node can process this many
     * joins well within {@link #MAX_WAIT}.
     */
    static final int MAX_WAITING_PER_ROOM = 1000;

    /**
     * The fixed cost of a join, measured in stanzas. The presence exchanged with the other occupants is added to it.
     */
    private static final int BASE_STANZAS = 20;

    private static final int HEAP_BYTES_PER_STANZA = 256;
    private static final int HEAP_BYTES_PER_REQUEST = 512;

    /**
     * The limits on concurrent joins.
     *
     * @param stanzas the maximum total cost of the joins in progress, measured in stanzas
     * @param bytes the maximum heap usage of the join requests that are queued or in progress
     */
    record Limits(long stanzas, long bytes) {
        static Limits ofThisNode() {
            // The stanzas that joins cause wait in the queues of sessions, and may fill a quarter of that budget.
            long heap = RoomLimits.ROOM_JOINS.heapBytes();
            return new Limits(
                    Math.min(50_000, SessionBudgets.SESSION_MEMORY.heapBytes() / 4 / HEAP_BYTES_PER_STANZA), heap);
        }
    }

    private final Limits limits;
    private final ToIntFunction<BareJid> occupants;
    private final LongSupplier nanos;
    private final ResourceBudget requests;

    private final Object lock = new Object();
    private final Map<BareJid, RoomJoins> rooms = new HashMap<>();

    /**
     * The rooms whose queued joins may start next, in the order in which they are served. A room that already uses half
     * of the node's join capacity is left out until one of its joins finishes.
     */
    private final Set<RoomJoins> ready = new LinkedHashSet<>();

    private long stanzas;

    /** @param occupants returns the current size of a room; must not block */
    ConcurrentJoinLimiter(Limits limits, ToIntFunction<BareJid> occupants, LongSupplier nanos, MeterRegistry registry) {
        this.limits = limits;
        this.occupants = occupants;
        this.nanos = nanos;
        this.requests = new ResourceBudget(RoomLimits.ROOM_JOINS, limits.bytes(), registry);
    }

    private static final class RoomJoins {
        final BareJid address;
        final Queue<Join> waiting = new ArrayDeque<>();
        int running;
        long stanzas;
        long bytes;

        RoomJoins(BareJid address) {
            this.address = address;
        }
    }

    private static final class Join {
        final CompletableFuture<Boolean> admitted = new CompletableFuture<>();
        final long bytes;
        final long since;

        /**
         * The cost of the join in stanzas, which counts against the node's limit for concurrent joins. It is zero until
         * the join is admitted.
         */
        long weight;

        Join(long bytes, long since) {
            this.bytes = bytes;
            this.since = since;
        }
    }

    /**
     * Queues a join. The returned stage completes, on any thread, with true when the join may start or with false if it
     * is refused.
     *
     * @param footprint the heap usage of the join request in bytes
     * @param finished tells this class that the join has been processed or refused. The caller must complete it, but
     *     only after the returned stage has completed.
     */
    CompletionStage<Boolean> request(BareJid address, Priority priority, int footprint, CompletionStage<?> finished) {
        if (priority == Priority.RESERVED) {
            return CompletableFuture.completedFuture(true);
        }
        Join join = new Join((long) footprint + HEAP_BYTES_PER_REQUEST, nanos.getAsLong());
        RoomJoins room;
        synchronized (lock) {
            RoomJoins known = rooms.get(address);
            if (known != null
                    && (known.waiting.size() >= MAX_WAITING_PER_ROOM
                            || known.bytes + join.bytes > limits.bytes() / 2)) {
                requests.recordRefusal();
                return CompletableFuture.completedFuture(false);
            }
            if (!requests.tryAcquire(join.bytes, priority)) {
                return CompletableFuture.completedFuture(false);
            }
            room = rooms.computeIfAbsent(address, RoomJoins::new);
            room.bytes += join.bytes;
            room.waiting.add(join);
            ready.add(room);
        }
        finished.whenComplete((done, failure) -> release(room, join));
        startWaiting();
        return join.admitted;
    }

    private void release(RoomJoins room, Join join) {
        synchronized (lock) {
            requests.release(join.bytes);
            room.bytes -= join.bytes;
            if (join.weight > 0) {
                room.running--;
                room.stanzas -= join.weight;
                stanzas -= join.weight;
            }
            if (room.bytes == 0) {
                rooms.remove(room.address);
            } else if (!room.waiting.isEmpty()) {
                ready.add(room);
            }
        }
        startWaiting();
    }

    private void startWaiting() {
        List<Join> decided = new ArrayList<>();
        synchronized (lock) {
            while (!ready.isEmpty() && stanzas < limits.stanzas()) {
                RoomJoins room = ready.iterator().next();
                ready.remove(room);
                if (room.running == 0 || room.stanzas < limits.stanzas() / 2) {
                    decided.add(decideNext(room));
                    if (!room.waiting.isEmpty()) {
                        ready.add(room);
                    }
                }
            }
        }
        decided.forEach(join -> join.admitted.complete(join.weight > 0));
    }

    private Join decideNext(RoomJoins room) {
        Join join = room.waiting.remove();
        if (nanos.getAsLong() - join.since > MAX_WAIT.toNanos()) {
            requests.recordRefusal();
            return join;
        }
        join.weight = (long) BASE_STANZAS + occupants.applyAsInt(room.address) + room.running;
        room.running++;
        room.stanzas += join.weight;
        stanzas += join.weight;
        return join;
    }
}
