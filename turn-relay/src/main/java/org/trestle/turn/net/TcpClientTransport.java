package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.relay.PeerConnection;
import org.trestle.turn.relay.TurnClientTransport;

/**
 * One client's TCP or TLS connection. Outgoing messages are batched and written once per loop iteration. The write
 * queue is bounded, so a client that does not read loses messages.
 */
final class TcpClientTransport extends TurnClientTransport implements CrossLoopForwarder.ForwardableLeg {

    private static final int INITIAL_BUFFER_BYTES = 4_096;

    private final Channel channel;
    private final DatagramBatcher loop;
    private final int limit;
    private @Nullable ByteBuf pending;
    private CrossLoopForwarder.@Nullable ProxyLeg forwardTo;
    private boolean hasAllocation;

    TcpClientTransport(FiveTuple fiveTuple, Channel channel, DatagramBatcher loop, int limit) {
        super(fiveTuple);
        this.channel = channel;
        this.loop = loop;
        this.limit = limit;
    }

    /**
     * Returns whether the client has an allocation, or this connection is spliced to a peer's connection (RFC 6062).
     */
    boolean isRetained() {
        return hasAllocation;
    }

    /**
     * Returns the object that represents this client on another event loop and receives its messages, or null if the
     * messages are not forwarded.
     */
    CrossLoopForwarder.@Nullable ProxyLeg forwardTo() {
        return forwardTo;
    }

    @Override
    public Executor eventLoop() {
        return channel.eventLoop();
    }

    @Override
    public void setForwardTarget(CrossLoopForwarder.@Nullable ProxyLeg leg) {
        forwardTo = leg;
    }

    @Override
    public void send(ByteBuf message) {
        int size = message.readableBytes();
        ByteBuf before = pending;
        int held = before == null ? 0 : before.readableBytes();
        if (!channel.isActive() || held + size > room()) {
            loop.counters().add(NetCounters.Count.DROPPED_SLOW_CLIENT, 1);
            message.release();
            return;
        }
        if (before == null) {
            before = channel.alloc().directBuffer(Math.max(INITIAL_BUFFER_BYTES, size), limit);
            pending = before;
            loop.dirty(this);
        }
        before.writeBytes(message);
        message.release();
    }

    private long room() {
        return Math.min(limit, channel.bytesBeforeUnwritable());
    }

    /** Writes the queued messages. */
    void flush() {
        ByteBuf bytes = pending;
        if (bytes != null) {
            pending = null;
            channel.writeAndFlush(bytes, channel.voidPromise());
        }
    }

    @Override
    public void close() {
        flush();
        channel.close();
    }

    @Override
    public void retained() {
        hasAllocation = true;
    }

    @Override
    public void released() {
        hasAllocation = false;
        channel.pipeline().fireUserEventTriggered(TurnStreamDecoder.RELEASED);
    }

    @Override
    public void splice(PeerConnection peer) {
        flush();
        hasAllocation = true;
        SpliceHandler.join(channel, (TcpPeer) peer);
    }
}
