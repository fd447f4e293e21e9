package org.trestle.auth.attempts;

import org.trestle.base.budget.LimitedRate;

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

    public static final AttemptLimits DEFAULT = new AttemptLimits(
            LoginFailureRateLimit.of(LimitedRate.FAILED_LOGINS_PER_NETWORK),
            LoginFailureRateLimit.of(LimitedRate.FAILED_LOGINS_PER_PAIR),
            LoginFailureRateLimit.of(LimitedRate.FAILED_LOGINS_PER_ACCOUNT),
            50_000);

    public AttemptLimits {
        if (remembered < 2) {
            throw new IllegalArgumentException("the number of tracked addresses must be at least 2, not " + remembered);
        }
    }
}
