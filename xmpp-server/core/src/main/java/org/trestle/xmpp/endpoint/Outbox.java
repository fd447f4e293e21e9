package org.trestle.xmpp.endpoint;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.duplicate.LogPosition;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;

/**
 * Sends stanzas to one endpoint. It checks the memory limits, defers unimportant stanzas while the client is inactive
 * (XEP-0352), and writes all others to the stream. Confined to the event loop of the endpoint.
 */
public final class Outbox {
    /** The result of delivering a stanza to an endpoint. */
    public enum Delivery {
        /** The endpoint has accepted the stanza. */
        ACCEPTED,
        /**
         * The endpoint has no room for the stanza, and the stanza is of a kind that cannot be bounced to its sender.
         */
        FULL,
        /**
         * The stanza was not accepted, because the recipient's queue has no room for this sender now. The recipient's
         * stream stays open, even if the stanza cannot be bounced.
         */
        REFUSED,
        /** The stream has closed, and the stanza was not written. */
        CLOSED
    }

    /**
     * An unavailable presence of at most this size is always queued, even when other room stanzas from anonymous
     * occupants are dropped to save queue space.
     */
    private static final int SMALL_DEPARTURE_BYTES = 4096;

    private final Endpoint endpoint;
    private final OutboundQueueLimiter admission;
    private final CongestionTracker congestion;
    private final EndpointContext context;
    private @Nullable CsiQueue queue;

    /** Null unless stanzas wait for a component. Other threads only ask whether it has ended. */
    private volatile @Nullable OutputBacklog backlog;

    Outbox(Endpoint endpoint, OutboundQueueLimiter admission, CongestionTracker congestion, EndpointContext context) {
        this.endpoint = endpoint;
        this.admission = admission;
        this.congestion = congestion;
        this.context = context;
    }

    Delivery deliver(Stanza stanza, @Nullable StanzaSource source) {
        return deliver(stanza, source, false, source == null ? null : source.priority(), StanzaOrigin.none());
    }

    /**
     * Like {@link ConnectedPeer#deliver}, with additional parameters that the router supplies.
     *
     * @param copy whether other recipients also get this stanza
     * @param sender the sender's priority, or null for the server's own stanzas
     * @param origin identifies the stanza for duplicate detection after a failover
     */
    public Delivery deliver(
            Stanza stanza,
            @Nullable StanzaSource source,
            boolean copy,
            @Nullable Priority sender,
            StanzaOrigin origin) {
        if (!endpoint.isOpen()) {
            return Delivery.CLOSED;
        }
        boolean refusable = sender != null && OutboundQueueLimiter.isRefusable(stanza, sender);
        if (sender != null && refusable && !admission.admits(stanza, sender)) {
            context.meters().queueFull();
            return Delivery.REFUSED;
        }
        endpoint.beforeDelivery(stanza, source);
        CsiQueue deferred = queue;
        if (deferred != null) {
            if (!admission.isUnderPressure() && deferred.defer(stanza)) {
                endpoint.onDeferred(stanza, origin);
                endpoint.stateChanged();
                return Delivery.ACCEPTED;
            }
            flush(deferred);
        }
        return send(stanza, source, copy, origin, refusable);
    }

    /**
     * Delivers a stanza from a chat room. Each node builds these stanzas from the Raft log for its own occupants. A
     * stanza caused by an anonymous occupant is dropped if anonymous senders may not use more of this endpoint's
     * outbound queue. This keeps anonymous users from filling the queue.
     *
     * @param author the real JID of the occupant who caused the stanza, or null if the stanza must not be dropped
     */
    public void deliverFromLog(Stanza stanza, LogPosition position, @Nullable Jid author) {
        if (author == null || !omits(stanza, author)) {
            endpoint.onLogPosition(position);
            deliver(stanza, null, true, null, position);
        }
    }

    /**
     * Delivers a message that was committed to the Raft log for archiving; each node delivers it to its own endpoints.
     * The result is {@link Delivery#REFUSED} if the queue has no room for this sender.
     */
    public Delivery deliverFromLog(
            Message message, LogPosition position, @Nullable StanzaSource source, boolean copy, Priority sender) {
        endpoint.onLogPosition(position);
        return deliver(message, source, copy, sender, position);
    }

    private Delivery send(
            Stanza stanza, @Nullable StanzaSource source, boolean copy, StanzaOrigin origin, boolean refusable) {
        if (!endpoint.isOpen()) {
            return Delivery.CLOSED;
        }
        boolean isFromLog = source == null && origin.logPosition().index() != 0;
        boolean isComponent = endpoint.isComponent();
        boolean needsBacklog = isFromLog && isComponent && (backlog != null || congestion.isSlow());
        boolean hasRoom = needsBacklog || congestion.admits(stanza);
        if (!hasRoom && isComponent && backlogBytes() < maxOverflowBytes(refusable)) {
            needsBacklog = true;
            hasRoom = true;
        }
        if (needsBacklog && backlog == null) {
            backlog = new OutputBacklog();
        }
        OutputBacklog waiting = backlog;
        boolean fits = hasRoom && (refusable || admission.admitsMandatory(stanza));
        if (!fits || (waiting != null && !waiting.add(stanza, copy, origin))) {
            if (refusable) {
                return Delivery.REFUSED;
            }
            if (source == null) {
                endpoint.closeForOverrun();
            }
            return Delivery.FULL;
        }
        if (waiting == null) {
            return write(stanza, source, copy, origin);
        }
        endpoint.stateChanged();
        congestion.afterWrite(source);
        return Delivery.ACCEPTED;
    }

