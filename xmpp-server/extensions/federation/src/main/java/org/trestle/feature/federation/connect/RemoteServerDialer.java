package org.trestle.feature.federation.connect;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Finds and connects to other servers. No method may block. Thread-safe. */
public interface RemoteServerDialer {
    /** A host and port of a remote domain. */
    record Target(String host, int port, boolean directTls) {}

    /**
     * Returns the targets of {@code _xmpps-server} and {@code _xmpp-server} in the order in which to try them (XEP-0368 3),
     * or the domain itself if it has no SRV records. The list is empty if the domain declares that it has no service. A
     * failed SRV query counts as an empty answer (RFC 6120 3.2.1).
     */
    CompletionStage<List<Target>> targets(String domain);

    /** Returns the addresses of a host, or an empty list if it has none. The stage fails if no resolver answers. */
    CompletionStage<List<InetAddress>> addresses(String host);

    /** Opens a connection on the event loop, without handlers and with reading turned off. */
    CompletionStage<Channel> connect(InetSocketAddress address, boolean throughEdge, EventLoop loop);
}
