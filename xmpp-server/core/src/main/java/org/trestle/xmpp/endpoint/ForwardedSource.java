package org.trestle.xmpp.endpoint;

import org.trestle.cluster.budget.Priority;

/**
 * The source of a stanza that a service forwards for a sender, as a room does with a private message. The stanza keeps the
 * sender's sequence number, so that its recipient can discard it if the sender resends it after a failover. It is
 * otherwise routed like a stanza of the server. Only {@link StanzaRouter#routeOnBehalfOf} accepts this source.
 */
public record ForwardedSource(String sequenceId, int sequenceNumber) implements StanzaSource {
    /** Must be called while the sender's stanza is being handled. Each recipient may get one stanza with this source. */
    public static ForwardedSource of(Endpoint sender) {
        return new ForwardedSource(sender.sequenceId(), sender.sequenceNumber());
    }

    @Override
    public Priority priority() {
        return Priority.RESERVED;
    }

    @Override
    public void pauseReading(Object holder) {}

    @Override
    public void resumeReading(Object holder) {}
}
