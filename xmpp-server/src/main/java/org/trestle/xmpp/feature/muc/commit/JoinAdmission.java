package org.trestle.xmpp.feature.muc.commit;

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
import org.trestle.cluster.budget.Budget;
import org.trestle.cluster.budget.NodeMemory;
import org.trestle.cluster.budget.Priority;
import org.trestle.cluster.budget.Resource;
import org.trestle.xmpp.jid.BareJid;

/**
 * Bounds the room joins that a node processes at a time. A join makes the room exchange presence with every occupant, so it is
 * weighted by the size of the room. The excess waits in one queue per room. Rooms take turns and no room gets more than half of the
 * capacity, so a crowd does not delay a small meeting. Thread-safe.
 */
final class JoinAdmission {
    /** A join that has waited longer is refused when its turn comes, because its client has probably given up. */
    static final Duration MAX_WAIT = Duration.ofSeconds(60);

    /**
     * The number of joins that may wait for one room. A node processes these well within {@link #MAX_WAIT}, and refuses
     * further joins immediately.
     */
    static final int MAX_WAITING_PER_ROOM = 1000;

    /** The cost of a join apart from the presence of other occupants, in stanzas. */
    private static final int BASE_STANZAS = 20;

    private static final int HEAP_BYTES_PER_STANZA = 256;
    private static final int HEAP_BYTES_PER_REQUEST = 512;

    /**
     * The limits on concurrent joins.
     *
     * @param stanzas the total weight of the joins in progress
     * @param bytes the heap for the requests that wait or are in progress
     */
    record Limits(long stanzas, long bytes) {
        static Limits ofThisNode() {
            long heap = NodeMemory.heapPercent(2);
            return new Limits(Math.min(50_000, heap / HEAP_BYTES_PER_STANZA), heap);
        }
    }

    private final Limits limits;
    private final ToIntFunction<BareJid> occupants;
    private final LongSupplier nanos;
    private final Budget requests;

    private final Object lock = new Object();
    private final Map<BareJid, RoomJoins> rooms = new HashMap<>();

    /**
     * The rooms that have waiting joins and use less than their half of the capacity, in the order in which they are
     * served.
     */
    private final Set<RoomJoins> ready = new LinkedHashSet<>();

    private long stanzas;

    /** @param occupants returns the current size of a room; must not block */
    JoinAdmission(Limits limits, ToIntFunction<BareJid> occupants, LongSupplier nanos, MeterRegistry registry) {
        this.limits = limits;
        this.occupants = occupants;
        this.nanos = nanos;
        this.requests = new Budget(Resource.ROOM_JOINS, limits.bytes(), registry);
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

        /** The capacity that the join occupies, in stanzas. It is zero until the join is admitted. */
        long weight;

        Join(long bytes, long since) {
            this.bytes = bytes;
            this.since = since;
        }
    }

    /**
     * Requests a turn. The stage completes on any thread: with true when the join may start, or with false if it is refused.
     *
     * @param footprint the heap that the request occupies
     * @param finished must complete after the returned stage, when the join has been processed or refused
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
