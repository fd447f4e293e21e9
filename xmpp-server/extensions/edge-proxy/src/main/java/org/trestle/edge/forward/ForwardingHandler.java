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
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.net.WriteFailures;
import org.trestle.net.buffer.FairReader;
import org.trestle.net.peer.ConnectionPeer;

/**
 * Copies the input of one socket (the source) to another (the target). Each forwarded client has two instances, one per
 * direction between the client and the node. Reading pauses as soon as the target does not accept a write completely.
 * TCP flow control then slows the sender, and an idle connection needs no buffer.
 */
final class ForwardingHandler extends ChannelInboundHandlerAdapter implements QueuedDataBudget.Direction {
    /** The maximum size of a read, which is that of the largest TLS record without its overhead. */
    static final int BUFFER_BYTES = 16 * 1024;

    /** How long a client may keep its socket open after the node's has ended. Both are then reset. */
    private static final Duration CLIENT_CLOSE_TIMEOUT = Duration.ofSeconds(10);

    /** The same for a node, which closes as soon as it has read the client's last bytes. Backpressure can delay that. */
    private static final Duration NODE_CLOSE_TIMEOUT = Duration.ofMinutes(5);

    private static final Logger log = LoggerFactory.getLogger(ForwardingHandler.class);

    /**
     * Write buffer water marks so high that they are never reached, which disables netty's writability events. This
     * handler does its own flow control, and those events would cost time on every message.
     */
    private static final WriteBufferWaterMark NEVER_UNWRITABLE =
            new WriteBufferWaterMark(Integer.MAX_VALUE - 1, Integer.MAX_VALUE - 1);

    private final SocketChannel source;
    private final SocketChannel target;
    private final QueuedDataBudget budget;
    private final boolean toNode;

    /** Counts the directions of this connection whose end has not been forwarded. */
    private final AtomicInteger openDirections;

    private boolean ending;
    private boolean inputEnded;

    private ForwardingHandler(
            SocketChannel source,
            SocketChannel target,
            QueuedDataBudget budget,
            boolean toNode,
            AtomicInteger openDirections) {
        this.toNode = toNode;
        this.openDirections = openDirections;
        this.source = source;
        this.target = target;
        this.budget = budget;
    }

    /**
     * Starts forwarding in both directions between a client's socket and a node's socket, which must use the same event
     * loop. {@code received} holds the bytes already read from the client, which are sent first.
     */
    static void connect(
            SocketChannel client, SocketChannel node, ConnectionPeer payer, ByteBuf received, QueuedDataBudget budget) {
        // The edge cannot see who has logged in, so the client's network pays for both directions.
        FairReader.chargeAsAnonymous(client, payer);
        FairReader.chargeAsAnonymous(node, payer);
        WriteFailures.keepReading(client);
        AtomicInteger openDirections = new AtomicInteger(2);
        new ForwardingHandler(node, client, budget, false, openDirections).install();
        ForwardingHandler fromClient = new ForwardingHandler(client, node, budget, true, openDirections);
        fromClient.install();
        fromClient.forward(received);
        if (client.isInputShutdown()) {
            fromClient.inputEnded();
        }
    }

    private void install() {
        source.pipeline().addLast(this);
        source.config().setWriteBufferWaterMark(NEVER_UNWRITABLE).setAllowHalfClosure(true);
        resume();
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

    private boolean canWrite() {
        return target.isActive() && !WriteFailures.isOnlyReading(target);
    }

    private void forward(Object bytes) {
        if (!canWrite()) {
            ReferenceCountUtil.release(bytes);
            return;
        }
        target.writeAndFlush(bytes, target.voidPromise());
        if (canWrite() && target.bytesBeforeUnwritable() < NEVER_UNWRITABLE.high()) {
            pause();
        }
    }

    /**
     * Applies backpressure: stops reading the source socket until the target socket has accepted the queued data. Each
     * call counts one buffer against the edge's limit on queued data. Calls can repeat while reading is paused, because
     * netty still reads the remaining data of a socket that the sender has closed.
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
     * Resumes reading the source socket, unless its input has ended. Netty removes a socket from epoll when its input
     * ends, and a later request to read would fail.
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
        if (!inputEnded) {
            inputEnded = true;
            afterQueuedData(() -> target.shutdownOutput().addListener(done -> {
                if (openDirections.decrementAndGet() == 0) {
                    source.close();
                    target.close();
                }
            }));
        }
    }

    /** The node's socket stays open, because its next output would reset a closed one, and discard the client's last bytes. */
    @Override
    public void channelInactive(ChannelHandlerContext context) {
        if (toNode) {
            inputEnded();
        } else {
            afterQueuedData(target::close);
        }
    }

    /** Runs {@code action} once the target socket has accepted all queued data or has failed, and starts the timeout for its close. */
    private void afterQueuedData(Runnable action) {
        if (!target.isActive()) {
            action.run();
            return;
        }
        target.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(written -> action.run());
        if (!ending && target.isActive()) {
            ending = true;
            Duration limit = toNode ? NODE_CLOSE_TIMEOUT : CLIENT_CLOSE_TIMEOUT;
            Future<?> timeout = target.eventLoop().schedule(this::abort, limit.toMillis(), TimeUnit.MILLISECONDS);
            target.closeFuture().addListener(closed -> timeout.cancel(false));
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (WriteFailures.isExpected(source, cause)) {
            return;
        }
        if (!(cause instanceof IOException || cause instanceof UncheckedIOException)) {
            log.error("closing a forwarded connection: internal error", cause);
        }
        context.close();
    }
}
