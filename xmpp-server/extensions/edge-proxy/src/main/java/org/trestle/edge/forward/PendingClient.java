package org.trestle.edge.forward;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.edge.forward.ConnectionEventLogger.Outcome;
import org.trestle.edge.protocol.PublicPort;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.buffer.FairReader;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.peer.ProxyProtocol;

/** A client connection from its acceptance until it is forwarded to a node, passed to the relay or refused. */
final class PendingClient extends ChannelInboundHandlerAdapter {
    /**
     * The time limit from accepting a client until it is forwarded. Within this time, the client must send enough bytes
     * for the edge to select a destination.
     */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /**
     * The maximum input buffered for a client that is not forwarded yet. Pausing the socket is not enough to bound it,
     * because netty keeps reading a paused socket that the client has closed.
     */
    private static final int MAX_BUFFERED_BYTES = 64 * 1024;

    /** A fatal TLS alert, unrecognized_name (RFC 6066 3). */
    private static final byte[] UNRECOGNIZED_NAME = {0x15, 0x03, 0x03, 0x00, 0x02, 0x02, 0x70};

    private static final Logger log = LoggerFactory.getLogger(PendingClient.class);

    private final Dependencies edge;
    private final SocketChannel channel;
    private final PublicPort port;
    private final Future<?> timeout;
    private final ByteBuf received = Unpooled.buffer(0);
    private final Set<NodeTunnel> tried = new HashSet<>(2);
    private final AdmissionSlot slot;
    private InetSocketAddress client;
    private final InetSocketAddress server;
    private boolean proxyHeaderDue;
    private boolean routed;

    /** The parts of the edge that all clients share. */
    record Dependencies(
            ForwarderSettings settings,
            ListenerConnectionLimiter admission,
            NodeTunnels nodes,
            EdgeTurnRelayOperations relay,
            QueuedDataBudget budget,
            ConnectionEventLogger journal) {}

    /**
     * Stops counting the connection against the edge's connection limits when it closes. This listener is a separate
     * object because the connection outlives the {@code PendingClient} handler.
     */
    private static final class AdmissionSlot implements ChannelFutureListener {
        ListenerConnectionLimiter.Ticket ticket;

        AdmissionSlot(ListenerConnectionLimiter.Ticket ticket) {
            this.ticket = ticket;
        }

        @Override
        public void operationComplete(ChannelFuture closed) {
            ticket.release();
        }
    }

