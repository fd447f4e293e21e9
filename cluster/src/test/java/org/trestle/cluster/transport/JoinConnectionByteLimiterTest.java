package org.trestle.cluster.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;

final class JoinConnectionByteLimiterTest {
    @Test
    void closesConnectionThatSendsMoreThanOneRequestNeeds() {
        EmbeddedChannel channel = new EmbeddedChannel(new JoinConnectionByteLimiter(64 * 1024));
        assertTrue(channel.writeInbound(Unpooled.wrappedBuffer(new byte[80 * 1024])));
        assertTrue(channel.isOpen());
        channel.writeInbound(Unpooled.wrappedBuffer(new byte[80 * 1024]));
        assertFalse(channel.isOpen());
        assertEquals(1, channel.inboundMessages().size());
    }
}
