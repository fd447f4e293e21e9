package org.trestle.net.buffer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.FixedLengthFrameDecoder;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ConnectionBufferLimiterTest {
    private final ConnectionResourceBudgets budgets =
            ConnectionResourceBudgets.of(100_000, 1 << 20, 10, new SimpleMeterRegistry());

    /** A connection whose peer never reads. */
    private static final class StalledChannel extends EmbeddedChannel {
        @Override
        protected void doWrite(ChannelOutboundBuffer pending) {}
    }

    /** Replies to each read with a few bytes, as TLS does for a key update. */
    private static final class Replier extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            context.writeAndFlush(message, context.voidPromise());
        }
    }

    private static ByteBuf bytes(int length) {
        return Unpooled.buffer(length).writeZero(length);
    }

    @Test
    void resetsSessionThatProvokesRepliesWithoutReading() {
        EmbeddedChannel channel = new StalledChannel();
        ConnectionBufferLimiter.install(channel, budgets).charge(ConnectionBufferLimiter.Output.SESSION);
        channel.pipeline().addLast(new Replier());
        channel.writeAndFlush(bytes(2 * ConnectionBufferLimiter.MAX_UNREAD_BYTES));
        assertEquals(0, budgets.output().used(), "stanzas are charged to their session");
        for (int i = 0; i < 2000; i++) {
            channel.pipeline().fireChannelRead(bytes(27));
            assertTrue(budgets.output().used() <= ConnectionBufferLimiter.MAX_UNREAD_BYTES);
        }
        channel.runPendingTasks();
        assertFalse(channel.isOpen());
        assertEquals(0, budgets.output().used());
    }

    @Test
    void limitsUnreadOutputOfManyConnections() {
        List<EmbeddedChannel> channels = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            EmbeddedChannel channel = new StalledChannel();
            ConnectionBufferLimiter.install(channel, budgets);
            channel.writeAndFlush(bytes(100_000));
            channels.add(channel);
        }
        channels.forEach(EmbeddedChannel::runPendingTasks);
        assertEquals(10, channels.stream().filter(EmbeddedChannel::isOpen).count());
        channels.forEach(EmbeddedChannel::close);
        assertEquals(0, budgets.output().used());
    }

    @Test
    void chargesIncompleteFrameUntilItIsDecoded() {
        EmbeddedChannel channel = new EmbeddedChannel();
        channel.pipeline()
                .addLast(ConnectionBufferLimiter.install(channel, budgets).watch(new FixedLengthFrameDecoder(20_000)));
        channel.writeInbound(bytes(19_999));
        assertTrue(budgets.input().used() >= 19_999);
        channel.writeInbound(bytes(1));
        assertEquals(0, budgets.input().used());
        ByteBuf frame = channel.readInbound();
        assertTrue(frame.release(), "the guard keeps no reference");
    }
}
