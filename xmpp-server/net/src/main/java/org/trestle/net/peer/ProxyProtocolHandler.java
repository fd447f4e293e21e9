package org.trestle.net.peer;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies {@link ProxyProtocol} to the first bytes of a connection, and then removes itself. It is for ports that serve a single
 * protocol; a shared port reads the header as a part of its protocol detection.
 */
public final class ProxyProtocolHandler extends ByteToMessageDecoder {
    private final ProxyProtocol rules;
    private final ConnectionPeer socket;
    private final Duration timeout;
    private final Consumer<ConnectionPeer> onIdentified;
    private @Nullable Future<?> deadline;

    /**
     * @param timeout how long a configured proxy may take to send its header
     * @param onIdentified called before the bytes that follow the header are passed on
     */
    public ProxyProtocolHandler(
            ProxyProtocol rules, ConnectionPeer socket, Duration timeout, Consumer<ConnectionPeer> onIdentified) {
        this.rules = rules;
        this.socket = socket;
        this.timeout = timeout;
        this.onIdentified = onIdentified;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        if (rules.isProxy(socket)) {
            deadline = context.executor().schedule(() -> onTimeout(context), timeout.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void onTimeout(ChannelHandlerContext context) {
        rules.timedOut(socket);
        context.close();
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        if (!context.channel().isActive()) {
            in.skipBytes(in.readableBytes());
            return;
        }
        ProxyProtocol.Result result = rules.read(in, socket);
        if (result instanceof ProxyProtocol.Identified identified) {
            onIdentified.accept(identified.peer());
            context.pipeline().remove(this);
        } else if (result instanceof ProxyProtocol.Rejected) {
            in.skipBytes(in.readableBytes());
            context.close();
        }
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext context) {
        if (deadline != null) {
            deadline.cancel(false);
        }
    }

    /**
     * Closes the connection silently after an I/O error, and passes other errors on. I/O errors are common here,
     * because TCP health checks often end with a reset, and a proxy's connection has no other handler for them yet.
     */
    @Override
    @SuppressWarnings("deprecation") // Netty still reports inbound errors through this deprecated method.
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof IOException) {
            context.close();
        } else {
            context.fireExceptionCaught(cause);
        }
    }
}
