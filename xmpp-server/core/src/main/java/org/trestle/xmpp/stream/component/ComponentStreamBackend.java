package org.trestle.xmpp.stream.component;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.XmppStream;

/** The server functions that component streams depend on. Thread-safe. */
public interface ComponentStreamBackend {

    /** Whether the node accepts components. It does not while it has no quorum. */
    boolean accepting();

    /** Returns the listener that records components which are refused before their handshake. */
    default LoginListener logins() {
        return LoginListener.NONE;
    }

    /** Returns the domain that a component means by the canonical {@code to} of its stream header. */
    default String domainOf(String requested) {
        return requested;
    }

    /**
     * Verifies a handshake (XEP-0114 3).
     *
     * @param domain the canonical domain that the component wants to serve
     * @param streamId the ID in the server's stream header
     * @param digest the component's value, which should be the hexadecimal SHA-1 of the stream ID and the secret
     * @param connector null unless the peer has asked for the acknowledgements of {@code ConnectorProtocol}
     * @return a stage that completes on any thread; a failure is answered with {@code internal-server-error}
     */
    CompletionStage<ComponentHandshakeResult> handshake(
            XmppStream stream, String domain, String streamId, String digest, @Nullable ConnectorHandshake connector);
}
