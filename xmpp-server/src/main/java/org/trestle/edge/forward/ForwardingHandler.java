package org.trestle.edge.forward;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the input of one socket to another. A client and its data connection each have one. Reading stops as soon as the other
 * socket does not accept a write completely, so the kernel's flow control reaches the sender and an idle pair holds no buffer.
 */
final class ForwardingHandler extends ChannelInboundHandlerAdapter implements QueuedDataBudget.Direction {
    /** The maximum size of a read, which is that of the largest TLS record without its overhead. */
    static final int BUFFER_BYTES = 16 * 1024;

    /** How long a pair stays open after one of its sockets has ended. */
    static final Duration HALF_CLOSED_TIMEOUT = Duration.ofSeconds(10);

    private static final Logger log = LoggerFactory.getLogger(ForwardingHandler.class);

    /**
     * Water marks that are never reached, which disables netty's writability events. This handler does its own flow
     * control, and those events would cost time on every message.
     */
    private static final WriteBufferWaterMark NEVER_UNWRITABLE =
            new WriteBufferWaterMark(Integer.MAX_VALUE - 1, Integer.MAX_VALUE - 1);

    private final SocketChannel source;
    private final SocketChannel target;
    private final QueuedDataBudget budget;
    private boolean ending;

    private ForwardingHandler(SocketChannel source, SocketChannel target, QueuedDataBudget budget) {
        this.source = source;
        this.target = target;
        this.budget = budget;
    }

    /** Connects two open sockets of the same event loop, and sends the bytes that were already read from the client. */
    static void connect(SocketChannel client, SocketChannel node, ByteBuf received, QueuedDataBudget budget) {
        install(node, client, budget);
        ForwardingHandler fromClient = install(client, node, budget);
        fromClient.forward(received);
        if (client.isInputShutdown()) {
            fromClient.inputEnded();
        }
    }

    private static ForwardingHandler install(SocketChannel source, SocketChannel target, QueuedDataBudget budget) {
        ForwardingHandler handler = new ForwardingHandler(source, target, budget);
        source.pipeline().addLast(handler);
        source.config().setWriteBufferWaterMark(NEVER_UNWRITABLE).setAllowHalfClosure(true);
        handler.resume();
        return handler;
    }

    /** Closes a socket with a TCP reset, which also frees its kernel buffers. */
    static void reset(Channel channel) {
        if (channel.isOpen()) {
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
            channel.close();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
        forward(bytes);
    }

    private void forward(Object bytes) {
        if (!target.isActive()) {
            ReferenceCountUtil.release(bytes);
            return;
        }
        target.writeAndFlush(bytes, target.voidPromise());
        if (target.isActive() && target.bytesBeforeUnwritable() < NEVER_UNWRITABLE.high()) {
            pause();
        }
    }

    /**
     * Stops reading the source until the target has accepted the queued data. Netty keeps reading a paused socket whose
     * sender has closed it, so this method can run repeatedly, and each call charges one buffer to the budget.
     */
    private void pause() {
        source.config().setAutoRead(false);
        budget.charge(this);
        target.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(written -> {
            if (budget.release(this)) {
                resume();
            }
        });
    }

    /**
     * Resumes reading the source unless its input has ended. Netty removes such a socket from epoll, and fails if it is
     * then asked to read.
     */
    private void resume() {
        if (source.isActive() && !source.isInputShutdown()) {
            source.config().setAutoRead(true);
        }
    }

    @Override
    public void abort() {
        reset(target);
        reset(source);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            inputEnded();
        }
    }

    private void inputEnded() {
        afterQueuedData(() -> target.shutdownOutput().addListener(done -> {
            if (!done.isSuccess() || source.isOutputShutdown()) {
                source.close();
                target.close();
            }
        }));
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        afterQueuedData(target::close);
    }

    /** Runs {@code action} when the target has accepted all data, and resets the pair if it is still open after the timeout. */
    private void afterQueuedData(Runnable action) {
        if (!target.isActive()) {
            return;
        }
        target.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(written -> action.run());
        if (!ending && target.isActive()) {
            ending = true;
            Future<?> timeout =
                    target.eventLoop().schedule(this::abort, HALF_CLOSED_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            target.closeFuture().addListener(closed -> timeout.cancel(false));
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (!(cause instanceof IOException || cause instanceof UncheckedIOException)) {
            log.error("closing a forwarded connection: internal error", cause);
        }
        context.close();
    }
}
