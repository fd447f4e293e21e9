package org.trestle.base.time;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class RetryTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final SimTimers timers = new SimTimers();
    private final RuntimeException failure = new IllegalStateException("no quorum");
    private int attempts;

    private CompletionStage<Integer> succeedingAt(int attempt) {
        return ++attempts == attempt
                ? CompletableFuture.completedStage(attempts)
                : CompletableFuture.failedStage(failure);
    }

    @Test
    void aRetryEndsWithTheFirstSuccess() {
        CompletableFuture<Integer> result = Retry.within(
                        timers, Retry.PAUSE, MINUTE, () -> succeedingAt(3), any -> true)
                .toCompletableFuture();
        assertEquals(1, attempts);
        timers.advance(MINUTE);
        assertEquals(3, result.getNow(0));
        assertEquals(3, attempts);
    }

    @Test
    void aRetryReportsTheLastFailureAfterItsTimeout() {
        CompletableFuture<Integer> result = Retry.within(
                        timers, Retry.PAUSE, Duration.ofSeconds(5), () -> succeedingAt(0), any -> true)
                .toCompletableFuture();
        timers.advance(MINUTE);
        assertSame(
                failure,
                assertThrows(CompletionException.class, () -> result.getNow(0)).getCause());
        assertEquals(6, attempts);
    }

    @Test
    void aPermanentFailureIsNotRetried() {
        Retry.when(timers, Retry.PAUSE, () -> succeedingAt(2), cause -> cause != failure);
        timers.advance(MINUTE);
        assertEquals(1, attempts);
    }

    @Test
    void attemptsEndWhenTheyAreNoLongerNeeded() {
        Retry.whileNeeded(timers, () -> attempts < 4, () -> succeedingAt(0));
        timers.advance(MINUTE);
        assertEquals(4, attempts);
    }

    @Test
    void aBackoffDoublesUpToItsMaximum() {
        Backoff backoff = new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(5));
        assertEquals(
                List.of(1L, 2L, 4L, 5L, 5L),
                IntStream.of(0, 1, 2, 3, Integer.MAX_VALUE)
                        .mapToObj(failures -> backoff.pause(failures).toSeconds())
                        .toList());
    }
}