    private PendingClient(
            Dependencies edge, SocketChannel channel, PublicPort port, ListenerConnectionLimiter.Ticket ticket) {
        this.edge = edge;
        this.channel = channel;
        this.port = port;
        this.slot = new AdmissionSlot(ticket);
        this.client = channel.remoteAddress();
        this.server = channel.localAddress();
        this.proxyHeaderDue = edge.settings().proxies().isProxy(ConnectionPeer.of(channel));
        this.timeout = channel.eventLoop()
                .schedule(() -> refuse(Outcome.TIMED_OUT), TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        channel.closeFuture().addListener(slot);
    }

    /** Admits a new connection, or closes it if a limit is reached. */
    static void accept(Dependencies edge, SocketChannel channel, PublicPort port) {
        if (channel.remoteAddress() == null || channel.localAddress() == null) {
            channel.close();
            return;
        }
        ConnectionPeer peer = ConnectionPeer.of(channel);
        ListenerConnectionLimiter.Ticket ticket = edge.settings().proxies().isProxy(peer)
                ? edge.admission().admitProxy(peer, channel::close)
                : edge.admission().admit(peer, channel::close);
        if (ticket == null) {
            channel.close();
        } else {
            channel.pipeline().addLast(new PendingClient(edge, channel, port, ticket));
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        try {
            if (received.writerIndex() + bytes.readableBytes() > MAX_BUFFERED_BYTES) {
                refuse(Outcome.UNKNOWN_PROTOCOL);
                return;
            }
            received.writeBytes(bytes);
        } finally {
            bytes.release();
        }
        if (!routed && (!proxyHeaderDue || readProxyHeader())) {
            route();
        }
    }

    /**
     * Reads the PROXY protocol header, and applies the connection limits to the client address in it. Returns true if
     * the header is complete and valid and the client is within the limits.
     */
    private boolean readProxyHeader() {
        ProxyProtocol.Result result = edge.settings().proxies().read(received, ConnectionPeer.of(channel));
        if (!(result instanceof ProxyProtocol.Identified identified)) {
            if (result instanceof ProxyProtocol.Rejected) {
                refuse(Outcome.INVALID_PROXY_HEADER);
            }
            return false;
        }
        proxyHeaderDue = false;
        client = identified.peer().client();
        FairReader.shareOf(channel).chargeTo(identified.peer()::unauthenticated);
        slot.ticket.release();
        ListenerConnectionLimiter.Ticket ticket = edge.admission().admit(identified.peer(), channel::close);
        if (ticket == null) {
            channel.close();
            return false;
        }
        slot.ticket = ticket;
        return true;
    }

    private void route() {
        ClientForwardingTarget route = ClientForwardingTarget.of(
                port, received, edge.nodes().policy().names(), edge.settings().profile());
        if (route == null) {
            return;
        }
        routed = true;
        channel.config().setAutoRead(false);
        slot.ticket.progress();
        switch (route.destination()) {
            case NODE -> {
                edge.journal().arrived(port, client.getAddress());
                requestNode();
            }
            case RELAY -> passToRelay();
            case UNPUBLISHED_NAME -> {
                edge.journal().unpublishedName(route.serverName(), client.getAddress());
                channel.writeAndFlush(Unpooled.wrappedBuffer(UNRECOGNIZED_NAME));
                refuse(Outcome.UNPUBLISHED_NAME);
            }
            case UNKNOWN_PROTOCOL -> refuse(Outcome.UNKNOWN_PROTOCOL);
        }
    }

    /**
     * Selects a node that has not yet been tried for this client, and asks it to open a data connection. Refuses the
     * client if no node is left.
     */
    void requestNode() {
        if (!channel.isActive()) {
            return;
        }
        NodeTunnel node = edge.nodes().choose(client, port, tried);
        if (node == null) {
            refuse(Outcome.NO_NODE);
        } else {
            tried.add(node);
            edge.nodes()
                    .request(
                            node,
                            this,
                            port,
                            client,
                            new InetSocketAddress(edge.settings().profile().publicAddress(), server.getPort()));
        }
    }

    /**
     * Starts forwarding this client's bytes through {@code data}, the connection that {@code node} has opened to the
     * edge for this client.
     */
    void forward(NodeTunnel node, SocketChannel data) {
        if (!channel.isActive()) {
            data.close();
            return;
        }
        slot.ticket.established();
        edge.journal().count(Outcome.FORWARDED);
        node.track(channel, data);
        ByteBuf first = received.retain();
        channel.pipeline().remove(this);
        ForwardingHandler.connect(channel, data, ConnectionPeer.direct(client), first, edge.budget());
    }

    private void passToRelay() {
        // The TURN relay has its own connection limits, so stop counting this connection against the forwarder's
        // limits. Do that now rather than when the connection closes. By then it belongs to the relay's event loop,
        // which must not access the forwarder's state.
        channel.closeFuture().removeListener(slot);
        slot.ticket.release();
        timeout.cancel(false);
        channel.config().setAllowHalfClosure(false);
        CompletionStage<Void> adopted = edge.relay().adopt(channel, client, server);
        if (adopted == null) {
            refuse(Outcome.NO_RELAY);
            return;
        }
        edge.journal().count(Outcome.PASSED_TO_RELAY);
        adopted.thenRun(() -> channel.eventLoop().execute(this::replayToRelay));
    }

    private void replayToRelay() {
        if (channel.pipeline().context(this) != null) {
            ByteBuf first = received.retain();
            channel.pipeline().remove(this);
            channel.config().setAutoRead(true);
            channel.pipeline().fireChannelRead(first).fireChannelReadComplete();
        }
    }

    private void refuse(Outcome outcome) {
        if (channel.isOpen()) {
            routed = true;
            edge.journal().count(outcome);
            channel.close();
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent && !routed) {
            context.close();
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        timeout.cancel(false);
        received.release();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (!(cause instanceof IOException)) {
            log.error("closing a client connection: internal error: peer={}", client, cause);
        }
        context.close();
    }
}
