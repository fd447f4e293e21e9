package org.trestle.xmpp.feature;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.endpoint.StanzaSource;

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
        } else if (scope != IqHandlerScope.SERVER) {
            request(iq, child, requester).handleInOrder(handler, requester);
        } else {
            // A request to the server may wait for a peer, such as a call bridge, so it must not block its sender.
            handler.handle(request(iq, child, requester));
        }
    }

    private IqRequest request(Iq iq, Element element, @Nullable StanzaSource requester) {
        return new IqRequest(iq, element, reply -> {
            if (requester instanceof ConnectedPeer endpoint) {
                endpoint.onLoop(() -> {
                    if (!endpoint.deliver(reply, null)) {
                        router.route(reply, null);
                    }
                });
            } else {
                router.route(reply, null);
            }
        });
    }
}
