package org.trestle.turn.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class AcceptFailureHandlerTest {

    @Test
    void acceptingPausesAndThenResumes() {
        EmbeddedChannel port = new EmbeddedChannel(new AcceptFailureHandler());
        port.freezeTime();
        for (int round = 0; round < 3; round++) {
            port.pipeline().fireExceptionCaught(new IOException("Too many open files"));
            assertFalse(port.config().isAutoRead());
            port.advanceTimeBy(1, TimeUnit.SECONDS);
            port.runScheduledPendingTasks();
            assertTrue(port.config().isAutoRead());
        }
        port.writeInbound("a connection");
        assertEquals("a connection", port.readInbound());
        port.checkException();
    }
}
