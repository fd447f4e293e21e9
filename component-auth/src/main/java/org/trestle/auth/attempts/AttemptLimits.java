package org.trestle.auth.attempts;

import java.time.Duration;

/**
 * The rate limits for failed logins on one node.
 *
 * @param perAddress for one IPv4 address or one IPv6 /64 network, across all accounts
 * @param perAccountAndAddress for one account from one address
 * @param perAccount for one account from all addresses; beyond it, each address is allowed a single failure for this
 *     account instead of {@code perAccountAndAddress}, so that the owner can still log in at the first attempt from an
 *     address without failures
 * @param remembered the maximum number of tracked addresses, pairs and accounts, each, and at most one per 32 KiB of
 *     heap; the oldest are evicted beyond it
 */
public record AttemptLimits(
        FailureRate perAddress, FailureRate perAccountAndAddress, FailureRate perAccount, int remembered) {

    public static final AttemptLimits DEFAULT = new AttemptLimits(
            new FailureRate(50, Duration.ofSeconds(10)),
            new FailureRate(10, Duration.ofMinutes(1)),
            new FailureRate(100, Duration.ofMinutes(1)),
            50_000);

    public AttemptLimits {
        if (remembered < 2) {
            throw new IllegalArgumentException("the number of tracked addresses must be at least 2, not " + remembered);
        }
    }
}
