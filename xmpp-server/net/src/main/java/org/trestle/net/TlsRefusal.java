package org.trestle.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.handler.ssl.SslHandler;

/**
 * Ends a connection whose peer may be in a TLS handshake. Plain text or an alert would reach its program as a TLS error, which suggests
 * a wrong certificate or an attack. A reset is a network error, after which a program tries again or uses the next node.
 */
public final class TlsRefusal {
    /** The first byte of a TLS handshake record (RFC 8446 5.1), which never starts text. */
    public static final byte HANDSHAKE_RECORD = 0x16;

    private TlsRefusal() {}

    /** Returns whether a TLS handshake is running, or may begin with the first byte that has yet to be handled. */
    public static boolean mayBeInHandshake(Channel channel) {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        return tls == null
                ? channel.pipeline().get(OptionalTlsDetector.class) != null
                : !tls.handshakeFuture().isDone();
    }

    /** Closes a connection, with a reset if a handshake is running. Thread-safe. */
    public static void close(Channel channel) {
        if (!channel.eventLoop().inEventLoop()) {
            channel.eventLoop().execute(() -> close(channel));
        } else if (channel.pipeline().get(SslHandler.class) != null && mayBeInHandshake(channel)) {
            reset(channel);
        } else {
            channel.close();
        }
    }

    /** Resets a connection, and bypasses any TLS handler. Runs on its event loop. */
    public static void reset(Channel channel) {
        ChannelHandlerContext first = channel.pipeline().firstContext();
        if (first != null && channel.isOpen()) {
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
            first.close();
        }
    }
}
