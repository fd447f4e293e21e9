package org.trestle.base.budget;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class KeyedRateLimiterTest {
    private static final RateLimit TEN_PER_SECOND = new RateLimit(10, Duration.ofSeconds(1));

    // The clock wraps around during the tests, as System.nanoTime may.
    private final AtomicLong now = new AtomicLong(Long.MAX_VALUE - 1000);
    private final KeyedRateLimiter limiter = new KeyedRateLimiter(TEN_PER_SECOND, 100, now::get);

    @Test
    void allowsABurstAndThenTheRate() {
        assertFalse(limiter.tryAcquire("a", 11));
        assertTrue(limiter.tryAcquire("a", 10));
        assertFalse(limiter.tryAcquire("a"));
        assertTrue(limiter.tryAcquire("b"));
        now.addAndGet(Duration.ofMillis(250).toNanos());
        assertFalse(limiter.tryAcquire("a", 3));
        assertTrue(limiter.tryAcquire("a", 2));
    }

    @Test
    void parallelAttemptsCannotExceedTheLimit() {
        List<KeyedRateLimiter.Reservation> granted = IntStream.range(0, 1000)
                .parallel()
                .mapToObj(attempt -> limiter.reserve("a"))
                .filter(Objects::nonNull)
                .toList();
        assertEquals(10, granted.size());
        granted.get(0).refund();
        granted.get(0).refund();
        assertTrue(limiter.tryAcquire("a"));
        assertFalse(limiter.tryAcquire("a"));
    }

    @Test
    void aGuestUsesTheAllowancesOfItsSpaceAndItsNetwork() {
        assertTrue(limiter.tryAcquire(Principal.guest("g1@x", "space", "home"), 10));
        assertFalse(limiter.tryAcquire(Principal.guest("g2@x", "space", "office"), 1));
        assertFalse(limiter.tryAcquire(Principal.guest("g3@x", "other", "home"), 1));
        assertFalse(limiter.tryAcquire(Principal.anonymous("a@x", "home"), 1));
        assertTrue(limiter.tryAcquire(Principal.guest("g4@x", "other", "office"), 10), "refusals took nothing");
    }

    @Test
    void aClassTotalDoesNotAffectOtherClasses() {
        KeyedRateLimiter classes = limiter.withClassTotal(TEN_PER_SECOND.times(2));
        assertEquals(
                2,
                IntStream.range(0, 9)
                        .filter(i -> classes.tryAcquire(Principal.anonymous("a@x", "net" + i), 10))
                        .count());
        assertTrue(classes.tryAcquire(Principal.remote("u@example.org", "example.org"), 10));
        assertEquals(
                9,
                IntStream.range(0, 9)
                        .filter(i -> classes.tryAcquire(Principal.account(i + "@x"), 10))
                        .count());
    }

    @Test
    void aClassTotalRefusesItsLargestConsumersFirst() {
        KeyedRateLimiter classes = limiter.withClassTotal(TEN_PER_SECOND.times(4));
        for (int round = 0; round < 10; round++) {
            for (int network = 0; network < 6; network++) {
                classes.tryAcquire(Principal.anonymous("a@x", "net" + network), 1);
            }
        }
        assertTrue(classes.isExhausted(Principal.anonymous("a@x", "net0")));
        assertTrue(classes.tryAcquire(Principal.anonymous("a@x", "small"), 2));
    }

    @Test
    void debtDelaysTheCaller() {
        Principal remote = Principal.remote("u@a.example.org", "a.example.org");
        limiter.charge(remote, 10);
        assertEquals(0, limiter.delayNanos(remote));
        limiter.charge(remote, 20);
        assertEquals(
                Duration.ofSeconds(2).toNanos(),
                limiter.delayNanos(Principal.remote("b.example.org", "b.example.org")));
    }

    @Test
    void otherKeysDoNotDisplaceTheLargestConsumer() {
        limiter.tryAcquire("heavy", 10);
        IntStream.range(0, 1000).forEach(i -> limiter.tryAcquire("other" + i));
        assertTrue(limiter.evicted() >= 900);
        assertFalse(limiter.tryAcquire("heavy"));
    }

    @ParameterizedTest
    @CsvSource({
        "example.org, example.org",
        "a.b.example.org, example.org",
        "rooms.example.co.uk, example.co.uk",
        "s1.other.test, other.test",
        "1_-.-x.example.org, example.org",
        "a.bücher.de, bücher.de",
        "localhost, localhost",
        "192.0.2.1, 192.0.2.1",
        "[2001:db8::1], [2001:db8::1]"
    })
    void findsTheRegistrableDomain(String domain, String expected) {
        assertEquals(expected, Principal.registrableDomain(domain));
    }
}
