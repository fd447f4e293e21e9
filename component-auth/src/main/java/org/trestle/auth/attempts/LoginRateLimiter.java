package org.trestle.auth.attempts;

import java.net.InetAddress;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IpRateLimitKey;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.RateLimit;

/**
 * Rate-limits password guesses on one node. Successful logins are not counted. Nonexistent accounts are treated like real
 * ones, so that the limits do not reveal which accounts exist. Thread-safe.
 *
 * <p>A limit must refuse the correct password too, so the devices of an office must not reach it. A wrong password is
 * therefore no guess if the network has tried it before, if the account has replaced it, or if it is that of a deleted guest.
 * SCRAM hides whether any other password is a repetition, so accounts that keep failing get only a part of their network's
 * guesses.
 */
public final class LoginRateLimiter {

    /**
     * The failure limit for all clients of one edge proxy together, as a multiple of the limit for one address. An edge
     * can report any client address, so the per-address limit alone would not restrict it.
     */
    private static final int ADDRESSES_PER_EDGE = 100;

    /** An account with this many guesses in a row has a misconfigured device or an attacker, rather than a typing error. */
    private static final int PERSISTENT_GUESSES = 3;

    private static final int RESERVE_FROM_PERSISTENT_PERCENT = 80;
    private static final int RESERVE_FROM_RETRY_PERCENT = 60;

    private enum Scope {
        ADDRESS,
        PAIR,
        ACCOUNT,
        REPETITION
    }

    private final KeyedRateLimiter addresses;
    private final KeyedRateLimiter edges;
    private final KeyedRateLimiter pairs;
    private final KeyedRateLimiter accounts;
    private final KeyedRateLimiter repeats;
    private final KeyedRateLimiter checks;
    private final FailureHistory history;
    private final RunningChecks running = new RunningChecks();
    private final LongAdder refusedAddresses = new LongAdder();
    private final LongAdder refusedAccounts = new LongAdder();

    /** Creates a limiter. {@code nanoTime} is a monotonic clock like {@link System#nanoTime}. */
    public LoginRateLimiter(AttemptLimits limits, LongSupplier nanoTime) {
        RateLimit perAddress = limits.perAddress().rateLimit();
        this.addresses = new KeyedRateLimiter(perAddress, limits.remembered(), nanoTime);
        this.edges = new KeyedRateLimiter(perAddress.times(ADDRESSES_PER_EDGE), limits.remembered(), nanoTime);
        this.pairs = new KeyedRateLimiter(limits.perAccountAndAddress().rateLimit(), limits.remembered(), nanoTime);
        this.accounts = new KeyedRateLimiter(limits.perAccount().rateLimit(), limits.remembered(), nanoTime);
        this.repeats = new KeyedRateLimiter(AttemptLimits.REPEATED_FAILED_LOGINS, nanoTime);
        this.checks = new KeyedRateLimiter(AttemptLimits.FAILED_PASSWORD_CHECKS, nanoTime);
        this.history = new FailureHistory(pairs.maxKeys());
    }

