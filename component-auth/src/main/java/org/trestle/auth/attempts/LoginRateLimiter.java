package org.trestle.auth.attempts;

import java.net.InetAddress;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.RateLimit;

/**
 * Rate-limits failed logins on one node. Successful logins are not counted. Nonexistent accounts are treated like real
 * ones, so that the limits do not reveal which accounts exist. Thread-safe.
 */
public final class LoginRateLimiter {

    /**
     * The failure limit for all clients of one edge proxy together, as a multiple of the limit for one address. An edge
     * can report any client address, so the per-address limit alone would not restrict it.
     */
    private static final int ADDRESSES_PER_EDGE = 100;

    private final KeyedRateLimiter addresses;
    private final KeyedRateLimiter edges;
    private final KeyedRateLimiter pairs;
    private final KeyedRateLimiter accounts;
    private final LongAdder refusedAddresses = new LongAdder();
    private final LongAdder refusedAccounts = new LongAdder();

    /** Creates a limiter. {@code nanoTime} is a monotonic clock like {@link System#nanoTime}. */
    public LoginRateLimiter(AttemptLimits limits, LongSupplier nanoTime) {
        RateLimit perAddress = limits.perAddress().rateLimit();
        this.addresses = new KeyedRateLimiter(perAddress, limits.remembered(), nanoTime);
        this.edges = new KeyedRateLimiter(perAddress.times(ADDRESSES_PER_EDGE), limits.remembered(), nanoTime);
        this.pairs = new KeyedRateLimiter(limits.perAccountAndAddress().rateLimit(), limits.remembered(), nanoTime);
        this.accounts = new KeyedRateLimiter(limits.perAccount().rateLimit(), limits.remembered(), nanoTime);
    }

    /** Creates a limiter with the default limits and the system clock. */
    public static LoginRateLimiter standard() {
        return new LoginRateLimiter(AttemptLimits.DEFAULT, System::nanoTime);
    }

    /** Starts a login attempt from an address. The caller must report its outcome. */
    public Attempt begin(@Nullable InetAddress peer) {
        return begin(peer, null);
    }

    /**
     * Starts a login attempt. {@code edge} names the edge proxy that reported the client's address, or is null for a
     * direct connection.
     */
    public Attempt begin(@Nullable InetAddress peer, @Nullable String edge) {
        return new Attempt(IpRateLimitKey.of(peer, edge), edge);
    }

    /** Returns the number of attempts refused because of too many failures from their address. */
    public long refusedAddresses() {
        return refusedAddresses.sum();
    }

    /** Returns the number of attempts refused because of too many failures for their account. */
    public long refusedAccounts() {
        return refusedAccounts.sum();
    }

    /** Returns the number of counters that were evicted early because the tables were full. */
    public long evicted() {
        return addresses.evicted() + pairs.evicted() + accounts.evicted();
    }

    /** One login attempt. Not thread-safe. */
    public final class Attempt {
        private final String address;
        private final @Nullable String edge;
        private @Nullable String account;
        private @Nullable String pair;

        private Attempt(String address, @Nullable String edge) {
            this.edge = edge;
            this.address = address;
        }

        /**
         * Returns whether this account's password may be checked now. The attempt counts as a failure for the account
         * and address until another outcome is reported, so parallel attempts cannot exceed the limit.
         *
         * @param jid a normalised bare JID
         */
        public boolean tryAcquire(String jid) {
            if (!addresses.admits(address, 1) || (edge != null && !edges.admits(edge, 1))) {
                refusedAddresses.increment();
                AttemptLimits.FAILED_LOGINS_PER_NETWORK.recordRefusal();
                return false;
            }
            // While the account is under attack, the attempt needs a full bucket: the pair may have no failure yet.
            long needed = accounts.admits(jid, 1) ? 1 : pairs.limit().burst();
            String pairKey = address + " " + jid;
            if (!pairs.tryAcquire(pairKey, needed)) {
                refusedAccounts.increment();
                return false;
            }
            pairs.refund(pairKey, needed - 1);
            account = jid;
            pair = pairKey;
            return true;
        }

        /** Reports a correct password, which clears the failures of this account from this address. */
        public void succeeded() {
            if (pair != null) {
                pairs.clear(pair);
            }
        }

        /** Reports a wrong password. */
        public void failed() {
            addresses.tryAcquire(address);
            if (edge != null) {
                edges.tryAcquire(edge);
            }
            if (account != null) {
                accounts.tryAcquire(account);
            }
        }

        /** Reports that the password was not checked after all. */
        public void cancelled() {
            if (pair != null) {
                pairs.refund(pair, 1);
            }
        }
    }
}
