package org.trestle.protocol.call;

import java.time.Duration;
import java.util.List;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.RateLimit;

/** The rates of the packaged call bridge. Its heartbeat names those that have refused requests, so that a node raises their alarms. */
public final class BridgeRates {
    public static final LimitedRate BRIDGE_STANZAS = new LimitedRate(
            "bridge-stanzas",
            RateLimit.oneEvery(Duration.ofMillis(20), 1000),
            "Stanzas to a call bridge per account. An IQ to another participant counts once more for each KiB.",
            "The stanza is dropped.");
    public static final LimitedRate BRIDGE_INVALID_REQUESTS = new LimitedRate(
            "bridge-invalid-requests",
            RateLimit.oneEvery(Duration.ofSeconds(6), 10),
            "Invalid tickets, names, session descriptions and moderation requests per account at a call bridge",
            "All requests of the account except pings get `policy-violation`.");
    public static final LimitedRate CALL_BROADCASTS = new LimitedRate(
            "call-broadcasts",
            RateLimit.oneEvery(Duration.ofMillis(500), 40),
            "Presence, chat, moderation and invitation requests per account at a call bridge",
            "`policy-violation`.");
    public static final LimitedRate CALL_CHAT_BYTES = new LimitedRate(
            "call-chat-bytes",
            new RateLimit(2 << 20, Duration.ofSeconds(16)),
            "Bytes of chat that a call bridge sends for one space, counting every copy",
            "`policy-violation`.");
    public static final LimitedRate CALL_OUTPUT_IN_BACKLOG = new LimitedRate(
            "call-output-in-backlog",
            new RateLimit(32 << 10, Duration.ofSeconds(1)),
            "Bytes of chat, presence and forwarded IQs per space, while more than 2 MiB of the call bridge's output is unacknowledged",
            "`policy-violation`.");

    public static final List<LimitedRate> ALL =
            List.of(BRIDGE_STANZAS, BRIDGE_INVALID_REQUESTS, CALL_BROADCASTS, CALL_CHAT_BYTES, CALL_OUTPUT_IN_BACKLOG);

    private BridgeRates() {}
}
