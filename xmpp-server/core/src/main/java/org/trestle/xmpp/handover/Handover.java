package org.trestle.xmpp.handover;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;

/**
 * Offers what an ended instance has served to its successor, until the successor has taken all of it back or the time is up. The
 * items are the meetings of Jitsi's focus, or the presence that sessions have sent to a call bridge. The {@link Subject} withholds their departures
 * meanwhile.
 *
 * <p>A handover has no replicated state of its own. Every node derives the waiting items, so any node can fail. The rounds never
 * overlap.
 */
public final class Handover<T> {
    /** How long departures are withheld. */
    public static final Duration TIMEOUT = Duration.ofSeconds(30);

    static final Duration RETRY_DELAY = Duration.ofSeconds(5);
    static final Duration ROUND_INTERVAL = Duration.ofMillis(250);
    private static final Logger LOG = LoggerFactory.getLogger(Handover.class);

    /** What is handed over. */
    public interface Subject<T> {
        /** Names the items for the log, such as "rooms of meet.example.com". */
        String description();

        /** Identifies the successor, or returns null while this node must not offer it anything. All offers are repeated if it changes. */
        @Nullable
        String successor();

        /** Returns the items that no successor has taken back. */
        List<T> waiting();

        /** Asks the successor to take an item back. It is repeated while the item waits. */
        void offer(T item);

        /** Ends a round, and returns whether another must follow. */
        boolean endRound(List<T> waiting, boolean hasTimedOut);
    }

    private final Timers timers;
    private final Instant start;
    private final int maxOffersInFlight;
    private final Subject<T> subject;
    /** The time of the last offer of each waiting item. */
    private final Map<T, Long> offerNanos = new HashMap<>();

    private @Nullable String successor;
    private boolean hasWarned;

    private Handover(Timers timers, Instant start, int maxOffersInFlight, Subject<T> subject) {
        this.timers = timers;
        this.start = start;
        this.maxOffersInFlight = maxOffersInFlight;
        this.subject = subject;
    }

    /** @param start when the former instance has ended */
    public static <T> void start(Timers timers, Instant start, int maxOffersInFlight, Subject<T> subject) {
        timers.after(Duration.ZERO, new Handover<>(timers, start, maxOffersInFlight, subject)::runRound);
    }

    /** Returns whether the time of a handover is up. That includes a cluster time that was set back as far. */
    public static boolean hasTimedOut(Instant start, Instant now) {
        return Duration.between(start, now).abs().compareTo(TIMEOUT) >= 0;
    }

    private void runRound() {
        String next = subject.successor();
        List<T> waiting = subject.waiting();
        boolean hasTimedOut = hasTimedOut(start, timers.now());
        if (!waiting.isEmpty() && hasTimedOut && !hasWarned) {
            hasWarned = true;
            LOG.warn(
                    "no instance has taken over {} {} within {} s, so users must join again; check the log of the"
                            + " standby's program and \"xmpp callbridge status\"",
                    waiting.size(),
                    subject.description(),
                    TIMEOUT.toSeconds());
        } else if (!waiting.isEmpty() && !hasTimedOut && next != null) {
            offer(waiting, next);
        }
        if (subject.endRound(waiting, hasTimedOut)) {
            timers.after(ROUND_INTERVAL, this::runRound);
        }
    }

    private void offer(List<T> waiting, String next) {
        if (!next.equals(successor)) {
            LOG.info("asking the new instance to take over {} {}", waiting.size(), subject.description());
            successor = next;
            offerNanos.clear();
        }
        offerNanos.keySet().retainAll(Set.copyOf(waiting));
        long now = timers.nanos();
        List<T> due = waiting.stream()
                .filter(item -> !offerNanos.containsKey(item) || now - offerNanos.get(item) >= RETRY_DELAY.toNanos())
                .sorted(Comparator.comparing(offerNanos::containsKey))
                .toList();
        int inFlight = waiting.size() - due.size();
        for (T item : due.subList(0, Math.min(due.size(), maxOffersInFlight - inFlight))) {
            offerNanos.put(item, now);
            subject.offer(item);
        }
    }
}
