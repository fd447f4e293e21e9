package org.trestle.node.web.join;

import java.net.InetAddress;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.trestle.auth.attempts.AttemptLimits;
import org.trestle.auth.attempts.Attempts;
import org.trestle.auth.attempts.Budget;

/**
 * Rate limits join requests per address. The limits make guessing slow but let a whole office join at once.
 * Thread-safe.
 */
final class JoinLimits {
    /** The limit per address for requests with a wrong call ID or passcode. */
    static final Budget WRONG = new Budget(20, Duration.ofSeconds(30));

    /** The limit per address for all requests, including successful ones, each of which creates an account. */
    static final Budget ALL = new Budget(200, Duration.ofSeconds(10));

    private static final int REMEMBERED = 50_000;

    private final Attempts attempts;

    JoinLimits(LongSupplier nanoTime) {
        // There is no global limit, so that requests from other addresses cannot lock a guest out.
        Budget everybody = new Budget(Integer.MAX_VALUE, Duration.ofNanos(1));
        this.attempts = new Attempts(new AttemptLimits(WRONG, ALL, everybody, REMEMBERED), nanoTime);
    }

    /**
     * Starts an attempt from an address. {@code take} counts the attempt and returns whether it is within the limit.
     */
    Attempts.Try begin(InetAddress peer) {
        return attempts.begin(peer);
    }
}
