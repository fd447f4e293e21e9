package org.trestle.feature.edge.link;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.trestle.base.io.OutboundGate;
import org.trestle.edge.protocol.ControlMessage;
import org.trestle.edge.protocol.TunnelTicket;
import org.trestle.feature.edge.EdgeRecord;
import org.trestle.net.Dialer;
import org.trestle.net.buffer.ConnectionBufferLimiter;
import org.trestle.net.peer.ConnectionPeer;

/**
 * Opens and tracks the data connections to one edge proxy. Each data connection carries one tunneled client or server
 * connection. Thread-safe.
 */
final class DataConnections {
    /**
     * The maximum number of data connections to one edge. It stays below the roughly 28,000 source ports that a node
     * has for one destination.
     */
    static final int MAX_CLIENTS = 20_000;

    /**
     * The maximum number of connection attempts in progress. It limits how fast an edge proxy can make this node open
     * sockets.
     */
    private static final int MAX_DIALING = 1_000;

    private final EventLoopGroup loops;
    private final TunnelledClients clients;
    private final Set<Channel> open = ConcurrentHashMap.newKeySet();
    private final AtomicInteger dialing = new AtomicInteger();
    private volatile int resets;

    /** @param loops the event loops of the XMPP streams */
    DataConnections(EventLoopGroup loops, TunnelledClients clients) {
        this.loops = loops;
        this.clients = clients;
    }

    int size() {
        return open.size();
    }

    /**
     * Opens a data connection to the edge proxy for a client that is waiting there. It always connects to the address
     * stored at enrollment, so an edge cannot make a node connect elsewhere.
     *
     * @param declined runs on any thread if the client will not be served
     */
    void dial(EdgeRecord edge, ControlMessage.Open request, Runnable declined) {
        if (OutboundGate.isClosed()
                || !clients.isAccepting()
                || dialing.get() >= MAX_DIALING
                || open.size() + dialing.get() >= MAX_CLIENTS) {
            declined.run();
            return;
        }
        int resetsBefore = resets;
        dialing.incrementAndGet();
        ChannelFuture connecting = ControlConnection.bootstrap(loops)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        // No handlers are added here; the service that takes over the connection installs its own.
                    }
                })
                .connect(edge.address());
        connecting.addListener(connected -> {
            dialing.decrementAndGet();
            if (!connected.isSuccess()) {
                declined.run();
                return;
            }
            Channel channel = connecting.channel();
            open.add(channel);
            channel.closeFuture().addListener(closed -> open.remove(channel));
            if (resets != resetsBefore) {
                channel.close();
                return;
            }
            channel.writeAndFlush(request.ticket().preamble());
            clients.adopt(
                    request.port(),
                    channel,
                    ConnectionPeer.throughEdge(edge.name(), request.client(), request.server()));
        });
    }

    /**
     * Opens the data connection for an outbound server-to-server stream. The edge proxy has already connected to the
     * remote XMPP server on behalf of this node. The returned channel has no handlers, and reading is turned off.
     */
    CompletionStage<Channel> dialOutbound(EdgeRecord edge, TunnelTicket ticket, EventLoop loop) {
        return Dialer.connect(edge.address(), loop, ControlConnection.CONNECT_TIMEOUT)
                .thenApply(channel -> {
                    open.add(channel);
                    channel.closeFuture().addListener(closed -> open.remove(channel));
                    channel.writeAndFlush(ticket.preamble());
                    return channel;
                });
    }

    /**
     * Aborts all data connections to this edge proxy. Sessions that support resumption (XEP-0198) then wait for their
     * clients to reconnect. Must be called by one thread at a time.
     */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Only one thread at a time increments "resets".
    void resetAll() {
        resets++;
        for (Channel channel : open) {
            ConnectionBufferLimiter guard = channel.pipeline().get(ConnectionBufferLimiter.class);
            if (guard == null) {
                channel.close();
            } else {
                guard.abort();
            }
        }
    }
}
