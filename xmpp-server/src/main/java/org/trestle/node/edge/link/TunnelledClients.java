package org.trestle.node.edge.link;

import io.netty.channel.Channel;
import org.trestle.edge.protocol.PublicPort;
import org.trestle.net.peer.ConnectionPeer;

/** Serves the clients that edges forward to this node. Thread-safe. */
public interface TunnelledClients {
    /** Returns whether this node accepts new clients. */
    boolean isAccepting();

    /** Takes over a data connection, on its event loop. */
    void adopt(PublicPort port, Channel channel, ConnectionPeer peer);
}
