package org.trestle.xmpp.stream.transport.tcp;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.trestle.net.TlsRefusal;

/** Refuses the clients for which a port has no room, as soon as their first byte shows whether they can read a stream error. */
@ChannelHandler.Sharable
final class FirstByteRefusalHandler extends SimpleChannelInboundHandler<ByteBuf> {
    /** No other limit counts these connections. Further ones are closed without an error. */
    private static final int MAX_WAITING_CONNECTIONS = 64;

    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final Semaphore waiting = new Semaphore(MAX_WAITING_CONNECTIONS);

    void refuse(Channel channel) {
        if (!waiting.tryAcquire()) {
            channel.close();
            return;
        }
        Future<?> timeout =
                channel.eventLoop().schedule(() -> channel.close(), TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        channel.closeFuture().addListener(closed -> {
            timeout.cancel(false);
            waiting.release();
        });
        channel.pipeline().addLast(this);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf in) {
        if (!in.isReadable()) {
            return;
        }
        if (in.getByte(in.readerIndex()) == TlsRefusal.HANDSHAKE_RECORD) {
            TlsRefusal.reset(context.channel());
        } else {
            context.writeAndFlush(OverloadRefusalHandler.stream());
            context.close();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        context.close();
    }
}
