package org.trestle.cluster.transport;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.io.AcceptBackoff;
import org.trestle.base.io.AcceptBackoffHandler;

/** Binds the cluster port and passes every connection to a {@link SniSelector}. */
final class PortListener {
    /** Keeps the logger name that operators know from earlier releases. */
    private static final Logger ACCEPT_LOG = LoggerFactory.getLogger("org.trestle.cluster.transport.AcceptTrouble");

    private final PeerLinkDependencies context;
    private final InboundConnections accepted;
    private final JoiningNodeAdmission joinAdmission;
    private volatile @Nullable Channel server;

    PortListener(PeerLinkDependencies context, InboundConnections accepted, JoiningNodeAdmission joinAdmission) {
        this.context = context;
        this.accepted = accepted;
        this.joinAdmission = joinAdmission;
    }

    /** Binds the cluster port. Fails with an {@link IOException} that names the address and says what to do. */
    CompletionStage<Void> bind(String host, int port) {
        CompletableFuture<Void> bound = new CompletableFuture<>();
        context.lookup.lookup(host).whenComplete((address, unknown) -> {
            if (unknown != null) {
                bound.completeExceptionally(new IOException("cannot listen on " + host + " port " + port
                        + " (cluster): no address is known for this name; set the cluster's listen address to one of"
                        + " this machine's"));
            } else {
                bind(address, port, bound);
            }
        });
        return bound;
    }

    private void bind(InetAddress address, int port, CompletableFuture<Void> bound) {
        ControlPlaneEventLoops threads = context.threads;
        ChannelFuture binding = new ServerBootstrap()
                .group(threads == null ? context.group : threads.acceptor())
                .channel(context.serverType())
                .option(ChannelOption.SO_REUSEADDR, true)
                .option(ChannelOption.SO_BACKLOG, context.limits.handshakes())
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(
                        ChannelOption.WRITE_BUFFER_WATER_MARK,
                        new WriteBufferWaterMark(OutboundConnection.HIGH_WATER / 4, OutboundConnection.HIGH_WATER))
                .handler(new AcceptBackoffHandler(new AcceptBackoff(ACCEPT_LOG, "cluster connections"), () -> {}))
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        context.enableKeepAlive(channel.config());
                        accept(channel);
                    }
                })
                .bind(new InetSocketAddress(address, port));
        binding.addListener(done -> {
            if (done.isSuccess()) {
                server = binding.channel();
                bound.complete(null);
            } else {
                bound.completeExceptionally(new IOException(
                        "cannot listen on " + address.getHostAddress() + " port " + port + " (cluster): "
                                + done.cause().getMessage()
                                + "; stop the program that uses it (\"ss -ltnp\" shows it), or set another address or"
                                + " port for the cluster",
                        done.cause()));
            }
        });
    }

    private void accept(Channel channel) {
        if (!accepted.register(channel)) {
            context.meters.rejected(TransportMeters.Reason.TOO_MANY);
            channel.close();
            return;
        }
        InboundLink link = new InboundLink(context, accepted);
        channel.pipeline().addLast(new SniSelector(context, accepted, link, joinAdmission), link);
    }

    int port() {
        Channel open = server;
        if (open == null || !(open.localAddress() instanceof InetSocketAddress local)) {
            throw new IllegalStateException("the cluster port is not open");
        }
        return local.getPort();
    }

    CompletionStage<Void> close() {
        CompletableFuture<Void> closed = new CompletableFuture<>();
        Channel open = server;
        if (open == null) {
            closed.complete(null);
        } else {
            open.close().addListener(done -> afterNextRound(open, closed));
        }
        return closed;
    }

    /**
     * Completes {@code closed} after the next iteration of the channel's event loop. Without epoll, a closed port is
     * released only at the loop's next select, so an earlier attempt to bind it again would fail.
     */
    private static void afterNextRound(Channel closing, CompletableFuture<Void> closed) {
        try {
            closing.eventLoop().schedule(() -> closed.complete(null), 1, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException ending) {
            closed.complete(null); // The event loop is shutting down, which closes its ports anyway.
        }
    }
}
