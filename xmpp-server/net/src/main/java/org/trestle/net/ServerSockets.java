package org.trestle.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.ServerSocketChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.unix.UnixChannelOption;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * The listening TCP sockets of a group of event loops, and the connections that they accept. The loops report their channels, so every
 * port and every protocol is covered. Thread-safe.
 */
public final class ServerSockets {
    /** The latest listener at each address. A closed one stays, because a node closes its ports while it drains. */
    private final Map<InetSocketAddress, Channel> listeners = new ConcurrentHashMap<>();

    private volatile Consumer<Channel> onAccepted = connection -> {};

    ServerSockets() {}

    void registering(Channel channel) {
        if (channel instanceof ServerSocketChannel listener) {
            listener.pipeline().addFirst(new ChannelInboundHandlerAdapter() {
                @Override
                public void channelActive(ChannelHandlerContext context) {
                    listeners.put(listener.localAddress(), listener);
                    context.fireChannelActive();
                    context.pipeline().remove(this);
                }
            });
        } else if (channel.parent() instanceof ServerSocketChannel) {
            onAccepted.accept(channel);
        }
    }

    /** Sets the receiver of the connections that are accepted from now on. It is called on an event loop, and must not block. */
    public void onAccepted(Consumer<Channel> receiver) {
        onAccepted = receiver;
    }

    /**
     * Returns the listeners, open or closed, whose address covers this endpoint. If there is one, the endpoint cannot belong to another
     * process of this host.
     */
    public List<Channel> listenersAt(InetSocketAddress endpoint) {
        return listeners.entrySet().stream()
                .filter(each -> covers(each.getKey(), endpoint))
                .map(Map.Entry::getValue)
                .toList();
    }

    private static boolean covers(InetSocketAddress bound, InetSocketAddress endpoint) {
        return bound.equals(endpoint)
                || (bound.getPort() == endpoint.getPort() && bound.getAddress().isAnyLocalAddress());
    }

    /**
     * Sets {@code SO_REUSEPORT} on a listener, which lets a socket with that option bind to its port. Listeners always bind without the
     * option, so a second node is refused in any case.
     */
    public static CompletionStage<Void> allowPortReuse(Channel listener, boolean allowed) {
        ChannelOption<Boolean> option = listener instanceof NioServerSocketChannel
                ? NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT)
                : UnixChannelOption.SO_REUSEPORT;
        // Only the event loop closes the socket, so its descriptor cannot be reused meanwhile.
        return CompletableFuture.runAsync(
                () -> {
                    if (listener.isOpen()) {
                        listener.config().setOption(option, allowed);
                    }
                },
                listener.eventLoop());
    }
}
