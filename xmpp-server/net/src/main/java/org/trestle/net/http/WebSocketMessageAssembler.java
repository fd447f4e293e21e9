package org.trestle.net.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.ContinuationWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.util.ReferenceCountUtil;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.RateLimit;

/**
 * Reassembles fragmented WebSocket messages and answers pings. The next handler receives whole messages, close frames and pongs.
 */
public final class WebSocketMessageAssembler extends ChannelInboundHandlerAdapter {
    public static final LimitedRate WEBSOCKET_CONTROL_FRAMES = new LimitedRate(
            "websocket-control-frames",
            RateLimit.oneEvery(Duration.ofMillis(10), 1000),
            "WebSocket pings and pongs per connection",
            "The connection is closed.");

    private int maxBytes;
    private @Nullable ByteBuf fragments;
    private boolean text;
    private boolean pongInFlight;
    private byte @Nullable [] nextPong;

    /** Limits the pings and pongs of this connection. It is created when the first one arrives. */
    private @Nullable KeyedRateLimiter controlFrames;

    private boolean flooded;

    WebSocketMessageAssembler(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    void maxBytes(int bytes) {
        maxBytes = bytes;
    }

    /** Returns the memory that an incomplete message occupies. */
    public int bufferedBytes() {
        return fragments == null ? 0 : fragments.capacity();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        boolean isControl = message instanceof PingWebSocketFrame || message instanceof PongWebSocketFrame;
        if (flooded || (isControl && !admitControlFrame(context))) {
            ReferenceCountUtil.release(message);
        } else if (message instanceof PingWebSocketFrame ping) {
            nextPong = ByteBufUtil.getBytes(ping.content());
            ping.release();
            pong(context);
        } else if (message instanceof WebSocketFrame frame
                && (frame instanceof ContinuationWebSocketFrame || !frame.isFinalFragment())) {
            try {
                fragment(context, frame);
            } finally {
                frame.release();
            }
        } else {
            context.fireChannelRead(message);
        }
    }

    /** Closes the connection if it exceeds its rate, because a ping costs this node far more than its sender. */
    private boolean admitControlFrame(ChannelHandlerContext context) {
        if (controlFrames == null) {
            controlFrames = new KeyedRateLimiter(WEBSOCKET_CONTROL_FRAMES, System::nanoTime);
        }
        flooded = !controlFrames.tryAcquire("");
        if (flooded) {
            context.writeAndFlush(
                    new CloseWebSocketFrame(WebSocketCloseStatus.POLICY_VIOLATION, "too many pings or pongs"));
            context.close();
        }
        return !flooded;
    }

    /**
     * Appends a fragment to the current message, and passes the message on when it is complete. Fragments are copied,
     * because retaining one could keep a much larger receive buffer alive.
     */
    private void fragment(ChannelHandlerContext context, WebSocketFrame frame) {
        ByteBuf whole = fragments;
        if (whole == null) {
            whole = Unpooled.buffer();
            fragments = whole;
            text = frame instanceof TextWebSocketFrame;
        }
        if (frame.content().readableBytes() > maxBytes - whole.readableBytes()) {
            throw new TooLongFrameException("a WebSocket message has more than " + maxBytes + " bytes");
        }
        whole.writeBytes(frame.content());
        if (frame.isFinalFragment()) {
            fragments = null;
            context.fireChannelRead(text ? new TextWebSocketFrame(whole) : new BinaryWebSocketFrame(whole));
        }
    }

    /**
     * Answers a ping with a pong. If the previous pong has not been written yet, only the most recent of the following
     * pings is answered (RFC 6455 5.5.3).
     */
    private void pong(ChannelHandlerContext context) {
        byte[] payload = nextPong;
        if (pongInFlight || payload == null) {
            return;
        }
        nextPong = null;
        ChannelFuture written = context.writeAndFlush(new PongWebSocketFrame(Unpooled.wrappedBuffer(payload)));
        if (!written.isSuccess()) {
            pongInFlight = true;
            written.addListener(done -> {
                if (done.isSuccess()) {
                    pongInFlight = false;
                    pong(context);
                }
            });
        }
    }
}
