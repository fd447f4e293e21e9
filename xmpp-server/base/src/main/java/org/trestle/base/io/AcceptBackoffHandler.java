package org.trestle.base.io;

import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Applies an {@link AcceptBackoff} to a listening netty channel. */
public class AcceptBackoffHandler extends ChannelInboundHandlerAdapter {
    private final AcceptBackoff backoff;
    private final Runnable onFailure;

    public AcceptBackoffHandler(AcceptBackoff backoff, Runnable onFailure) {
        this.backoff = backoff;
        this.onFailure = onFailure;
    }

    @Override
    public final void channelRead(ChannelHandlerContext context, Object connection) {
        backoff.accepted(context.channel().localAddress());
        context.fireChannelRead(connection);
    }

    @Override
    @SuppressWarnings("deprecation") // netty delivers errors from accepting a connection to this method.
    public final void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (!(cause instanceof IOException failure)) {
            context.fireExceptionCaught(cause);
            return;
        }
        onFailure.run();
        ChannelConfig config = context.channel().config();
        if (config.isAutoRead()) {
            config.setAutoRead(false);
            Duration pause = backoff.failed(context.channel().localAddress(), failure);
            context.executor().schedule(() -> config.setAutoRead(true), pause.toMillis(), TimeUnit.MILLISECONDS);
        }
    }
}
