package org.trestle.base.budget;

import java.time.Duration;
import java.util.Locale;

/** Every rate that a {@link KeyedRateLimiter} limits, with its default. {@code docs/reference/limits.md} is generated from this list. */
public enum LimitedRate {
    REQUEST_UNITS(
            new RateLimit(300_000, Duration.ofSeconds(30)),
            "Units of the [requests](#requests) of a principal. Each class of free identities may use four times as many.",
            "`resource-constraint`, or status 429."),

    WEBSOCKET_CONTROL_FRAMES(
            RateLimit.oneEvery(Duration.ofMillis(10), 1000),
            "WebSocket pings and pongs per connection",
            "The connection is closed."),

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
            RateLimit.oneEvery(Duration.ofMillis(50), 2000), "Anonymous logins per network", "The login is refused."),
    ANONYMOUS_LOGINS(
            RateLimit.oneEvery(Duration.ofMillis(5), 5000),
            "Anonymous logins per node. The clients of one edge may use half.",
            "The login is refused."),
    REGISTRATIONS(
            new RateLimit(5, Duration.ofHours(1)), "In-band registrations per network", "The registration is refused."),
    INVITATIONS(
            new RateLimit(20, Duration.ofDays(1)),
            "Invitations that a user who is no administrator creates from a client",
            "`resource-constraint`."),
    INVALID_INVITATIONS(
            RateLimit.oneEvery(Duration.ofSeconds(30), 20),
            "Invalid invitation and reset links per network, on the landing page and again on client streams",
            "Status 429, or `resource-constraint`."),
    SINGLE_SIGN_ON_REQUESTS(
            RateLimit.oneEvery(Duration.ofSeconds(1), 200),
            "Redirects to the OpenID provider and returns from it, per network",
            "The page asks the person to try again later."),
    DEVICE_PASSWORDS(RateLimit.oneEvery(Duration.ofMinutes(1), 30), "New device passwords per account", "Status 429."),

    // Calls and the join page.
    CALL_QUALITY_REPORTS(
            RateLimit.oneEvery(Duration.ofSeconds(3), 20),
            "Call quality reports per account",
            "The report is refused."),
    JOIN_REQUESTS(
            RateLimit.oneEvery(Duration.ofSeconds(10), 200),
            "Requests per network to each of the join API's endpoints for joining, lookups and failure reports",
            "Status 429."),
    WRONG_CALL_CREDENTIALS(
            RateLimit.oneEvery(Duration.ofSeconds(30), 20),
            "Wrong call IDs, passcodes and link secrets per network, or per signed-in account. All networks behind one edge together may have 100 times as many.",
            "Status 429, or `policy-violation`."),
    WRONG_PASSCODES(
            RateLimit.oneEvery(Duration.ofSeconds(30), 50),
            "Wrong passcodes per call ID, from all guests together. Signed-in users have the same allowance again.",
            "No passcode is checked. The join link and the owner's sign-in still work."),
    GUESTS_PER_EDGE(RateLimit.oneEvery(Duration.ofMillis(100), 2000), "New guest accounts per edge", "Status 429."),
    TICKET_REQUESTS(
            RateLimit.oneEvery(Duration.ofMillis(250), 100),
            "Requests for call tickets per account",
            "`policy-violation`."),
    OWN_SPACE_REQUESTS(
            RateLimit.oneEvery(Duration.ofSeconds(1), 60),
            "Requests per account to list or change its spaces",
            "`policy-violation`."),
    BRIDGE_STANZAS(
            RateLimit.oneEvery(Duration.ofMillis(20), 1000),
            "Stanzas to a call bridge per account. An IQ to another participant counts once more for each KiB.",
            "The stanza is dropped."),
    BRIDGE_INVALID_REQUESTS(
            RateLimit.oneEvery(Duration.ofSeconds(6), 10),
            "Invalid tickets, names, session descriptions and moderation requests per account at a call bridge",
            "All requests of the account except pings get `policy-violation`."),
    CALL_BROADCASTS(
            RateLimit.oneEvery(Duration.ofMillis(500), 40),
            "Presence, chat, moderation and invitation requests per account at a call bridge",
            "`policy-violation`."),
    CALL_CHAT_BYTES(
            new RateLimit(2 << 20, Duration.ofSeconds(16)),
            "Bytes of chat that a call bridge sends for one space, counting every copy",
            "`policy-violation`."),
    CALL_OUTPUT_IN_BACKLOG(
            new RateLimit(32 << 10, Duration.ofSeconds(1)),
            "Bytes of chat, presence and forwarded IQs per space, while more than 2 MiB of the call bridge's output is unacknowledged",
            "`policy-violation`."),

    MEETING_DATA_BYTES(
            new RateLimit(8L << 20, Duration.ofSeconds(16)),
            "Requests of a principal to Jitsi Meet's services, such as polls. Each counts as its size, 1 KiB and the record that it may rewrite. Each class of free identities may use four times as much.",
            "`resource-constraint`."),
    MEETING_FILE_TOKENS(
            RateLimit.oneEvery(Duration.ofMillis(20), 1000),
            "Tokens of a principal for Jitsi Meet's file server. Each class of free identities may get twice as many.",
            "`resource-constraint`."),

    // Rooms, the store and federation.
    LARGE_ROOM_STANZA_BYTES(
            new RateLimit(2L << 20, Duration.ofSeconds(16)),
            "Bytes above 8 KiB in the stanzas that a local principal sends to rooms. Each class of free identities may send four times as much.",
            "The node pauses reading from the session. If the pause would exceed 10 s, the stanza gets `resource-constraint`."),
    STORE_READ_BYTES(
            new RateLimit(16L << 20, Duration.ofSeconds(2)),
            "Data that the requests of a principal load from the store; a read counts as at least 4 KiB. For free identities, the rest of a read counts 16 times, and each class may load four times as much.",
            "The principal's next read waits. A request of a free identity that has waited for 10 s gets `resource-constraint`."),
    ARCHIVED_BYTES(
            new RateLimit(256L << 20, Duration.ofDays(1)),
            "Messages that a local principal adds to archives: a quarter of the archive quota, and at least 16 MiB. Anonymous users and guests may each add four times as much in total. Imports are not counted.",
            "Messages that would be archived are refused with `policy-violation`."),
    REPLACED_ITEM_BYTES(
            new RateLimit(16L << 20, Duration.ofDays(1)),
            "Items of one account that are replaced or deleted, up to the profile quota. Each counts as its address plus 128 bytes, because the nodes record a deletion for 30 days.",
            "Publications are refused with `policy-violation`. Items can still be deleted."),

    // The log.
    LOG_WARNINGS(
            RateLimit.oneEvery(Duration.ofSeconds(1), 50),
            "Warnings and errors of one log statement. A stack trace counts as 10 lines.",
            "The line is suppressed and counted."),
    LOG_INFO_LINES(
            RateLimit.oneEvery(Duration.ofMillis(100), 200),
            "Lines of one log statement at level info",
            "The line is suppressed and counted."),
    LOG_DEBUG_LINES(
            RateLimit.oneEvery(Duration.ofMillis(5), 2000),
            "Lines of one log statement at level debug",
            "The line is suppressed and counted."),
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