    /**
     * Returns how much may wait for a component beyond its stream's limit. Each queue on its senders' nodes applies that limit, and they
     * should be the ones to refuse, because they resend whatever the component has not confirmed.
     */
    private long maxOverflowBytes(boolean refusable) {
        long limit = context.limits().maxExcessBytes();
        return refusable ? limit * 3 / 2 : limit * 2;
    }

    /** Records that a stanza was deliberately not delivered; see {@link Endpoint#recordSkipped}. */
    public void skip(StanzaOrigin origin) {
        OutputBacklog waiting = backlog;
        if (waiting == null) {
            endpoint.recordSkipped(origin);
        } else {
            waiting.addSkipped(origin);
        }
    }

    /** See {@link ConnectedPeer#awaitBacklog}. Thread-safe. */
    CompletionStage<Void> awaitBacklog() {
        OutputBacklog waiting = backlog;
        return waiting == null ? CompletableFuture.completedFuture(null) : waiting.ended();
    }

    /** Continues with the backlog in a task of its own, because the stream may report its progress in the middle of a write. */
    void onWritable() {
        if (backlog != null) {
            endpoint.runLater(this::writeBacklog);
        }
    }

    private void writeBacklog() {
        OutputBacklog waiting = backlog;
        if (waiting == null) {
            return;
        }
        while (!waiting.isEmpty() && !congestion.isSlow() && endpoint.isOpen()) {
            OutputBacklog.Entry next = waiting.remove();
            Stanza stanza = next.stanza();
            if (stanza == null) {
                endpoint.recordSkipped(next.origin());
            } else {
                write(stanza, null, next.copy(), next.origin());
            }
        }
        if (waiting.isEmpty()) {
            discardBacklog();
        }
        endpoint.stateChanged();
    }

    /** The senders' nodes resend the direct stanzas to the next connection, and a connector gets the room stanzas there too. */
    void discardBacklog() {
        OutputBacklog waiting = backlog;
        if (waiting != null) {
            backlog = null;
            waiting.end();
        }
    }

    int backlogStanzas() {
        OutputBacklog waiting = backlog;
        return waiting == null ? 0 : waiting.stanzas();
    }

    long backlogBytes() {
        OutputBacklog waiting = backlog;
        return waiting == null ? 0 : waiting.bytes();
    }

    private Delivery write(Stanza stanza, @Nullable StanzaSource source, boolean copy, StanzaOrigin origin) {
        if (!endpoint.write(stanza, source, copy, origin)) {
            return Delivery.CLOSED;
        }
        if (!endpoint.isClosed()) {
            endpoint.wrote(stanza);
            context.tap().toPeer(endpoint.address(), stanza);
            congestion.afterWrite(source);
        }
        return Delivery.ACCEPTED;
    }

    private boolean omits(Stanza stanza, Jid author) {
        boolean isBacklogLong = backlogBytes() > OutputBacklog.MAX_BYTES / 2;
        boolean omit = endpoint.priority() != Priority.ANONYMOUS
                && (isBacklogLong || (backlog == null && !admission.isShort()))
                && !isSmallDeparture(stanza)
                && context.priorities().of(author) == Priority.ANONYMOUS
                && (isBacklogLong || !admission.admitsFromRoom(stanza));
        if (omit) {
            context.meters().omitted();
        }
        return omit;
    }

    private static boolean isSmallDeparture(Stanza stanza) {
        return stanza instanceof Presence presence
                && presence.type() == Presence.Type.UNAVAILABLE
                && stanza.footprint() <= SMALL_DEPARTURE_BYTES;
    }

    /**
     * Replaces the queue that defers stanzas while the client is inactive (XEP-0352), and sends all stanzas from the
     * previous queue.
     */
    public void setCsiQueue(@Nullable CsiQueue other) {
        CsiQueue before = queue;
        queue = other;
        if (before != null) {
            flush(before);
        }
    }

    public boolean hasCsiQueue() {
        return queue != null;
    }

    /** Returns the stanzas that wait because the client is inactive. */
    public List<Stanza> deferred() {
        return queue == null ? List.of() : queue.stanzas();
    }

    long deferredBytes() {
        return (queue == null ? 0 : queue.footprint()) + backlogBytes();
    }

    private void flush(CsiQueue deferred) {
        List<Stanza> stanzas = deferred.drain();
        if (!stanzas.isEmpty()) {
            endpoint.stateChanged();
            stanzas.forEach(stanza -> send(stanza, null, false, StanzaOrigin.none(), false));
        }
        endpoint.onDeferredSent();
    }
}
