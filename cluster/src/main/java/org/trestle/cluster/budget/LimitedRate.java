package org.trestle.cluster.budget;

import java.time.Duration;
import java.util.Locale;

/** Every rate that a {@link KeyedRateLimiter} limits, with its default. {@code docs/reference/limits.md} is generated from this list. */
public enum LimitedRate {
    // Logins and registrations.
    FAILED_LOGINS_PER_NETWORK(
            RateLimit.oneEvery(Duration.ofSeconds(10), 50),
            "Failed logins per network. All networks behind one edge together may have 100 times as many.",
            "The login is refused with a temporary error."),
    FAILED_LOGINS_PER_PAIR(
            RateLimit.oneEvery(Duration.ofMinutes(1), 10),
            "Failed logins for one account from one network",
            "The login is refused with a temporary error."),
    FAILED_LOGINS_PER_ACCOUNT(
            RateLimit.oneEvery(Duration.ofMinutes(1), 100),
            "Failed logins per account",
            "Each network may fail only once for this account."),
    ANONYMOUS_LOGINS_PER_NETWORK(
            RateLimit.oneEvery(Duration.ofMillis(100), 500), "Anonymous logins per network", "The login is refused."),
    ANONYMOUS_LOGINS(
            RateLimit.oneEvery(Duration.ofMillis(5), 5000),
            "Anonymous logins per node. The clients of one edge may use half.",
            "The login is refused."),
    REGISTRATIONS(
            new RateLimit(5, Duration.ofHours(1)), "In-band registrations per network", "The registration is refused."),

    // Calls and the join page.

    // The store and federation.

    // The log.
    PEER_LOG_LINES(
            new RateLimit(1, Duration.ofMinutes(1)),
            "Log lines of one kind about one network. Each listener writes 20 times as many about all networks.",
            "The line is omitted."),
    ;

    @SuppressWarnings("ImmutableEnumChecker") // RateLimit is a record of immutable values.
    private final RateLimit limit;

    private final String description;
    private final String refusal;

    LimitedRate(RateLimit limit, String description, String refusal) {
        this.limit = limit;
        this.description = description;
        this.refusal = refusal;
    }

    public String id() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the default limit. */
    public RateLimit limit() {
        return limit;
    }

    /** Returns what is counted, and for whom. */
    public String description() {
        return description;
    }

    /** Returns what happens at the limit. */
    public String refusal() {
        return refusal;
    }
}
