package org.trestle.edge.forward;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Registers an accepted connection only after the event loop has processed its current batch of events. The connection may have
 * the file descriptor of a socket that was closed earlier in this batch, and netty would pass it that socket's remaining events.
 */
final class DeferredRegistration extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object connection) {
        context.executor().execute(() -> context.fireChannelRead(connection));
    }
}
