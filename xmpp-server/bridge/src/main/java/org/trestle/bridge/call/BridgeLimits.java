package org.trestle.bridge.call;

import java.time.Duration;
import java.util.function.LongSupplier;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.RateLimit;
import org.trestle.bridge.link.BridgeClusterLink;
import org.trestle.protocol.jid.Jid;

/**
 * The bridge's rate limits. Input is charged to the sender's account. Output is charged to the space, by its size,
 * because all calls share one queue to the nodes and guest accounts cost nothing.
 */
public final class BridgeLimits {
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

    /** While more than this is unacknowledged, each space may add only {@link #CALL_OUTPUT_IN_BACKLOG}. */
    static final int BACKLOG_BYTES = 2 << 20;

    /** The rest of the queue is kept for heartbeats, pings, arrivals and departures. */
    private static final int MAX_OPTIONAL_BYTES = 6 << 20;

    /** An estimate of a stanza's addresses and tags. */
    static final int ENVELOPE_BYTES = 250;

    private final BridgeClusterLink link;
    private final KeyedRateLimiter stanzas;
    private final KeyedRateLimiter broadcasts;
    private final KeyedRateLimiter invalid;
    private final KeyedRateLimiter chatBytes;
    private final KeyedRateLimiter bytesInBacklog;

    BridgeLimits(BridgeClusterLink link, LongSupplier nanoTime) {
        this.link = link;
        this.stanzas = new KeyedRateLimiter(BRIDGE_STANZAS, nanoTime);
        this.broadcasts = new KeyedRateLimiter(CALL_BROADCASTS, nanoTime);
        this.invalid = new KeyedRateLimiter(BRIDGE_INVALID_REQUESTS, nanoTime);
        this.chatBytes = new KeyedRateLimiter(CALL_CHAT_BYTES, nanoTime);
        this.bytesInBacklog = new KeyedRateLimiter(CALL_OUTPUT_IN_BACKLOG, nanoTime);
    }

    boolean admitsStanza(Jid sender, int weight) {
        return stanzas.tryAcquire(key(sender), weight);
    }

    boolean admitsBroadcast(Jid sender) {
        return broadcasts.tryAcquire(key(sender));
    }

    void countInvalid(Jid sender) {
        invalid.tryAcquire(key(sender));
    }

    boolean hasSentTooManyInvalid(Jid sender) {
        return !invalid.admits(key(sender), 1);
    }

    /** Charges a call for a chat message to all its participants. */
    boolean admitsChat(HostedCall call, int contentBytes) {
        int copies = call.participants().size();
        return admitsOutput(call, copies, contentBytes)
                && chatBytes.tryAcquire(Principal.space(call.space()), (long) copies * (contentBytes + ENVELOPE_BYTES));
    }

    /** Returns whether a participant's request may add stanzas to the queue. In a backlog, the busiest calls are refused. */
    boolean admitsOutput(HostedCall call, int copies, int contentBytes) {
        long backlog = link.backlogBytes();
        long bytes = (long) copies * (contentBytes + ENVELOPE_BYTES);
        return backlog <= BACKLOG_BYTES
                || (backlog + bytes <= MAX_OPTIONAL_BYTES
                        && bytesInBacklog.tryAcquire(Principal.space(call.space()), bytes));
    }

    /** Returns whether the queue has room for an error reply, which anybody can provoke. */
    boolean admitsRefusal() {
        return link.backlogBytes() < MAX_OPTIONAL_BYTES;
    }

    private static String key(Jid sender) {
        return sender.bare().toString();
    }
}
