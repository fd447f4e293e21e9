package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import org.jspecify.annotations.Nullable;
import org.trestle.turn.relay.Relay;
import org.trestle.turn.stun.TurnFraming;

/**
 * Splits a client's stream into messages (RFC 8656 section 12.5) and passes them to the relay. Received bytes are
 * copied once, into the event loop's packet memory, and the payload is forwarded from there.
 */
final class TurnStreamDecoder extends ChannelInboundHandlerAdapter {

    /** The event that signals that the connection no longer has an allocation. */
    static final Object RELEASED = new Object();

    private final RelayEventLoop loop;
    private final Relay relay;
    private final TcpClientTransport leg;
    private @Nullable ByteBuf remainder;
    private boolean spliced;

    TurnStreamDecoder(RelayEventLoop loop, Relay relay, TcpClientTransport leg) {
        this.loop = loop;
        this.relay = relay;
        this.leg = leg;
    }

    TcpClientTransport leg() {
        return leg;
    }

    /** Returns the size of the buffer that holds a partially received message, or 0 if there is none. */
    int heldBytes() {
        return remainder == null ? 0 : remainder.capacity();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (spliced) {
            ctx.fireChannelRead(message);
            return;
        }
        ByteBuf in = (ByteBuf) message;
        try {
            while (in.isReadable() && ctx.channel().isActive()) {
                decodeChunk(ctx, in);
            }
        } finally {
            in.release();
        }
    }

    /**
     * Decodes one chunk of the TCP input. It copies any partial message left from the previous chunk, followed by as
     * much of {@code in} as fits, into the event loop's {@link DatagramReceiveBuffer}. It passes the complete messages
     * to the relay, and keeps a trailing partial message for the next chunk.
     */
    private void decodeChunk(ChannelHandlerContext ctx, ByteBuf in) {
        int held = remainder == null ? 0 : remainder.readableBytes();
        int size = Math.min(in.readableBytes(), DatagramReceiveBuffer.SLOT_BYTES - held);
        int at = loop.datagrams().allocate(held + size);
        ByteBuf view = loop.datagrams().memory().bytes();
        if (remainder != null) {
            view.setBytes(at, remainder, remainder.readerIndex(), held);
            remainder.release();
            remainder = null;
        }
        view.setBytes(at + held, in, in.readerIndex(), size);
        in.skipBytes(size);
        int end = at + held + size;
        int left = frames(ctx, view, at, end);
        if (left < end && ctx.channel().isActive()) {
            remainder = ctx.alloc().directBuffer(end - left).writeBytes(view, left, end - left);
        }
    }

    private int frames(ChannelHandlerContext ctx, ByteBuf view, int from, int end) {
        int at = from;
        view.setIndex(0, view.capacity());
        while (end - at >= TurnFraming.PREFIX && ctx.channel().isActive()) {
            int length = TurnFraming.frameLength(view, at);
            if (length == TurnFraming.NOT_TURN
                    || (!leg.isRetained() && length > loop.limits().unauthenticatedFrameBytes())) {
                loop.counters().add(NetCounters.Count.NOT_TURN, 1);
                ctx.close();
                return end;
            }
            if (at + length > end) {
                return at;
            }
            view.setIndex(at, at + length);
            CrossLoopForwarder.ProxyLeg forwardTo = leg.forwardTo();
            if (forwardTo == null) {
                relay.fromClient(leg, view);
            } else {
                forwardTo.forward(RelayEventLoop.copy(view));
            }
            view.setIndex(0, view.capacity());
            at += length;
            if (spliced) {
                return splicedRest(ctx, view, at, end);
            }
        }
        return at;
    }

    /**
     * Passes the bytes that arrived after a successful ConnectionBind request (RFC 6062) to the next handler,
     * undecoded. They are application data for the peer, not TURN messages.
     */
    private int splicedRest(ChannelHandlerContext ctx, ByteBuf view, int at, int end) {
        if (at < end) {
            ctx.fireChannelRead(ctx.alloc().directBuffer(end - at).writeBytes(view, at, end - at));
        }
        return end;
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event == RELEASED) {
            loop.unauthenticated(leg);
        } else if (event == SpliceHandler.JOINED) {
            spliced = true;
        } else {
            ctx.fireUserEventTriggered(event);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        releaseRemainder();
        CrossLoopForwarder.ProxyLeg forwardTo = leg.forwardTo();
        if (forwardTo == null) {
            relay.clientClosed(leg);
        } else {
            forwardTo.disconnected();
        }
        ctx.fireChannelInactive();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        releaseRemainder();
    }

    private void releaseRemainder() {
        if (remainder != null) {
            remainder.release();
            remainder = null;
        }
    }

    @Override
    @SuppressWarnings("deprecation") // Netty still reports inbound errors through this deprecated method.
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        RelayEventLoop.failed(ctx.channel(), cause);
    }
}
