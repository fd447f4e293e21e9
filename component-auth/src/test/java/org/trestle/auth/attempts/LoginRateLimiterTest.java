package org.trestle.auth.attempts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LoginRateLimiterTest {
    private static final AttemptLimits LIMITS = new AttemptLimits(
            new LoginFailureRateLimit(20, Duration.ofSeconds(10)),
            new LoginFailureRateLimit(3, Duration.ofMinutes(1)),
            new LoginFailureRateLimit(9, Duration.ofMinutes(1)),
            1000);
    private static final String ALICE = "alice@trestle.test";

    private long now = Long.MAX_VALUE - 1_000_000; // the clock overflows during the test
    private final LoginRateLimiter attempts = new LoginRateLimiter(LIMITS, () -> now);

    @Test
    void anAddressHasThreeFailuresPerAccountAndRegainsOneEachMinute() {
        for (int i = 0; i < 3; i++) {
            assertTrue(wrong("192.0.2.66", ALICE));
        }
        assertFalse(admits(attempt("192.0.2.66", ALICE)));
        assertEquals(1, attempts.refusedAccounts());
        pass(Duration.ofSeconds(59));
        assertFalse(admits(attempt("192.0.2.66", ALICE)));
        pass(Duration.ofSeconds(2));
        assertTrue(wrong("192.0.2.66", ALICE));
        assertFalse(admits(attempt("192.0.2.66", ALICE)));
        assertTrue(admits(attempt("192.0.2.66", "bob@trestle.test")), "another account");
        assertTrue(admits(attempt("192.0.2.7", ALICE)), "another address");
    }

    @Test
    void parallelAttemptsCannotExceedTheLimit() {
        for (int i = 0; i < 3; i++) {
            assertTrue(admits(attempt("192.0.2.66", ALICE)));
        }
        assertFalse(admits(attempt("192.0.2.66", ALICE)));
    }

    @Test
    void correctPasswordsAreNotCountedAndClearFailures() {
        for (int i = 0; i < 1000; i++) {
            assertTrue(right("192.0.2.7", ALICE));
        }
        assertTrue(wrong("192.0.2.7", ALICE));
        assertTrue(wrong("192.0.2.7", ALICE));
        assertTrue(right("192.0.2.7", ALICE));
        for (int i = 0; i < 3; i++) {
            assertTrue(wrong("192.0.2.7", ALICE));
        }
        assertFalse(admits(attempt("192.0.2.7", ALICE)));
    }

    @Test
    void cancelledAttemptsAreNotCounted() {
        for (int i = 0; i < 1000; i++) {
            LoginRateLimiter.Attempt attempt = attempt("192.0.2.7", ALICE);
            assertTrue(admits(attempt));
            attempt.finish(LoginRefusal.UNAVAILABLE);
        }
    }

    @Test
    void anAddressThatTriesManyAccountsHasToWait() {
        for (int i = 0; i < 20; i++) {
            assertTrue(wrong("192.0.2.66", "user" + i + "@trestle.test"));
        }
        assertFalse(admits(attempt("192.0.2.66", "user20@trestle.test")));
        assertEquals(1, attempts.refusedAddresses());
        assertTrue(right("192.0.2.7", "user20@trestle.test"));
        pass(Duration.ofSeconds(11));
        assertTrue(wrong("192.0.2.66", "user20@trestle.test"));
        assertFalse(admits(attempt("192.0.2.66", "user21@trestle.test")));
        pass(Duration.ofDays(1));
        assertTrue(admits(attempt("192.0.2.66", "user21@trestle.test")));
    }

    @Test
    void anIpv6NetworkCountsAsOneAddressForFailedLogins() {
        for (int i = 0; i < 3; i++) {
            assertTrue(wrong("2001:db8:0:1::" + i, ALICE));
        }
        assertFalse(admits(attempt("2001:db8:0:1:ffff::1", ALICE)));
        assertTrue(admits(attempt("2001:db8:0:2::1", ALICE)));
    }

    @Test
    void distributedGuessingGetsOneAttemptPerAddressAndDoesNotLockOutTheOwner() {
        for (int i = 0; i < 9; i++) {
            assertTrue(wrong("192.0.2." + i, ALICE));
        }
        for (int i = 100; i < 200; i++) {
            assertTrue(wrong("192.0.2." + i, ALICE));
            assertFalse(admits(attempt("192.0.2." + i, ALICE)));
        }
        assertTrue(right("198.51.100.7", ALICE));
        assertTrue(right("198.51.100.7", ALICE));
        pass(Duration.ofMinutes(10));
        assertTrue(wrong("192.0.2.66", ALICE), "the limit is lifted regardless of the number of attempts");
        assertTrue(wrong("192.0.2.66", ALICE));
    }

    @Test
    void theCountersAreBounded() {
        for (int i = 0; i < 5000; i++) {
            wrong("10." + i / 65536 + "." + i / 256 % 256 + "." + i % 256, "user" + i + "@trestle.test");
        }
        assertTrue(attempts.evicted() >= 3 * 4000, "forgotten " + attempts.evicted());
        assertTrue(wrong("10.0.19.135", "user4999@trestle.test"));
        assertTrue(wrong("10.0.19.135", "user4999@trestle.test"));
        assertFalse(admits(attempt("10.0.19.135", "user4999@trestle.test")), "the newest are not forgotten");
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void noMixOfRepetitionsAndOwnLoginsGivesAnAddressMoreGuesses() {
        for (int seed = 0; seed < 20; seed++) {
            Random random = new Random(seed);
            LoginRateLimiter limiter = new LoginRateLimiter(AttemptLimits.DEFAULT, () -> now);
            Set<String> checked = new HashSet<>();
            for (int second = 0; second < 1000; second++) {
                String jid = "user" + random.nextInt(1 + seed * seed);
                String password = "guess" + random.nextInt(1 + second / 20);
                LoginRateLimiter.Attempt guess =
                        limiter.begin(null, null, jid, 0, random.nextBoolean() ? password : null);
                if (guess.acquire().toCompletableFuture().getNow(false)) {
                    guess.finish(LoginRefusal.WRONG_PASSWORD);
                    checked.add(jid + " " + password);
                }
                LoginRateLimiter.Attempt own = limiter.begin(null, null, ALICE, 0, password);
                if (own.acquire().toCompletableFuture().getNow(false)) {
                    own.finish(null);
                }
                assertTrue(checked.size() <= 50 + second / 10, "seed " + seed);
                assertTrue(
                        checked.stream()
                                        .filter(each -> each.startsWith(jid + " "))
                                        .count()
                                <= 10 + second / 60,
                        "seed " + seed);
                pass(Duration.ofSeconds(1));
            }
        }
    }

    @Test
    void limitsAreChecked() {
        assertThrows(IllegalArgumentException.class, () -> new LoginFailureRateLimit(0, Duration.ofSeconds(1)));
        assertThrows(IllegalArgumentException.class, () -> new LoginFailureRateLimit(1, Duration.ZERO));
    }

    private boolean wrong(String address, String jid) {
        LoginRateLimiter.Attempt attempt = attempt(address, jid);
        boolean taken = admits(attempt);
        if (taken) {
            attempt.finish(LoginRefusal.WRONG_PASSWORD);
        }
        return taken;
    }

    private boolean right(String address, String jid) {
        LoginRateLimiter.Attempt attempt = attempt(address, jid);
        boolean taken = admits(attempt);
        if (taken) {
            attempt.finish(null);
        }
        return taken;
    }

    private LoginRateLimiter.Attempt attempt(String address, String jid) {
        try {
            return attempts.begin(InetAddress.getByName(address), null, jid, 0, null);
        } catch (UnknownHostException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    private static boolean admits(LoginRateLimiter.Attempt attempt) {
        boolean admitted = attempt.acquire().toCompletableFuture().getNow(false);
        if (!admitted) {
            attempt.refuse();
        }
        return admitted;
    }

    private void pass(Duration time) {
        now += time.toNanos();
    }

    @Test
    void anEdgeThatReportsManyAddressesIsLimitedAndCannotLockOutOtherClients() throws Exception {
        LoginFailureRateLimit two = new LoginFailureRateLimit(2, Duration.ofMinutes(1));
        LoginFailureRateLimit many = new LoginFailureRateLimit(1000, Duration.ofMinutes(1));
        LoginRateLimiter limiter = new LoginRateLimiter(new AttemptLimits(two, many, many, 1000), () -> 0);
        InetAddress last = InetAddress.getByName("10.0.1.1");
        for (int i = 0; i < 200; i++) {
            LoginRateLimiter.Attempt attempt =
                    limiter.begin(InetAddress.getByName("10.0.0." + i / 2), "stolen", "alice@example.com", 0, null);
            assertTrue(admits(attempt));
            attempt.finish(LoginRefusal.WRONG_PASSWORD);
        }

        assertFalse(limiter.begin(last, "stolen", "bob@example.com", 0, null)
                .acquire()
                .toCompletableFuture()
                .getNow(false));
        assertTrue(limiter.begin(last, "other", "bob@example.com", 0, null)
                .acquire()
                .toCompletableFuture()
                .getNow(false));
        assertTrue(limiter.begin(InetAddress.getByName("10.0.0.1"), null, "bob@example.com", 0, null)
                .acquire()
                .toCompletableFuture()
                .getNow(false));
    }

    @ParameterizedTest
    @CsvSource({", 1000", "WRONG_PASSWORD, 0"})
    void simultaneousLoginsWaitForTheRunningChecks(LoginRefusal result, int admitted) {
        List<LoginRateLimiter.Attempt> running =
                List.of(attempt("192.0.2.7", ALICE), attempt("192.0.2.7", ALICE), attempt("192.0.2.7", ALICE));
        running.forEach(each -> assertTrue(admits(each)));
        List<Boolean> decisions = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            LoginRateLimiter.Attempt next = attempt("192.0.2.7", ALICE);
            next.acquire().thenAccept(acquired -> {
                decisions.add(acquired);
                if (acquired) {
                    next.finish(result);
                }
            });
        }
        assertEquals(List.of(), decisions);
        assertTrue(attempt("192.0.2.7", ALICE).acquire().toCompletableFuture().isCompletedExceptionally());

        running.forEach(each -> each.finish(result));
        assertEquals(1000, decisions.size());
        assertEquals(admitted, Collections.frequency(decisions, true));
    }
}
