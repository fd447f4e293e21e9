package org.trestle.turn.net;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The first handler of a listening channel. When accepting fails, for example because file descriptors are exhausted,
 * it pauses accepting and logs the failure once. The pending connection remains in the backlog, so netty would
 * otherwise retry in a busy loop.
 */
final class AcceptFailureHandler extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(AcceptFailureHandler.class);
    private static final long BACKOFF_MILLIS = 500;

    private boolean failing;

    @Override
    public void channelRead(ChannelHandlerContext context, Object connection) {
        if (failing) {
            failing = false;
            LOG.info("accepting connections again on {}", context.channel().localAddress());
        }
        context.fireChannelRead(connection);
    }

    @Override
    @SuppressWarnings("deprecation") // Netty still reports inbound errors through this deprecated method.
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (!(cause instanceof IOException)) {
            context.fireExceptionCaught(cause);
            return;
        }
        if (!failing) {
            failing = true;
            LOG.warn(
                    "cannot accept connections on {}: {}. If there are too many open files, raise the "
                            + "limit of the process (LimitNOFILE, ulimit -n)",
                    context.channel().localAddress(),
                    cause.getMessage());
        }
        if (context.channel().config().isAutoRead()) {
            context.channel().config().setAutoRead(false);
            context.executor()
                    .schedule(
                            () -> context.channel().config().setAutoRead(true), BACKOFF_MILLIS, TimeUnit.MILLISECONDS);
        }
    }
}
