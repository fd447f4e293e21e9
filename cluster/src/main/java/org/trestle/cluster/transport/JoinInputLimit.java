package org.trestle.cluster.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;

/**
 * Limits the total input of a joining node's connection, in front of TLS. The peer is not authenticated yet and sends one request.
 * Without this limit it could provoke TLS key updates for as long as it may stay, and never read them.
 */
final class JoinInputLimit extends ChannelInboundHandlerAdapter {
    /** The allowance for the TLS handshake and the overhead of TLS records. */
    private static final int TLS_BYTES = 48 * 1024;

    private long remaining;

    JoinInputLimit(int requestBytes) {
        this.remaining = (long) requestBytes + TLS_BYTES;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        remaining -= ((ByteBuf) message).readableBytes();
        if (remaining < 0 || !context.channel().isWritable()) {
            ReferenceCountUtil.release(message);
            context.close();
        } else {
            context.fireChannelRead(message);
        }
    }
}
