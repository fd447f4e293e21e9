package org.trestle.auth.attempts;

import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Rate-limits failed logins on one node. Successful logins are not counted. Nonexistent accounts are treated like real
 * ones, so that the limits do not reveal which accounts exist. Thread-safe.
 */
public final class LoginRateLimiter {
    private static final int FAILURES_WHILE_UNDER_ATTACK = 1;

    /**
     * The failure limit for all clients of one edge proxy together, as a multiple of the limit for one address. An edge
     * can report any client address, so the per-address limit alone would not restrict it.
     */
    private static final int ADDRESSES_PER_EDGE = 100;

    private final AttemptLimits limits;
    private final LongSupplier nanoTime;
    private final LoginFailureCounter addresses;
    private final LoginFailureCounter edges;
    private final LoginFailureRateLimit perEdge;
    private final LoginFailureCounter pairs;
    private final LoginFailureCounter accounts;
    private final LongAdder refusedAddresses = new LongAdder();
    private final LongAdder refusedAccounts = new LongAdder();

    /** Creates a limiter. {@code nanoTime} is a monotonic clock like {@link System#nanoTime}. */
    public LoginRateLimiter(AttemptLimits limits, LongSupplier nanoTime) {
        this.limits = limits;
        this.nanoTime = nanoTime;
        this.addresses = new LoginFailureCounter(limits.perAddress(), limits.remembered());
        this.perEdge = new LoginFailureRateLimit(
                (int) Math.min(Integer.MAX_VALUE, (long) limits.perAddress().failures() * ADDRESSES_PER_EDGE),
                Duration.ofNanos(Math.max(1, limits.perAddress().recovery().toNanos() / ADDRESSES_PER_EDGE)));
        this.edges = new LoginFailureCounter(perEdge, limits.remembered());
        this.pairs = new LoginFailureCounter(limits.perAccountAndAddress(), limits.remembered());
        this.accounts = new LoginFailureCounter(limits.perAccount(), limits.remembered());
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
            long now = nanoTime.getAsLong();
            if (!addresses.below(address, limits.perAddress().failures(), now)
                    || (edge != null && !edges.below(edge, perEdge.failures(), now))) {
                refusedAddresses.increment();
                return false;
            }
            boolean underAttack = !accounts.below(jid, limits.perAccount().failures(), now);
            int allowedFailures = underAttack
                    ? FAILURES_WHILE_UNDER_ATTACK
                    : limits.perAccountAndAddress().failures();
            String pairKey = address + " " + jid;
            if (!pairs.add(pairKey, allowedFailures, now)) {
                refusedAccounts.increment();
                return false;
            }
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
            long now = nanoTime.getAsLong();
            addresses.add(address, limits.perAddress().failures(), now);
            if (edge != null) {
                edges.add(edge, perEdge.failures(), now);
            }
            if (account != null) {
                accounts.add(account, limits.perAccount().failures(), now);
            }
        }

        /** Reports that the password was not checked after all. */
        public void cancelled() {
            if (pair != null) {
                pairs.remove(pair, nanoTime.getAsLong());
            }
        }
    }
}
