package org.trestle.cluster.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;

/**
 * Limits the total number of bytes that are read from a joining node's connection, before TLS decrypts them. The peer
 * is not authenticated yet and needs to send only one request. Without this limit, it could request TLS key updates
 * until its connection times out and never read the responses, which would accumulate in memory.
 */
final class JoinConnectionByteLimiter extends ChannelInboundHandlerAdapter {
    /** The allowance for the TLS handshake and the overhead of TLS records. */
    private static final int TLS_BYTES = 48 * 1024;

    private long remaining;

    JoinConnectionByteLimiter(int requestBytes) {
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
