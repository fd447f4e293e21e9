package org.trestle.xmpp.replication;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import org.trestle.base.time.Timers;

/**
 * Decides when a standby stops waiting for the client of a failed node, and adopts its session. Until then, the session has only one
 * copy, and its stanzas are buffered on their senders' nodes.
 *
 * <p>In a reconnect storm, most of the remaining clients are waiting for their turn. Adopting their sessions would move each one
 * twice, and delay them all. The standby therefore waits longer while the storm lasts. Thread-safe.
 *
 * <p>The wait is never extended for a service account. A sender's node adopts a session after 250 ms if that sender's next archived or room
 * message must follow a queued stanza; in a storm, it does so for at most one session for every 20 that move.
 */
final class AdoptionScheduler {
    static final Duration DELAY = Duration.ofSeconds(10);
    static final Duration MAX_DELAY = Duration.ofSeconds(20);

    /** A storm lasts while this many waiting sessions have resumed within {@link #STORM_WINDOW}. */
    static final int STORM_RESUMPTIONS = 100;

    /** In a storm, a node may adopt one session ahead of time for this many that have left their standbys. */
    static final int MOVES_PER_EARLY_ADOPTION = 20;

    private static final Duration STORM_WINDOW = Duration.ofSeconds(2);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private final Timers timers;
    private final Object lock = new Object();
    private final Set<String> waiting = new HashSet<>();
    private final Rate resumptions = new Rate();

    /** The moves away from the standby of a lost node. Any node sees these, but cannot tell resumptions from adoptions. */
    private final Rate failovers = new Rate();

    private long movesSinceEarlyAdoption;

    /** The times of the latest events of one kind. */
    private final class Rate {
        private final Deque<Long> lastNanos = new ArrayDeque<>();

        void add() {
            lastNanos.add(timers.nanos());
            if (lastNanos.size() > STORM_RESUMPTIONS) {
                lastNanos.remove();
            }
        }

        boolean isStorm() {
            return lastNanos.size() == STORM_RESUMPTIONS
                    && timers.nanos() - lastNanos.element() < STORM_WINDOW.toNanos();
        }
    }

    AdoptionScheduler(Timers timers) {
        this.timers = timers;
    }

    /**
     * @param isUrgent whether others depend on the session, so that a storm must not postpone its adoption
     * @param adoption runs even if the session has resumed or ended meanwhile
     */
    void schedule(String session, boolean isUrgent, Runnable adoption) {
        synchronized (lock) {
            waiting.add(session);
        }
        long deadlineNanos = timers.nanos() + (isUrgent ? DELAY : MAX_DELAY).toNanos();
        timers.after(DELAY, () -> adoptOrPostpone(session, deadlineNanos, adoption));
    }

    /** Records the move of a session that has waited on any node. This node's own adoptions do not count as resumptions. */
    void moved(String session) {
        synchronized (lock) {
            failovers.add();
            movesSinceEarlyAdoption++;
            if (waiting.remove(session)) {
                resumptions.add();
            }
        }
    }

    /** Returns whether the sessions of a lost node are moving at the rate of a reconnect storm. */
    boolean isStorm() {
        synchronized (lock) {
            return failovers.isStorm();
        }
    }

    /** Returns whether this node may now adopt a session on which a sender's later stanzas depend, and counts that adoption. */
    boolean tryEarlyAdoption() {
        synchronized (lock) {
            if (failovers.isStorm() && movesSinceEarlyAdoption < MOVES_PER_EARLY_ADOPTION) {
                return false;
            }
            movesSinceEarlyAdoption = 0;
            return true;
        }
    }

    private void adoptOrPostpone(String session, long deadlineNanos, Runnable adoption) {
        synchronized (lock) {
            long now = timers.nanos();
            if (resumptions.isStorm() && deadlineNanos - now > 0 && waiting.contains(session)) {
                timers.after(
                        Duration.ofNanos(Math.min(CHECK_INTERVAL.toNanos(), deadlineNanos - now)),
                        () -> adoptOrPostpone(session, deadlineNanos, adoption));
                return;
            }
            waiting.remove(session);
        }
        adoption.run();
    }
}