    /**
     * Starts a login attempt.
     *
     * @param edge the edge proxy that reported the client's address, or null for a direct connection
     * @param jid a normalised bare JID
     * @param passwordTag changes with the account's password. Guesses at an earlier password count only for their network, so a
     *     reset lets the owner in at once, on every node
     * @param password null if the mechanism does not reveal it
     */
    public Attempt begin(
            @Nullable InetAddress peer, @Nullable String edge, String jid, int passwordTag, @Nullable String password) {
        return new Attempt(IpRateLimitKey.of(peer, edge), edge, jid, passwordTag, password);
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

    /** Counts a login with an invalid token, which is no guess. Returns false if the client has sent too many. */
    public boolean admitsInvalidToken(@Nullable InetAddress peer, @Nullable String edge, String jid) {
        return repeats.tryAcquire("token " + IpRateLimitKey.of(peer, edge) + " " + jid);
    }

    /** One check of a password. Not thread-safe. */
    public final class Attempt {
        private final String address;
        private final @Nullable String edge;
        private final String jid;
        private final String account;
        private final String pair;
        private final boolean isPlaintext;
        private final FailureHistory.Entry earlier;
        private @Nullable Scope reached;

        private Attempt(String address, @Nullable String edge, String jid, int passwordTag, @Nullable String password) {
            this.address = address;
            this.edge = edge;
            this.jid = jid;
            this.account = passwordTag + " " + jid;
            this.pair = address + " " + account;
            this.isPlaintext = password != null;
            this.earlier = history.of(pair, password);
        }

        /**
         * Completes with whether the password may be checked. If so, the attempt counts as a guess for the account and address
         * until {@link #finish}, so parallel attempts cannot exceed that limit. Otherwise the caller must {@link #refuse} the
         * login, unless it has a correct generated password. See {@link RunningChecks#start}.
         */
        public CompletionStage<Boolean> acquire() {
            return running.start(pair, () -> {
                reached = charge();
                return reached == null;
            });
        }

        private @Nullable Scope charge() {
            if (!addresses.admits(address, 1 + reservedForOthers()) || (edge != null && !edges.admits(edge, 1))) {
                return Scope.ADDRESS;
            }
            // While the account is under attack, the attempt needs a full bucket: the pair may have no failure yet.
            boolean underAttack = !accounts.admits(account, 1);
            long needed = underAttack ? pairs.limit().burst() : 1;
            if (!pairs.tryAcquire(pair, needed)) {
                return underAttack ? Scope.ACCOUNT : Scope.PAIR;
            }
            // This comes last, so that a peer at a limit cannot find out which passwords others have tried.
            if (earlier.hasPasswordFailed() && !repeats.tryAcquire(pair)) {
                pairs.refund(pair, needed);
                return Scope.REPETITION;
            }
            pairs.refund(pair, needed - 1);
            return null;
        }

        /** Returns how many of the address's guesses this account must leave to accounts that have failed less often. */
        private long reservedForOthers() {
            int guesses = earlier.guessesInARow();
            int percent = guesses >= PERSISTENT_GUESSES
                    ? RESERVE_FROM_PERSISTENT_PERCENT
                    : guesses > 0 && !isPlaintext ? RESERVE_FROM_RETRY_PERCENT : 0;
            long burst = addresses.limit().burst();
            // An account that fails alone gets all the guesses of its pair.
            return Math.max(
                    0, Math.min(burst * percent / 100, burst - pairs.limit().burst()));
        }

        /**
         * Pays for deriving the key of what may be a generated password, after {@link #acquire} has failed. Returns null if
         * the password must not be checked. The caller refunds the reservation for a correct password.
         */
        public KeyedRateLimiter.@Nullable Reservation reserveCheck() {
            return reached == Scope.REPETITION ? null : checks.reserve(address);
        }

        /** Records that the login is refused because {@link #acquire} has failed. */
        public void refuse() {
            if (reached == Scope.ADDRESS) {
                refusedAddresses.increment();
                AttemptLimits.FAILED_LOGINS_PER_NETWORK.recordRefusal();
                return;
            }
            refusedAccounts.increment();
            if (reached == Scope.PAIR) {
                AttemptLimits.FAILED_LOGINS_PER_PAIR.recordRefusal();
            } else if (reached == Scope.ACCOUNT) {
                AttemptLimits.FAILED_LOGINS_PER_ACCOUNT.recordRefusal();
            }
        }

        /** Reports the result of an acquired attempt. Null is a success, which clears the guesses of the pair. */
        public void finish(@Nullable LoginRefusal refusal) {
            if (refusal == null) {
                pairs.clear(pair);
                earlier.recordSuccess();
            } else if (refusal.isWrongPassword() && recordFailure(refusal)) {
                earlier.recordGuess();
                addresses.tryAcquire(address);
                if (edge != null) {
                    edges.tryAcquire(edge);
                }
                accounts.tryAcquire(account);
            } else {
                pairs.refund(pair, 1);
            }
            running.finish(pair);
        }

        /** Records a wrong password, and returns whether it counts as a guess. */
        private boolean recordFailure(LoginRefusal refusal) {
            boolean outdated = earlier.recordWrongPassword()
                    || refusal == LoginRefusal.REPLACED_PASSWORD
                    || (refusal == LoginRefusal.NO_ACCOUNT && GuestUsernames.isGenerated(jid));
            return !outdated || (isPlaintext && !checks.tryAcquire(address));
        }
    }
}
