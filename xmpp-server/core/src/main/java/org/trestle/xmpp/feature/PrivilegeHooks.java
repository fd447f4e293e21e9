package org.trestle.xmpp.feature;

import java.util.HashMap;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Message;
import org.trestle.xmpp.endpoint.ConnectedPeer;

/**
 * Connects the feature that grants gateways privileges (XEP-0356) with the features whose requests a gateway may make for a
 * user. It is modified only while features are installed, and is thread-safe afterwards.
 */
public final class PrivilegeHooks {
    private final Map<String, IqHandler> handlers = new HashMap<>();
    private Consumer<ConnectedPeer> onConnected = component -> {};
    private BiPredicate<Message, ConnectedPeer> onMessage = (message, sender) -> false;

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
    public void onComponentConnected(Consumer<ConnectedPeer> listener) {
        onConnected = listener;
    }

    public void connected(ConnectedPeer component) {
        onConnected.accept(component);
    }

    /** Sets the handler for messages to the server itself, which returns false for a message that it does not understand. */
    public void onServerMessage(BiPredicate<Message, ConnectedPeer> handler) {
        onMessage = handler;
    }

    boolean handle(Message message, ConnectedPeer sender) {
        return onMessage.test(message, sender);
    }
}
