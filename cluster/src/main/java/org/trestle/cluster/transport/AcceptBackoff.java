package org.trestle.cluster.transport;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Pauses the cluster port when accepting fails, for example for lack of file descriptors, and logs that once. */
final class AcceptBackoff extends ChannelInboundHandlerAdapter {
    /** Keeps the logger name that operators know from earlier releases. */
    private static final Logger LOG = LoggerFactory.getLogger("org.trestle.cluster.transport.AcceptTrouble");

    private static final long REST_MILLIS = 500;

    private boolean failing;

    @Override
    public void channelRead(ChannelHandlerContext context, Object connection) {
        if (failing) {
            failing = false;
            LOG.info(
                    "accepting cluster connections again on {}",
                    context.channel().localAddress());
        }
        context.fireChannelRead(connection);
    }

    @Override
    @SuppressWarnings("deprecation") // netty delivers errors from accepting a connection to this method.
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (!(cause instanceof IOException)) {
            context.fireExceptionCaught(cause);
            return;
        }
        if (!failing) {
            failing = true;
            LOG.warn(
                    "cannot accept cluster connections on {}: {}. If there are too many open files, "
                            + "raise the limit of the process (LimitNOFILE, ulimit -n)",
                    context.channel().localAddress(),
                    cause.getMessage());
        }
        if (context.channel().config().isAutoRead()) {
            context.channel().config().setAutoRead(false);
            context.executor()
                    .schedule(() -> context.channel().config().setAutoRead(true), REST_MILLIS, TimeUnit.MILLISECONDS);
        }
    }
}
