package org.trestle.cluster.transport;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * The event loops of the control plane. No client work runs on them, so heartbeats, leases and elections do not depend on how busy
 * the clients' event loops are.
 */
public final class ControlPlaneEventLoops implements AutoCloseable {
    private final EventLoop control;
    private final EventLoop log;
    private final EventLoop acceptor;

    /** Creates loops of the same I/O type as {@code clients}, because accepted connections move to that group. */
    public ControlPlaneEventLoops(EventLoopGroup clients) {
        control = loop(clients, "cluster-control");
        log = loop(clients, "raft-server");
        acceptor = loop(clients, "cluster-accept");
    }

    private static EventLoop loop(EventLoopGroup template, String name) {
        return new MultiThreadIoEventLoopGroup(
                        1,
                        new DefaultThreadFactory(name, true),
                        PeerLinkDependencies.epoll(template) ? EpollIoHandler.newFactory() : NioIoHandler.newFactory())
                .next();
    }

    /** Runs the control links, the heartbeat timers and the liveness decisions. */
    public EventLoop control() {
        return control;
    }

    /** Runs Raft and the links that carry its entries. It waits for the disk, so no heartbeat passes through it. */
    EventLoop log() {
        return log;
    }

    /** Runs the cluster port and its TLS handshakes, which any host that reaches the port can start. */
    EventLoop acceptor() {
        return acceptor;
    }

    @Override
    public void close() {
        control.parent().shutdownGracefully(0, 1, TimeUnit.SECONDS);
        log.parent().shutdownGracefully(0, 1, TimeUnit.SECONDS);
        acceptor.parent().shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}
