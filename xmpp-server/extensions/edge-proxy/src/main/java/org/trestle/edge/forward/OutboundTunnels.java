package org.trestle.edge.forward;

import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.SocketChannel;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.trestle.base.error.FailureCauses;
import org.trestle.edge.protocol.ControlMessage;
import org.trestle.edge.protocol.TunnelTicket;
import org.trestle.net.Dialer;
import org.trestle.net.buffer.FairReader;
import org.trestle.net.peer.ConnectionPeer;

/**
 * Opens server-to-server connections on behalf of the cluster's nodes. Once the edge has connected to the remote XMPP
 * server, the node opens a data connection to the edge, and the edge forwards bytes between the two. The node has
 * already checked the remote address against the cluster's settings. Confined to the event loop.
 */
final class OutboundTunnels {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(8);

    /**
     * The maximum number of outbound server-to-server connections that are still connecting, or are waiting for the
     * node to open the matching data connection.
     */
    private static final int MAX_PENDING = 1_000;

    private record Waiting(NodeTunnel node, SocketChannel server, Future<?> expiry) {}

    private final EventLoop loop;
    private final ForwarderSettings settings;
    private final NodeTunnels nodes;
    private final QueuedDataBudget budget;
    private final Map<TunnelTicket, Waiting> tickets = new HashMap<>();
    private int connecting;

    OutboundTunnels(EventLoop loop, ForwarderSettings settings, NodeTunnels nodes, QueuedDataBudget budget) {
        this.loop = loop;
        this.settings = settings;
        this.nodes = nodes;
        this.budget = budget;
    }

    void connect(NodeTunnel node, ControlMessage.Connect request) {
        TunnelTicket ticket = request.ticket();
        if (settings.profile().serverPort() == 0 || nodes.isForeign(node)) {
            node.send(new ControlMessage.Connected(ticket, "the edge does not connect to other servers for this node"));
            return;
        }
        if (connecting + tickets.size() >= MAX_PENDING || node.clients() >= settings.maxConnections()) {
            node.send(new ControlMessage.Connected(ticket, "the edge has too many connections"));
            return;
        }
        // Connect from the edge's outer address if the address families match, so that the remote server sees the same
        // address that it uses to reach this edge.
        boolean fromOuter = settings.outer().getAddress().length
                == request.server().getAddress().getAddress().length;
        connecting++;
        Dialer.connect(request.server(), fromOuter ? settings.outer() : null, loop, CONNECT_TIMEOUT)
                .whenComplete((server, failure) -> {
                    connecting--;
                    if (failure == null) {
                        Future<?> expiry = loop.schedule(
                                () -> {
                                    tickets.remove(ticket);
                                    server.close();
                                },
                                TunnelTicket.LIFETIME.toMillis(),
                                TimeUnit.MILLISECONDS);
                        tickets.put(ticket, new Waiting(node, (SocketChannel) server, expiry));
                    }
                    node.send(new ControlMessage.Connected(
                            ticket, failure == null ? "" : String.valueOf(FailureCauses.describe(failure))));
                });
    }

    /**
     * Starts forwarding between a node's new data connection and the remote server connection that the single-use
     * ticket identifies. Returns false if the ticket is unknown, already used or expired.
     */
    boolean redeem(TunnelTicket ticket, SocketChannel data) {
        Waiting waiting = tickets.remove(ticket);
        if (waiting == null) {
            return false;
        }
        waiting.expiry().cancel(false);
        if (waiting.server().isActive()) {
            waiting.node().track(waiting.server(), data);
            FairReader.install(waiting.server());
            ForwardingHandler.connect(
                    waiting.server(), data, ConnectionPeer.of(waiting.server()), Unpooled.EMPTY_BUFFER, budget);
        } else {
            data.close();
        }
        return true;
    }
}
