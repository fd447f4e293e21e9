package org.trestle.feature.edge.link;

import io.netty.channel.Channel;
import org.trestle.edge.protocol.PublicPort;
import org.trestle.net.peer.ConnectionPeer;

/** Serves the clients that edges forward to this node. Thread-safe. */
public interface TunnelledClients {
    /** Returns whether this node accepts new clients. */
    boolean isAccepting();

    /** Starts serving a client connection that an edge proxy has forwarded. Called on the channel's event loop. */
    void adopt(PublicPort port, Channel channel, ConnectionPeer peer);
}
