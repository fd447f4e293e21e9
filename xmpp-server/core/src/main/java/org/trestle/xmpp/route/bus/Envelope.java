package org.trestle.xmpp.route.bus;

import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.connector.SequenceId;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.RoutingCharge;
import org.trestle.xmpp.endpoint.SessionMemoryBudgets;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.duplicate.LogPosition;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.session.ClientSession;

/**
 * A stanza with its routing metadata, while this node routes it.
 *
 * @param source the sender to pause if the recipient is slow; null for the server's own stanzas
 * @param hops how often it was received from another node or rerouted
 * @param session the sender's session ID, or empty if it has none
 * @param sequenceNumber the sender's sequence number, or 0 if duplicates are not filtered
 * @param receipt confirms the stanza to the component's queue that keeps it; null if no queue does
 * @param ticket that of an earlier queue, which the next one shares; it does not outlast a change of the route
 * @param isAccepted see {@link #mayBeAcknowledged}
 */
public record Envelope(
        Stanza stanza,
        @Nullable StanzaSource source,
        int hops,
        String session,
        int sequenceNumber,
        boolean mayBeResent,
        @Nullable DeliveryReceipt receipt,
        QueueTicket ticket,
        boolean isAccepted)
        implements StanzaOrigin {
    /** A stanza with more hops than this is not forwarded again. */
    public static final int MAX_HOPS = 3;

    /** The room beyond a queue's limit for the stanzas that {@linkplain #mustArrive must arrive}. */
    public static final long QUEUE_RESERVE_BYTES = 1 << 20;

    public Envelope(
            Stanza stanza,
            @Nullable StanzaSource source,
            int hops,
            String session,
            int sequenceNumber,
            boolean mayBeResent,
            @Nullable DeliveryReceipt receipt) {
        this(stanza, source, hops, session, sequenceNumber, mayBeResent, receipt, QueueTicket.NONE, false);
    }

    public Envelope(Stanza stanza, @Nullable StanzaSource source, int hops, String session, int sequenceNumber) {
        this(stanza, source, hops, session, sequenceNumber, false, null);
    }

    public Envelope(Stanza stanza, @Nullable StanzaSource source, int hops) {
        this(stanza, source, hops, PresenceSenderIdentity.session(source), 0);
    }

    /** Wraps a stanza that has just been received from its sender. */
    public static Envelope of(Stanza stanza, @Nullable StanzaSource source) {
        if (stanza instanceof Presence || !(source instanceof Endpoint endpoint) || endpoint.sequenceNumber() == 0) {
            return new Envelope(stanza, source, 0);
        }
        return numbered(stanza, endpoint);
    }

    /** Wraps a stanza with the sequence number of the one that an endpoint is handling. */
    public static Envelope numbered(Stanza stanza, Endpoint sender) {
        return new Envelope(
                stanza, sender, 0, sender.sequenceId(), sender.sequenceNumber(), sender.mayBeResending(), null);
    }

    /**
     * Returns the priority with which the stanza is queued, which is that of its sender. A stanza without a source gets
     * the highest priority, {@link Priority#RESERVED}. Such a stanza either comes from the server itself, or was
     * already accepted earlier and is being rerouted.
     */
    public Priority priority() {
        return source == null ? Priority.RESERVED : source.priority();
    }

    @Override
    public String sequenceId() {
        return sequenceNumber == 0 ? "" : session;
    }

    /** Returns the {@linkplain Endpoint#sessionId session} of the peer that has sent the stanza, as far as this node can tell. */
    public String senderSession() {
        return source instanceof Endpoint sender
                ? sender.sessionId()
                : sequence().sender();
    }

    /** Returns {@link #session} with its markers decoded. */
    public SequenceId sequence() {
        return new SequenceId(session);
    }

    @Override
    public LogPosition logPosition() {
        return LogPosition.NONE;
    }

    @Override
    public void written() {
        if (receipt != null) {
            receipt.confirm();
        }
    }

    /** Returns whether a queue on the sender's node resends the stanza to another connection unless it is confirmed. */
    public boolean isTracked() {
        return receipt != null;
    }

    /** Returns whether this is a message that an ended session or a lost node had, and that may therefore have arrived. */
    public boolean isRedelivery() {
        return hops > 0 && stanza instanceof Message && stanza.child("delay", "urn:xmpp:delay") != null;
    }

    /** Returns whether the cluster has taken responsibility for the stanza, so that the end of its sender's lease must not discard it. */
    public boolean mayBeAcknowledged() {
        return isAccepted || ticket.mayBeAcknowledged();
    }

    /** Returns an envelope that {@linkplain #mayBeAcknowledged may be acknowledged} if the condition holds. */
    public Envelope acceptedIf(boolean condition) {
        return condition
                ? new Envelope(stanza, source, hops, session, sequenceNumber, mayBeResent, receipt, ticket, true)
                : this;
    }

    public Envelope withReceipt(DeliveryReceipt confirmation) {
        return new Envelope(
                stanza,
                source,
                hops,
                session,
                sequenceNumber,
                mayBeResent,
                confirmation,
                QueueTicket.NONE,
                mayBeAcknowledged());
    }

    public Envelope withTicket(QueueTicket other) {
        return new Envelope(
                stanza, source, hops, session, sequenceNumber, mayBeResent, receipt, other, mayBeAcknowledged());
    }

    /** Returns the {@code to} address, which every routed stanza has. */
    public Jid recipient() {
        return recipient(stanza);
    }

    public static Jid recipient(Stanza stanza) {
        Jid to = stanza.to();
        if (to == null) {
            throw new IllegalArgumentException("a routed stanza must have a recipient");
        }
        return to;
    }

    /** Returns this stanza with its hop count incremented. */
    public Envelope nextHop() {
        return new Envelope(
                stanza,
                source,
                hops + 1,
                session,
                sequenceNumber,
                mayBeResent,
                null,
                QueueTicket.NONE,
                mayBeAcknowledged());
    }

    /** Returns an envelope for {@code other} with the same routing metadata as this one. */
    public Envelope with(Stanza other) {
        return new Envelope(
                other, source, hops, session, sequenceNumber, mayBeResent, null, QueueTicket.NONE, mayBeAcknowledged());
    }

    /**
     * Returns the stanza with {@code from} set to the full JID of the sending session, if there is one. Some stanzas,
     * such as subscription requests, are routed with the bare JID as their sender, but an error reply must reach the
     * session that sent them. A stanza that a service has forwarded under another address is unchanged. Its error must
     * return through that service, because it would otherwise show the recipient's real address to the session.
     */
    public Stanza asSent() {
        return source instanceof ClientSession session
                        && session.address().bareJid().equals(stanza.from())
                ? stanza.withFrom(session.address())
                : stanza;
    }

    /** Charges this stanza to a budget, for one recipient's queue of this size and limit. Returns null if it does not fit. */
    public @Nullable RoutingCharge tryCharge(SessionMemoryBudgets memory, long queuedBytes, long maxQueuedBytes) {
        boolean mustArrive = mustArrive();
        RoutingCharge charge = memory.admitsBacklog(queuedBytes + stanza.footprint(), mustArrive)
                ? memory.tryAcquireQueued(
                        stanza,
                        source,
                        priority(),
                        queuedBytes,
                        maxQueuedBytes + (mustArrive ? QUEUE_RESERVE_BYTES : 0))
                : null;
        return charge == null && ticket.isOwed() ? memory.tryAcquireOwed(stanza) : charge;
    }

    /** Returns whether nobody would learn of the stanza's refusal. An anonymous sender gets no such protection. */
    public boolean mustArrive() {
        return priority() != Priority.ANONYMOUS
                && (stanza.isError()
                        || (stanza instanceof Iq iq && !iq.isRequest())
                        || (stanza instanceof Presence presence && presence.type() == Presence.Type.UNAVAILABLE));
    }
}
