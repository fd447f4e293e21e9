package org.trestle.xmpp.replication;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.trestle.base.time.Timers;
import org.trestle.server.ManualTimers;

final class MigratedSessionStateCacheTest {
    private static final Timers STOPPED_CLOCK = new Timers() {
        @Override
        public long nanos() {
            return 0;
        }

        @Override
        public Instant now() {
            return Instant.EPOCH;
        }

        @Override
        public Timer after(Duration delay, Runnable task) {
            return () -> {};
        }
    };

    @Test
    void aStateOutlivesItsLifetimeOnlyWhileItIsNeeded() {
        ManualTimers timers = new ManualTimers();
        MigratedSessionStateCache cache = new MigratedSessionStateCache(timers, Duration.ofSeconds(30), 1500);
        CompletableFuture<Boolean> unanswered = new CompletableFuture<>();
        cache.retain("slow", () -> unanswered);
        cache.fetch("requested");
        assertFalse(cache.contains("requested"));
        timers.advance(Duration.ofMinutes(5));
        assertTrue(cache.contains("slow"));
        unanswered.complete(false);
        assertFalse(cache.contains("slow"));
    }

    @Test
    void onlyStateThatWasFetchedIsEvicted() {
        MigratedSessionStateCache cache = new MigratedSessionStateCache(STOPPED_CLOCK, Duration.ofSeconds(30), 1500);
        for (String move : List.of("unfetched", "first", "second")) {
            cache.state(move).complete(new byte[1000]);
        }
        assertTrue(cache.fetch("first").toCompletableFuture().isDone());
        assertTrue(cache.fetch("second").toCompletableFuture().isDone());

        assertFalse(cache.state("first").isDone());
        assertTrue(cache.state("second").isDone());
        assertTrue(cache.state("unfetched").isDone());
    }
}
