package org.trestle.turn.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Copies bytes in one direction between two spliced connections (RFC 6062 section 5.4). It applies backpressure: while
 * the destination is not writable, the source is not read, so memory use stays bounded.
 */
final class SpliceHandler extends ChannelInboundHandlerAdapter {

    /**
     * The pipeline event that is fired on a client's connection when it has been spliced to a peer's connection (RFC
     * 6062). From then on, the connection carries raw data instead of TURN messages.
     */
    static final Object JOINED = new Object();

    private final Channel other;

    SpliceHandler(Channel other) {
        this.other = other;
    }

    /** Splices a client's connection to a peer's connection. Closing either one closes the other. */
    static void join(Channel client, TcpPeer peer) {
        Channel remote = peer.channel();
        ConnectionBufferBudget.Tracker buffers = client.pipeline().get(ConnectionBufferBudget.Tracker.class);
        if (buffers != null) {
            buffers.watchPeer(remote);
        }
        client.pipeline().addLast(new SpliceHandler(remote));
        client.pipeline().fireUserEventTriggered(JOINED);
        remote.pipeline().addLast(new SpliceHandler(client));
        remote.config().setAutoRead(true);
        if (!client.isActive()) {
            remote.close();
        }
        if (!remote.isActive()) {
            client.close();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        other.write(message, other.voidPromise());
        if (!other.isWritable()) {
            ctx.channel().config().setAutoRead(false);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        other.flush();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (ctx.channel().isWritable()) {
            other.config().setAutoRead(true);
        }
        ctx.fireChannelWritabilityChanged();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        other.writeAndFlush(io.netty.buffer.Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        ctx.fireChannelInactive();
    }

    @Override
    @SuppressWarnings("deprecation") // Netty still reports inbound errors through this deprecated method.
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        RelayEventLoop.failed(ctx.channel(), cause);
    }
}
