package org.trestle.net;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.io.OutboundGate;

/** Opens outbound TCP connections. */
public final class Dialer {
    private Dialer() {}

    /** Connects on the event loop. The channel has no handlers, and reads nothing until the caller turns reading on. */
    public static CompletionStage<Channel> connect(InetSocketAddress address, EventLoop loop, Duration timeout) {
        return connect(address, null, loop, timeout);
    }

    /** Connects from a local address, or from the one that the system chooses if {@code source} is null. */
    public static CompletionStage<Channel> connect(
            InetSocketAddress address, @Nullable InetAddress source, EventLoop loop, Duration timeout) {
        if (OutboundGate.isClosed()) {
            return CompletableFuture.failedFuture(new IOException(OutboundGate.REFUSAL));
        }
        CompletableFuture<Channel> connected = new CompletableFuture<>();
        ChannelFuture connecting = new Bootstrap()
                .group(loop)
                .channel(NettyTransportSelector.socketChannel())
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) timeout.toMillis())
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.SO_KEEPALIVE, true)
                .option(ChannelOption.AUTO_READ, false)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        // Add no handlers here. The caller adds its own once the connection is established.
                    }
                })
                .connect(address, source == null ? null : new InetSocketAddress(source, 0));
        connecting.addListener(result -> {
            if (result.isSuccess()) {
                connected.complete(connecting.channel());
            } else if (result.cause() instanceof ConnectTimeoutException) {
                connected.completeExceptionally(
                        new IOException("no answer within " + timeout.toSeconds() + " seconds"));
            } else {
                // Keep only the operating system's error message. Netty adds the name of the system call before it and
                // the address after it.
                String message = FailureCauses.describe(result.cause())
                        .replaceFirst("^.*failed[^:]*: ", "")
                        .replaceFirst(": \\S*/.*$", "");
                connected.completeExceptionally(new IOException(message));
            }
        });
        return connected;
    }
}
