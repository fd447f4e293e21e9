package org.trestle.edge.forward;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Delays the registration of an accepted connection until the event loop has processed its current batch of events. The
 * new connection may reuse the file descriptor of a socket that was closed earlier in the batch. If it were registered
 * at once, netty would pass it the closed socket's remaining events.
 */
final class DeferredChannelRegistrar extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object connection) {
        context.executor().execute(() -> context.fireChannelRead(connection));
    }
}
