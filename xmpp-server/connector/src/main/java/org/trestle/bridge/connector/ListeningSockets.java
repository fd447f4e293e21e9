package org.trestle.bridge.connector;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.trestle.base.error.FailureCauses;
import org.trestle.runtime.config.ConfigurationException;

/** The connector's listening sockets. Closing one leaves its connections open. Not thread-safe; the methods block. */
final class ListeningSockets {
    private static final WriteBufferWaterMark UNREAD_BYTES = new WriteBufferWaterMark(32 << 10, 64 << 10);

    /** @param options the names of the options that set the address, for error messages */
    record Port(InetSocketAddress address, String options, ChannelHandler initializer) {}

    private final EventLoop loop;
    private final Map<Port, Channel> open = new HashMap<>();

    ListeningSockets(EventLoop loop) {
        this.loop = loop;
    }

    /** Listens on exactly these ports. If one is unavailable, it returns to the previous ones and fails. */
    void update(List<Port> ports) throws ConfigurationException {
        List<Port> previous = List.copyOf(open.keySet());
        try {
            apply(ports);
        } catch (ConfigurationException unavailable) {
            apply(previous);
            throw unavailable;
        }
    }

    private void apply(List<Port> ports) throws ConfigurationException {
        closeExcept(ports);
        for (Port port : ports) {
            if (!open.containsKey(port)) {
                open.put(port, bind(port));
            }
        }
    }

    void closeExcept(List<Port> kept) {
        open.forEach((port, channel) -> {
            if (!kept.contains(port)) {
                channel.close().awaitUninterruptibly();
            }
        });
        if (open.keySet().retainAll(kept)) {
            // NIO releases a closed socket's port at the next selection, which precedes a scheduled task.
            loop.schedule(() -> {}, 10, TimeUnit.MILLISECONDS).awaitUninterruptibly();
        }
    }

    private Channel bind(Port port) throws ConfigurationException {
        ChannelFuture bound = new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, UNREAD_BYTES)
                .childHandler(port.initializer())
                .bind(port.address())
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new ConfigurationException("cannot listen on " + NetUtil.toSocketAddressString(port.address()) + ": "
                    + FailureCauses.describe(bound.cause()) + "; stop the program that uses this port, or change "
                    + port.options());
        }
        return bound.channel();
    }

    /** Removes ::1 from several addresses if this host has no IPv6, so that the default works on every host. */
    static List<InetAddress> available(List<InetAddress> addresses) {
        List<InetAddress> others = addresses.stream()
                .filter(each -> !each.equals(NetUtil.LOCALHOST6))
                .toList();
        try {
            return others.isEmpty() || NetworkInterface.getByInetAddress(NetUtil.LOCALHOST6) != null
                    ? addresses
                    : others;
        } catch (SocketException unknown) {
            return others;
        }
    }
}
