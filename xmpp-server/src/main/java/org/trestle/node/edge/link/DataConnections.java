package org.trestle.node.edge.link;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.trestle.edge.protocol.ControlMessage;
import org.trestle.edge.protocol.TunnelTicket;
import org.trestle.net.Dialer;
import org.trestle.net.buffer.BufferGuard;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.node.edge.EdgeRecord;

/** Dials and tracks the data connections to one edge. Thread-safe. */
final class DataConnections {
    /**
     * The maximum number of data connections to one edge. It stays below the roughly 28,000 source ports that a node
     * has for one destination.
     */
    static final int MAX_CLIENTS = 20_000;

    /** Limits how fast an edge can make this node open sockets. */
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
     * Dials a connection for a client. The address is the enrolled one, so an edge cannot choose where a node connects.
     *
     * @param declined runs on any thread if the client will not be served
     */
    void dial(EdgeRecord edge, ControlMessage.Open request, Runnable declined) {
        if (!clients.isAccepting() || dialing.get() >= MAX_DIALING || open.size() + dialing.get() >= MAX_CLIENTS) {
            declined.run();
            return;
        }
        int resetsBefore = resets;
        dialing.incrementAndGet();
        ChannelFuture connecting = ControlConnection.bootstrap(loops)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        // The port that adopts the connection installs its handlers.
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

    /** Dials the data connection for a server to which the edge has connected. The channel is as {@link Dialer} returns it. */
    CompletionStage<Channel> dialOutbound(EdgeRecord edge, TunnelTicket ticket, EventLoop loop) {
        return Dialer.connect(edge.address(), loop, ControlConnection.CONNECT_TIMEOUT)
                .thenApply(channel -> {
                    open.add(channel);
                    channel.closeFuture().addListener(closed -> open.remove(channel));
                    channel.writeAndFlush(ticket.preamble());
                    return channel;
                });
    }

    /** Resets all connections. Resumable sessions then wait for their clients. Must be called by one thread at a time. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // There is only one writer.
    void resetAll() {
        resets++;
        for (Channel channel : open) {
            BufferGuard guard = channel.pipeline().get(BufferGuard.class);
            if (guard == null) {
                channel.close();
            } else {
                guard.abort();
            }
        }
    }
}
