package org.trestle.operations.diagnostics.alarms;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.base.log.RejectedRequestSummary;
import org.trestle.operations.sessions.LoginRefusalCause;

/** Tells from successive readings of the refused logins which programs are still retrying, each at its own pace. Thread-safe. */
final class RetryTracker {
    /** The silence after which any program counts as stopped. */
    static final Duration MAX_SILENCE = Duration.ofMinutes(10);

    private static final Duration MIN_SILENCE = Duration.ofMinutes(1);

    /** Attempts within this time may be one burst, which does not reveal when the program retries. */
    private static final Duration BURST_TIME = Duration.ofSeconds(10);

    /** This leaves room for a backoff that doubles. */
    private static final int MISSED_ATTEMPTS = 3;

    private record Key(
            LoginRefusalCause cause,
            String address,
            @Nullable String username) {}

    private record Attempts(Instant first, Instant last, Duration longestPause) {
        Attempts followedBy(Instant next) {
            return new Attempts(first, next, max(longestPause, Duration.between(last, next)));
        }

        Duration allowedSilence(boolean mayBeCorrected) {
            Duration missed = longestPause.multipliedBy(MISSED_ATTEMPTS);
            if (mayBeCorrected) {
                return missed;
            }
            return last.isBefore(first.plus(BURST_TIME)) ? MAX_SILENCE : max(missed, MIN_SILENCE);
        }
    }

    private final Map<Key, Attempts> attempts = new HashMap<>();

    /**
     * Returns the refusals of the programs that are still retrying.
     *
     * @param recent all refusals within {@link #MAX_SILENCE}
     * @param mayBeCorrected whether something other than silence suggests that the program has been corrected
     */
    List<RejectedRequestSummary<LoginRefusalCause>> retrying(
            List<RejectedRequestSummary<LoginRefusalCause>> recent,
            Predicate<RejectedRequestSummary<LoginRefusalCause>> mayBeCorrected,
            Instant now) {
        synchronized (attempts) {
            attempts.keySet().retainAll(recent.stream().map(RetryTracker::keyOf).collect(Collectors.toSet()));
            return recent.stream()
                    .filter(line ->
                            now.isBefore(line.last().plus(observe(line).allowedSilence(mayBeCorrected.test(line)))))
                    .toList();
        }
    }

    private Attempts observe(RejectedRequestSummary<LoginRefusalCause> line) {
        return attempts.merge(
                keyOf(line),
                new Attempts(line.last(), line.last(), Duration.ZERO),
                (known, seen) -> known.followedBy(seen.last()));
    }

    private static Key keyOf(RejectedRequestSummary<LoginRefusalCause> line) {
        return new Key(line.cause(), line.address(), line.username());
    }

    private static Duration max(Duration one, Duration other) {
        return one.compareTo(other) > 0 ? one : other;
    }
}
