package org.trestle.xmpp.endpoint;

import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.trestle.xmpp.endpoint.order.DeliveryPaths;
import org.trestle.xmpp.endpoint.order.SenderOrder;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Stanza;

/**
 * Connects an endpoint to its {@link SenderOrder}. While {@link SenderOrder#current} is set, the endpoint must take its
 * sequence number from that stanza, and pass {@link Endpoint#deferAckUntil} on to it.
 *
 * @param handler handles a stanza whose turn has come
 */
public record OrderedSender(Endpoint endpoint, Consumer<Stanza> handler) implements SenderOrder.Sender {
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
