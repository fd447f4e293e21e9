package org.trestle.bridge.call;

import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.call.AdmissionTicket;
import org.trestle.protocol.jid.FullJid;

/**
 * Verifies the admission tickets that nodes issue for joining a call, and remembers used tickets until they expire.
 * Expiry is checked against the time that the nodes report, so it does not depend on the bridge's own clock. Confined
 * to the bridge's event loop.
 */
final class TicketChecker {
    private static final int MAX_USED_TICKETS = 100_000;

    private final String secret;
    private final String instance;
    private final LongSupplier nanoTime;
    private final Map<String, Instant> used = new HashMap<>();
    private Instant serverTime = Instant.EPOCH;
    private long serverTimeNanos;

    TicketChecker(String secret, String instance, LongSupplier nanoTime) {
        this.secret = secret;
        this.instance = instance;
        this.nanoTime = nanoTime;
        this.serverTimeNanos = nanoTime.getAsLong();
    }

    /**
     * Updates the bridge's estimate of the current time on the cluster nodes, using the time in a heartbeat response.
     *
     * <p>A time that is only slightly earlier than the estimate is ignored. Used admission tickets are forgotten after
     * they expire, so moving the clock back could make such a ticket valid again.
     */
    void serverTime(Instant time) {
        boolean jumped = time.isBefore(now().minus(AdmissionTicket.LIFETIME.dividedBy(2)));
        if (time.isAfter(serverTime) || jumped) {
            serverTime = time;
            serverTimeNanos = nanoTime.getAsLong();
        }
        // Forget a used admission ticket only after it has been expired for a full ticket lifetime. The margin allows
        // for clock differences between the nodes.
        Instant forget = time.minus(AdmissionTicket.LIFETIME);
        used.values().removeIf(expiry -> expiry.isBefore(forget));
    }

    private Instant now() {
        return serverTime.plusNanos(nanoTime.getAsLong() - serverTimeNanos);
    }

    /** Returns the ticket if it is signed with this bridge's secret for this sender, and null otherwise. */
    @Nullable
    AdmissionTicket verify(String text, FullJid sender) {
        AdmissionTicket ticket = AdmissionTicket.verify(text, name -> secret);
        return ticket != null
                        && ticket.kind() != AdmissionTicket.Kind.RECEIPT
                        && ticket.account().equals(sender.bare().toString())
                ? ticket
                : null;
    }

    /** Marks a verified ticket as used. Returns why it cannot be used, or null on success. */
    @Nullable
    String use(AdmissionTicket ticket) {
        if (used.containsKey(ticket.nonce())) {
            return "the ticket has already been used";
        }
        if (!ticket.instance().equals(instance) || ticket.expires().isBefore(now())) {
            return "the ticket has expired";
        }
        if (used.size() >= MAX_USED_TICKETS) {
            return "too many tickets were used recently";
        }
        used.put(ticket.nonce(), ticket.expires());
        return null;
    }

    String receipt(AdmissionTicket ticket) {
        return ticket.receipt().sign(secret);
    }
}
