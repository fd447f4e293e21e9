package org.trestle.xmpp.endpoint;

import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer.StreamPosition;

/**
 * Adapts an endpoint to {@link SenderStanzaSequencer}, which delays received stanzas where necessary to keep them in
 * order. The endpoint must pass the calls of {@link Endpoint#deferAckUntil} to {@link SenderStanzaSequencer#track}, and
 * must report {@link SenderStanzaSequencer#deferredPosition} while a delayed stanza is being handled.
 *
 * @param handler handles a stanza once it can no longer overtake an earlier one
 * @param limiter limits the delayed stanzas, as {@link Endpoint#pending} does
 */
public record EndpointStanzaSequencerAdapter(
        Endpoint endpoint, Consumer<Stanza> handler, BiConsumer<Stanza, CompletionStage<?>> limiter)
        implements SenderStanzaSequencer.Sender {
    @Override
    public Jid addressOf(Stanza stanza) {
        Jid from = stanza.from();
        // A client may omit its resource, which the server adds later.
        return from == null || endpoint.address() instanceof FullJid ? endpoint.address() : from;
    }

    @Override
    public Priority priority() {
        return endpoint.priority();
    }

    @Override
    public void handle(Stanza stanza) {
        handler.accept(stanza);
    }

    @Override
    public StreamPosition defer(Stanza stanza, CompletionStage<?> handled) {
        endpoint.deferAckUntil(handled);
        limiter.accept(stanza, handled);
        return new StreamPosition(endpoint.sequenceId(), endpoint.sequenceNumber(), endpoint.mayBeResending());
    }
}
