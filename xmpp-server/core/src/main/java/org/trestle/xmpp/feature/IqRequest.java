package org.trestle.xmpp.feature;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.StanzaSource;

/**
 * An IQ request that its handler must answer exactly once.
 *
 * @param iq a get or a set, with both addresses
 * @param element its only child
 * @param reply delivers the response to the requester
 */
public record IqRequest(Iq iq, Element element, Consumer<Stanza> reply) {

    public void answer(Element... content) {
        reply.accept(iq.result(content));
    }

    public void refuse(StanzaError error) {
        Stanza refusal = error.error(iq);
        if (refusal != null) {
            reply.accept(refusal);
        }
    }

    /**
     * Runs the handler of a request. If the request is a change, the requester's later stanzas wait for the answer,
     * because they may depend on the change, for example on a new block list entry (RFC 6120 10.1).
     */
    public void handleInOrder(IqHandler handler, @Nullable StanzaSource requester) {
        if (iq.type() != Iq.Type.SET
                || !(requester instanceof ConnectedPeer endpoint)
                || !endpoint.loop().inEventLoop()) {
            handler.handle(this);
            return;
        }
        CompletableFuture<Void> answered = new CompletableFuture<>();
        handler.handle(new IqRequest(iq, element, response -> {
            // A requester that will resend the request gets its answer from the node on which it resumes.
            if (!endpoint.willResend()) {
                reply.accept(response);
            }
            answered.complete(null);
        }));
        if (!answered.isDone()) {
            endpoint.pending(iq, answered);
            endpoint.deferAckUntil(answered);
        }
    }
}
