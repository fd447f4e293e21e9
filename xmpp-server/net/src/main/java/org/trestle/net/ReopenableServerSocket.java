package org.trestle.net;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A listening socket that can be closed and opened again at the same address, without affecting established connections.
 * While it is closed the kernel refuses connections, which is the only signal that makes every client and TCP load balancer
 * try the next address. Thread-safe.
 */
public final class ReopenableServerSocket {
    private final ServerBootstrap bootstrap;
    private final Object lock = new Object();
    private volatile InetSocketAddress address;
    private volatile @Nullable Channel socket;

    /**
     * Completes when the most recently requested opening or closing of the socket has finished. The next request is
     * chained to it, so that requests run one after another.
     */
    private CompletionStage<Void> change = CompletableFuture.completedFuture(null);

    private boolean closed;

    /**
     * Creates a listener that is not listening yet. With port 0, a free port is chosen when the socket is first opened,
     * and is reused afterwards.
     */
    public ReopenableServerSocket(ServerBootstrap bootstrap, InetSocketAddress address) {
        this.bootstrap = bootstrap;
        this.address = address;
    }

    public InetSocketAddress address() {
        return address;
    }

    public boolean isListening() {
        return socket != null;
    }

    /** Opens or closes the socket. Opening fails with the {@link java.io.IOException} of the socket. */
    public CompletionStage<Void> listen(boolean on) {
        synchronized (lock) {
            boolean wanted = on && !closed;
            change = change.exceptionally(earlier -> null).thenCompose(previous -> wanted ? bind() : unbind());
            return change;
        }
    }

    /** Closes the socket permanently. */
    public CompletionStage<Void> close() {
        synchronized (lock) {
            closed = true;
            return listen(false);
        }
    }

    private CompletionStage<Void> bind() {
        if (socket != null) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        ChannelFuture bound = bootstrap.bind(address);
        bound.addListener(result -> {
            if (!result.isSuccess()) {
                done.completeExceptionally(result.cause());
                return;
            }
            if (bound.channel().localAddress() instanceof InetSocketAddress local) {
                address = local;
            }
            socket = bound.channel();
            done.complete(null);
        });
        return done;
    }

    private CompletionStage<Void> unbind() {
        Channel open = socket;
        if (open == null) {
            return CompletableFuture.completedFuture(null);
        }
        socket = null;
        CompletableFuture<Void> done = new CompletableFuture<>();
        open.close().addListener(result -> done.complete(null));
        return done;
    }
}
