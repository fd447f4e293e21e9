package org.trestle.xmpp.feature;

import java.util.HashMap;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Message;
import org.trestle.xmpp.endpoint.Endpoint;

/**
 * Connects the feature that grants gateways privileges (XEP-0356) with the features whose requests a gateway may make for a
 * user. It is modified only while features are installed, and is thread-safe afterwards.
 */
public final class PrivilegeHooks {
    private final Map<String, IqHandler> handlers = new HashMap<>();
    private Consumer<Endpoint> onConnected = component -> {};
    private BiPredicate<Message, Endpoint> onMessage = (message, sender) -> false;

    PrivilegeHooks() {}

    /**
     * Registers the handler for the requests in this namespace that a gateway makes on behalf of a user. Their sender is the
     * bare JID of a permanent account, and the gateway's privilege has been checked.
     */
    public void onBehalfOfUser(String namespace, IqHandler handler) {
        handlers.put(namespace, handler);
    }

    public @Nullable IqHandler handlerOf(String namespace) {
        return handlers.get(namespace);
    }

    /** Sets the listener for new component connections. It runs on the connection's event loop. */
    public void onComponentConnected(Consumer<Endpoint> listener) {
        onConnected = listener;
    }

    public void connected(Endpoint component) {
        onConnected.accept(component);
    }

    /** Sets the handler for messages to the server itself, which returns false for a message that it does not understand. */
    public void onServerMessage(BiPredicate<Message, Endpoint> handler) {
        onMessage = handler;
    }

    boolean handle(Message message, Endpoint sender) {
        return onMessage.test(message, sender);
    }
}
