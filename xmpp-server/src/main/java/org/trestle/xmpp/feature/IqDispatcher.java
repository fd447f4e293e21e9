package org.trestle.xmpp.feature;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;

/** Maps IQ requests to their handlers, and rejects unknown requests (RFC 6120 8.4). Read-only after installation. */
final class IqDispatcher {

    private record Key(Iq.Type type, String name, String namespace, IqHandlerScope scope) {}

    private static final Element NOTHING = Element.of("nothing", "").build();

    private final Map<Key, IqHandler> handlers = new HashMap<>();
    private final StanzaRouter router;

    IqDispatcher(StanzaRouter router) {
        this.router = router;
    }

    void add(Iq.Type type, String name, String namespace, IqHandlerScope scope, IqHandler handler) {
        @Nullable IqHandler before = handlers.put(new Key(type, name, namespace, scope), handler);
        if (before != null) {
            throw new IllegalStateException(
                    "two features have registered a handler for iq " + type + " " + name + " in " + namespace);
        }
    }

    void dispatch(Iq iq, IqHandlerScope scope, @Nullable StanzaSource requester) {
        List<Element> children = iq.children();
        if (children.size() != 1) {
            request(iq, NOTHING, requester).refuse(StanzaError.of(Condition.BAD_REQUEST));
            return;
        }
        Element child = children.get(0);
        IqHandler handler = handlers.get(new Key(iq.type(), child.name(), child.namespace(), scope));
        if (handler == null) {
            request(iq, child, requester).refuse(StanzaError.of(Condition.SERVICE_UNAVAILABLE));
        } else if (scope == IqHandlerScope.ACCOUNT && iq.type() == Iq.Type.SET && requester != null) {
            inOrder(handler, iq, child, requester);
        } else {
            handler.handle(request(iq, child, requester));
        }
    }

    /**
     * Runs the handler of a request that changes the sender's account, and pauses reading from the sender until the
     * request is answered. The sender's next stanzas may depend on the change, for example on a new block list entry
     * (RFC 6120 10.1).
     */
    private void inOrder(IqHandler handler, Iq iq, Element child, StanzaSource requester) {
        CompletableFuture<Void> answered = new CompletableFuture<>();
        IqRequest request = request(iq, child, requester);
        handler.handle(new IqRequest(iq, child, reply -> {
            answered.complete(null);
            requester.resumeReading(answered);
            request.reply().accept(reply);
        }));
        if (!answered.isDone()) {
            if (requester instanceof Endpoint endpoint) {
                endpoint.onLoop(() -> endpoint.pending(iq, answered));
            }
            // Pause reading from the requester until the request is answered. Another thread may answer at this very
            // moment. That is safe: its call to resumeReading runs as a later task on this event loop, after this
            // pause.
            requester.pauseReading(answered);
        }
    }

    private IqRequest request(Iq iq, Element element, @Nullable StanzaSource requester) {
        return new IqRequest(iq, element, reply -> {
            if (requester instanceof Endpoint endpoint) {
                endpoint.onLoop(() -> {
                    if (endpoint.deliver(reply, null) == Endpoint.Delivery.CLOSED) {
                        router.route(reply, null);
                    }
                });
            } else {
                router.route(reply, null);
            }
        });
    }
}
