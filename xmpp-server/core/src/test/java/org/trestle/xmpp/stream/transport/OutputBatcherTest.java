package org.trestle.xmpp.stream.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class OutputBatcherTest {
    private final EmbeddedChannel channel = new EmbeddedChannel(new ChannelInboundHandlerAdapter());
    private final OutputBatcher output =
            new OutputBatcher(() -> channel.pipeline().firstContext(), false);

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
    }

    private int sent() {
        return channel.outboundMessages().size();
    }

    @Test
    void aResponseIsFlushedImmediately() {
        output.xml("<a/>");
        output.flushBatch();
        assertEquals(1, sent());
    }

    @Test
    void outputOfOneIterationIsFlushedTogether() {
        output.xml("<a/>");
        output.xml("<b/>");
        assertEquals(0, sent());
        channel.runPendingTasks();
        assertEquals(1, sent());
    }
}
