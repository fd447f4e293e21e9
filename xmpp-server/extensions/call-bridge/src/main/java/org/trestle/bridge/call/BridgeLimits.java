package org.trestle.bridge.call;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.Principal;
import org.trestle.bridge.link.BridgeClusterLink;
import org.trestle.protocol.call.BridgeRates;
import org.trestle.protocol.jid.Jid;

/**
 * The bridge's rate limits. Input is charged to the sender's account. Output is charged to the space, by its size,
 * because all calls share one queue to the nodes and guest accounts cost nothing.
 */
final class BridgeLimits {
    /** While more than this is unacknowledged, each space may add only {@link BridgeRates#CALL_OUTPUT_IN_BACKLOG}. */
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
    private final Map<LimitedRate, Long> reportedRefusals = new HashMap<>();

    BridgeLimits(BridgeClusterLink link, LongSupplier nanoTime) {
        this.link = link;
        BridgeRates.ALL.forEach(rate -> reportedRefusals.put(rate, rate.refusals()));
        this.stanzas = new KeyedRateLimiter(BridgeRates.BRIDGE_STANZAS, nanoTime);
        this.broadcasts = new KeyedRateLimiter(BridgeRates.CALL_BROADCASTS, nanoTime);
        this.invalid = new KeyedRateLimiter(BridgeRates.BRIDGE_INVALID_REQUESTS, nanoTime);
        this.chatBytes = new KeyedRateLimiter(BridgeRates.CALL_CHAT_BYTES, nanoTime);
        this.bytesInBacklog = new KeyedRateLimiter(BridgeRates.CALL_OUTPUT_IN_BACKLOG, nanoTime);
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
        boolean refused = !invalid.admits(key(sender), 1);
        if (refused) {
            BridgeRates.BRIDGE_INVALID_REQUESTS.recordRefusal();
        }
        return refused;
    }

    /** Returns the IDs of the rates that have refused requests since the last call, separated by spaces, or null. */
    @Nullable
    String pollReachedRates() {
        List<String> reached = new ArrayList<>();
        for (LimitedRate rate : BridgeRates.ALL) {
            Long refusals = rate.refusals();
            if (!refusals.equals(reportedRefusals.put(rate, refusals))) {
                reached.add(rate.id());
            }
        }
        return reached.isEmpty() ? null : String.join(" ", reached);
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
