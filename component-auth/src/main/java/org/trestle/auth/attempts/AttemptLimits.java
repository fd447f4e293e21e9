package org.trestle.auth.attempts;

import java.time.Duration;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.RateLimit;

/**
 * The rate limits for failed logins on one node.
 *
 * @param perAddress for one IPv4 address or one IPv6 /64 network, across all accounts
 * @param perAccountAndAddress for one account from one address
 * @param perAccount for one account from all addresses. Exceeding this limit does not lock the account; it lowers
 *     {@code perAccountAndAddress} to a single failure. The owner can thus still log in from an address that has no
 *     failures for this account
 * @param remembered the maximum number of entries in each of the three tables (addresses, accounts, and pairs of both),
 *     further limited to one entry per 64 KiB of heap; a full table forgets the entries with the fewest failures
 */
public record AttemptLimits(
        LoginFailureRateLimit perAddress,
        LoginFailureRateLimit perAccountAndAddress,
        LoginFailureRateLimit perAccount,
        int remembered) {
    public static final LimitedRate FAILED_LOGINS_PER_NETWORK = new LimitedRate(
                    "failed-logins-per-network",
                    RateLimit.oneEvery(Duration.ofSeconds(10), 50),
                    "Password guesses per network. Accounts that keep failing are refused first. All networks behind one edge together may have 100 times as many.",
                    "The login is refused with a temporary error.")
            .setBy("trestle.limits.failed-logins.per-address");
    public static final LimitedRate FAILED_LOGINS_PER_PAIR = new LimitedRate(
                    "failed-logins-per-pair",
                    RateLimit.oneEvery(Duration.ofMinutes(1), 10),
                    "Password guesses for one account from one network",
                    "The login is refused with a temporary error.")
            .setBy("trestle.limits.failed-logins.per-account-and-address");
    public static final LimitedRate FAILED_LOGINS_PER_ACCOUNT = new LimitedRate(
                    "failed-logins-per-account",
                    RateLimit.oneEvery(Duration.ofMinutes(1), 100),
                    "Password guesses per account",
                    "Each network may fail only once for this account.")
            .setBy("trestle.limits.failed-logins.per-account");

    public static final LimitedRate REPEATED_FAILED_LOGINS = new LimitedRate(
                    "repeated-failed-logins",
                    RateLimit.oneEvery(Duration.ofMinutes(1), 10),
                    "Logins for one account from one network that repeat a wrong password. Invalid tokens have the same allowance again.",
                    "Only these logins get a temporary error.")
            .withoutAlarm();
    public static final LimitedRate FAILED_PASSWORD_CHECKS = new LimitedRate(
            "failed-password-checks",
            RateLimit.oneEvery(Duration.ofMillis(50), 2000),
            "Failed checks of plaintext passwords per network that do not count as guesses. These are repeated, replaced and generated passwords.",
            "Such a password is treated like any other.");

    public static final AttemptLimits DEFAULT = new AttemptLimits(
            LoginFailureRateLimit.of(FAILED_LOGINS_PER_NETWORK),
            LoginFailureRateLimit.of(FAILED_LOGINS_PER_PAIR),
            LoginFailureRateLimit.of(FAILED_LOGINS_PER_ACCOUNT),
            50_000);

    public AttemptLimits {
        if (remembered < 2) {
            throw new IllegalArgumentException("the number of tracked addresses must be at least 2, not " + remembered);
        }
    }
}
