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
 */
final class AdoptionScheduler {
    static final Duration DELAY = Duration.ofSeconds(10);
    static final Duration MAX_DELAY = Duration.ofSeconds(20);

    /** A storm lasts while this many waiting sessions have resumed within {@link #STORM_WINDOW}. */
    static final int STORM_RESUMPTIONS = 100;

    private static final Duration STORM_WINDOW = Duration.ofSeconds(2);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private final Timers timers;
    private final Object lock = new Object();
    private final Set<String> waiting = new HashSet<>();
    private final Deque<Long> lastResumptionNanos = new ArrayDeque<>();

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

    /** Records the move of any session. Adoptions do not count as resumptions. */
    void moved(String session) {
        synchronized (lock) {
            if (waiting.remove(session)) {
                lastResumptionNanos.add(timers.nanos());
                if (lastResumptionNanos.size() > STORM_RESUMPTIONS) {
                    lastResumptionNanos.remove();
                }
            }
        }
    }

    private void adoptOrPostpone(String session, long deadlineNanos, Runnable adoption) {
        synchronized (lock) {
            long now = timers.nanos();
            boolean isStorm = lastResumptionNanos.size() == STORM_RESUMPTIONS
                    && now - lastResumptionNanos.element() < STORM_WINDOW.toNanos();
            if (isStorm && deadlineNanos - now > 0 && waiting.contains(session)) {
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
