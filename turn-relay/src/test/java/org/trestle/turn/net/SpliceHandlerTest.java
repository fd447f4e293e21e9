package org.trestle.turn.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** Tests that broken RFC 6062 connections close quietly and that the other side receives the data in flight. */
final class SpliceHandlerTest {
    private static final IOException RESET = new IOException("Connection reset by peer");

    @Test
    void unboundPeerConnectionClosesOnReset() {
        EmbeddedChannel peer = new EmbeddedChannel(new EpollRelaySockets.CloseOnErrorHandler());
        peer.pipeline().fireExceptionCaught(RESET);
        peer.checkException();
        assertFalse(peer.isOpen());
    }

    @Test
    void aJoinedConnectionThatIsResetEndsTheOtherAfterItsLastBytes() {
        EmbeddedChannel client = new EmbeddedChannel();
        EmbeddedChannel peer =
                new EmbeddedChannel(new EpollRelaySockets.CloseOnErrorHandler(), new SpliceHandler(client));
        client.pipeline().addLast(new SpliceHandler(peer));
        peer.writeInbound(Unpooled.copiedBuffer("last words", StandardCharsets.US_ASCII));
        peer.pipeline().fireExceptionCaught(RESET);
        peer.checkException();
        client.runPendingTasks();
        assertFalse(peer.isOpen());
        assertFalse(client.isOpen());
        ByteBuf written = client.readOutbound();
        assertNotNull(written);
        assertEquals("last words", written.toString(StandardCharsets.US_ASCII));
        written.release();
        client.checkException();
    }

    @Test
    void anErrorOnTheClientSideIsHandled() {
        EmbeddedChannel client = new EmbeddedChannel(new SpliceHandler(new EmbeddedChannel()));
        client.pipeline().fireExceptionCaught(RESET);
        client.checkException();
        assertFalse(client.isOpen());
    }
}
