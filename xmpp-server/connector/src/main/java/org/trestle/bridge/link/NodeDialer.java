package org.trestle.bridge.link;

import org.trestle.base.address.NodeAddress;

/** Opens connections to nodes. It is the only way in which a {@link FailoverLink} reaches the network. */
public interface NodeDialer {
    /** The port of a node that a link uses. */
    enum Port {
        /** The component port, on which TLS starts with the connection. */
        COMPONENT,
        /** The client port, on which TLS starts with {@link NodeSocket#startTls}. */
        CLIENT
    }

    /**
     * Starts to connect. The listener is called later, on the link's thread.
     *
     * @param domain the XMPP domain for which the node has to present a certificate
     */
    NodeSocket connect(NodeAddress node, Port port, String domain, NodeSocket.Listener listener);
}
