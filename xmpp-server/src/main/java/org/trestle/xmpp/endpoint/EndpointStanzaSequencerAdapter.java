package org.trestle.xmpp.endpoint;

import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.trestle.xmpp.endpoint.order.DeliveryPaths;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Stanza;

/**
 * Adapts an endpoint to {@link SenderStanzaSequencer}, which delays received stanzas where necessary to keep them in
 * order.
 *
 * <p>When a delayed stanza is finally handled, {@link SenderStanzaSequencer#current} returns it. The endpoint must then
 * report the sequence number of that stanza, not of the last one received. It must also forward calls of
 * {@link Endpoint#deferAckUntil} to that stanza.
 *
 * @param handler handles a stanza once it can no longer overtake an earlier one
 */
public record EndpointStanzaSequencerAdapter(Endpoint endpoint, Consumer<Stanza> handler)
        implements SenderStanzaSequencer.Sender {
    @Override
    public DeliveryPaths paths() {
        return endpoint.context().router().paths();
    }

    @Override
    public boolean usesLog(Message message) {
        Jid from = message.from();
        return paths().usesLog(message, from == null ? endpoint.address() : from, endpoint.priority());
    }

    @Override
    public boolean isServedLocally(Jid to) {
        Jid own = endpoint.address();
        return to.resource() == null
                && to.domain().equals(own.domain())
                && (to.local() == null || to.local().equals(own.local()));
    }

    @Override
    public void handle(Stanza stanza) {
        handler.accept(stanza);
    }

    @Override
    public int defer(Stanza stanza, CompletionStage<?> handled) {
        endpoint.deferAckUntil(handled);
        endpoint.pending(stanza, handled);
        return endpoint.sequenceNumber();
    }

    @Override
    public long nanos() {
        return endpoint.context().nanos();
    }

    @Override
    public void execute(Runnable task) {
        endpoint.runLater(task);
    }
}
