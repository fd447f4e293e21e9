package org.trestle.node.web.join;

import java.time.Duration;
import java.util.function.LongSupplier;
import org.trestle.auth.attempts.AttemptLimits;
import org.trestle.auth.attempts.LoginFailureRateLimit;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.net.peer.ConnectionPeer;

/**
 * Rate limits join requests per address. The limits make guessing slow but let a whole office join at once.
 * Thread-safe.
 */
final class JoinRateLimiter {
    /** The limit per address for requests with a wrong call ID or passcode. */
    static final LoginFailureRateLimit FAILED_PER_ADDRESS = new LoginFailureRateLimit(20, Duration.ofSeconds(30));

    /** The limit per address for all requests, including successful ones, each of which creates an account. */
    static final LoginFailureRateLimit TOTAL_PER_ADDRESS = new LoginFailureRateLimit(200, Duration.ofSeconds(10));

    /**
     * The rate limit for new guest accounts through one edge proxy. It is needed because a compromised edge could evade
     * the per-address limits by reporting false client addresses.
     */
    static final LoginFailureRateLimit GUESTS_PER_EDGE = new LoginFailureRateLimit(2000, Duration.ofMillis(100));

    private static final int MAX_TRACKED_ADDRESSES = 50_000;

    private final LoginRateLimiter attempts;
    private final LoginRateLimiter guestsPerEdge;

    JoinRateLimiter(LongSupplier nanoTime) {
        // There is no global limit, so that requests from other addresses cannot lock a guest out.
        LoginFailureRateLimit unlimited = new LoginFailureRateLimit(Integer.MAX_VALUE, Duration.ofNanos(1));
        this.guestsPerEdge = new LoginRateLimiter(
                new AttemptLimits(unlimited, GUESTS_PER_EDGE, unlimited, MAX_TRACKED_ADDRESSES), nanoTime);
        this.attempts = new LoginRateLimiter(
                new AttemptLimits(FAILED_PER_ADDRESS, TOTAL_PER_ADDRESS, unlimited, MAX_TRACKED_ADDRESSES), nanoTime);
    }

    /**
     * Starts a join attempt from the peer's address. The caller then calls {@code take} on the result, which counts the
     * attempt and returns whether it is within the limit.
     */
    LoginRateLimiter.Attempt begin(ConnectionPeer peer) {
        return attempts.begin(peer.client().getAddress(), peer.edge());
    }

    /**
     * Counts a new guest account against the rate limit of the edge proxy through which the client connected. Returns
     * whether the account is within that limit.
     */
    boolean admitsGuest(ConnectionPeer peer) {
        String edge = peer.edge();
        return edge == null || guestsPerEdge.begin(null).tryAcquire(edge);
    }
}
