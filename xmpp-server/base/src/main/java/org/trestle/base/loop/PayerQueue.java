package org.trestle.base.loop;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedMap;
import org.trestle.base.budget.Priority;

/**
 * The charges and the waiting connections of one priority on one event loop. The payers take turns by start-time fair queuing:
 * each has a virtual time that advances with its work, and the lowest goes next. Light payers go ahead of the others, in the order
 * of their arrival. Work counts toward the virtual time only while a connection waits. Confined to the loop.
 */
final class PayerQueue {
    /** A payer that is dropped from the table only loses its charges. */
    static final int MAX_PAYERS = 4096;

    /** A payer is light until it has used this many slices more than half of its share. They suffice for a login on a new node. */
    private static final int LIGHT_SLICES = 64;

    /** How far the light payers are ahead of the virtual time, around which the heavy ones lie. */
    private static final int LEAD_SLICES = 4;

    /** Identities that cost nothing could each bring a new slice, so together they have this many per round without waiting. */
    static final int FREE_IDENTITY_SLICES = 4;

    private final int weight;
    private final long sliceNanos;
    private final long maxRoundNanos;
    private final Map<String, Payer> payers = BoundedMap.lru(MAX_PAYERS);
    private final Queue<Payer> waiting = new PriorityQueue<>(
            Comparator.comparingLong((Payer payer) -> payer.startTime).thenComparingLong(payer -> payer.arrival));
    private final RoundUsage total = new RoundUsage();

    private @Nullable Payer inTurn;
    private long virtualTime;
    private long arrivals;
    private long weightedTime;

    PayerQueue(Priority priority, long baseSliceNanos) {
        weight = switch (priority) {
            case UNAUTHENTICATED -> 1;
            case ANONYMOUS -> 2;
            case ACCOUNT -> 4;
            case RESERVED -> 8;
        };
        sliceNanos = weight * baseSliceNanos;
        maxRoundNanos = priority.compareTo(Priority.ACCOUNT) < 0 ? FREE_IDENTITY_SLICES * sliceNanos : Long.MAX_VALUE;
    }

    /** The time that was used in the current round. */
    private static final class RoundUsage {
        private long round;
        private long nanos;

        long in(long currentRound) {
            return round == currentRound ? nanos : 0;
        }

        void add(long currentRound, long moreNanos) {
            nanos = in(currentRound) + moreNanos;
            round = currentRound;
        }
    }

    /** An account, a network or another party whose connections share their time. */
    final class Payer {
        private final RoundUsage usage = new RoundUsage();
        private final Queue<WorkShare> shares = new ArrayDeque<>(0);
        private long time = Long.MIN_VALUE;
        private long startTime;
        private long arrival;

        PayerQueue queue() {
            return PayerQueue.this;
        }

        /** @param unchargedNanos the duration of the work in progress */
        boolean mayWork(long round, long unchargedNanos) {
            return usage.in(round) + unchargedNanos < sliceNanos
                    && total.in(round) < maxRoundNanos
                    && (waiting.isEmpty() || (shares.isEmpty() && time <= lightTime()));
        }

        void charge(long round, long nanos) {
            usage.add(round, nanos);
            // One interruption of the thread must not make all other payers wait.
            total.add(round, Math.min(nanos, sliceNanos));
            if (inTurn != null || !waiting.isEmpty()) {
                time = Math.max(time, lightTime() - LIGHT_SLICES * sliceNanos) + nanos;
            }
        }

        void add(WorkShare share) {
            shares.add(share);
            if (shares.size() == 1 && this != inTurn) {
                enqueue();
            }
        }

        private void enqueue() {
            startTime = Math.max(time, lightTime());
            arrival = arrivals++;
            waiting.add(this);
        }
    }

    private long lightTime() {
        return virtualTime - LEAD_SLICES * sliceNanos;
    }

    Payer payer(String key) {
        Payer payer = payers.get(key);
        if (payer == null) {
            payer = new Payer();
            payers.put(key, payer);
        }
        return payer;
    }

    long sliceNanos() {
        return sliceNanos;
    }

    boolean hasWaiting() {
        return !waiting.isEmpty();
    }

    /** Returns the time of this priority's turns, divided by its weight. */
    long weightedTime() {
        return weightedTime;
    }

    /** Keeps a priority from saving up the turns that it has not needed. */
    void catchUp(long weightedTimeOfOthers) {
        weightedTime = Math.max(weightedTime, weightedTimeOfOthers);
    }

    WorkShare beginTurn() {
        Payer payer = waiting.remove();
        inTurn = payer;
        virtualTime = Math.max(virtualTime, payer.startTime);
        return payer.shares.remove();
    }

    void endTurn(long round, long nanos) {
        Payer payer = Objects.requireNonNull(inTurn);
        payer.charge(round, nanos);
        inTurn = null;
        weightedTime += nanos / weight;
        // The turns of light payers advance the time too, or else a stream of new payers would starve the heavy ones.
        // It
        // advances more slowly than a payer that uses its whole share, so that this payer becomes heavy.
        virtualTime += nanos / (2L * (waiting.size() + 1));
        if (!payer.shares.isEmpty()) {
            payer.enqueue();
        }
    }
}
