package org.trestle.xmpp.endpoint;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.Endpoint.Delivery;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;

/**
 * Sends stanzas to one endpoint. It checks the memory limits, defers unimportant stanzas while the client is inactive
 * (XEP-0352), and writes all others to the stream. Confined to the event loop of the endpoint.
 */
final class Outbox {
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

    Outbox(Endpoint endpoint, OutboundQueueLimiter admission, CongestionTracker congestion, EndpointContext context) {
        this.endpoint = endpoint;
        this.admission = admission;
        this.congestion = congestion;
        this.context = context;
    }

    /**
     * Delivers a stanza as described at {@link Endpoint#deliver(Stanza, StanzaSource, boolean, Priority,
     * StanzaOrigin)}.
     */
    Delivery deliver(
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
        CsiQueue deferred = queue;
        if (deferred != null) {
            if (!admission.isUnderPressure() && deferred.defer(stanza)) {
                endpoint.stateChanged();
                return Delivery.ACCEPTED;
            }
            flush(deferred);
        }
        return send(stanza, source, copy, origin, refusable);
    }

    private Delivery send(
            Stanza stanza, @Nullable StanzaSource source, boolean copy, StanzaOrigin origin, boolean refusable) {
        if (!endpoint.isOpen()) {
            return Delivery.CLOSED;
        }
        if (!congestion.admits(stanza) || (!refusable && !admission.admitsMandatory(stanza))) {
            if (refusable) {
                return Delivery.REFUSED;
            }
            if (source == null) {
                endpoint.closeForOverrun();
            }
            return Delivery.FULL;
        }
        if (!endpoint.write(stanza, source, copy, origin)) {
            return Delivery.CLOSED;
        }
        if (!endpoint.isClosed()) {
            endpoint.wrote(stanza);
            congestion.afterWrite(source);
        }
        return Delivery.ACCEPTED;
    }

    /**
     * Returns whether to drop a room stanza instead of queuing it for this endpoint. Only stanzas from anonymous
     * authors are ever dropped. The purpose is to keep anonymous users from filling the queue of a registered user.
     */
    boolean omits(Stanza stanza, Jid author) {
        boolean omit = endpoint.priority() != Priority.ANONYMOUS
                && !admission.isShort()
                && !isSmallDeparture(stanza)
                && context.priorities().of(author) == Priority.ANONYMOUS
                && !admission.admitsFromRoom(stanza);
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
    void queue(@Nullable CsiQueue other) {
        CsiQueue before = queue;
        queue = other;
        if (before != null) {
            flush(before);
        }
    }

    boolean hasCsiQueue() {
        return queue != null;
    }

    long deferredBytes() {
        return queue == null ? 0 : queue.footprint();
    }

    private void flush(CsiQueue deferred) {
        List<Stanza> stanzas = deferred.drain();
        if (!stanzas.isEmpty()) {
            endpoint.stateChanged();
            stanzas.forEach(stanza -> send(stanza, null, false, StanzaOrigin.none(), false));
        }
    }
}
