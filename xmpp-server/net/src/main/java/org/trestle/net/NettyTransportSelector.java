package org.trestle.net;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.local.LocalIoHandler;
import io.netty.channel.local.LocalServerChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;

/** Selects the netty transport: epoll if it is available, and NIO otherwise. */
public final class NettyTransportSelector {
    private NettyTransportSelector() {}

    /** Creates the event loops for a node's streams, with this thread name prefix. */
    public static EventLoopGroup group(int threads, String name) {
        return new PlacingLoopGroup(
                threads, name, Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    }

    /** Returns the socket channel class, epoll or NIO, that works with the event loops that {@link #group} creates. */
    public static Class<? extends SocketChannel> socketChannel() {
        return Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    /** Returns the server channel class that matches this group. */
    public static Class<? extends ServerChannel> serverChannel(EventLoopGroup group) {
        if (group instanceof IoEventLoopGroup io) {
            if (io.isIoType(EpollIoHandler.class)) {
                return EpollServerSocketChannel.class;
            }
            if (io.isIoType(LocalIoHandler.class)) {
                return LocalServerChannel.class;
            }
        }
        return NioServerSocketChannel.class;
    }
}
