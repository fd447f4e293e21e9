package org.trestle.feature.edge.link;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.ControlCodec;
import org.trestle.edge.protocol.ControlMessage;

final class ControlConnectionTest {
    @Test
    void anEdgeWhoseGreetingLacksFieldsIsRefusedAsOutdated() {
        List<Object> events = new ArrayList<>();
        EmbeddedChannel channel = new EmbeddedChannel(
                new ControlCodec(ControlCodec.MAX_EDGE_FRAME_BYTES), new ControlConnection(events::add, events::add));
        channel.writeOutbound(new ControlMessage.Welcome(new AdvertisedEdgeConfig(
                InetAddress.getLoopbackAddress(), 443, 5222, 0, 3478, 0, "", 50_000, 65_535, 3000, 0, "", "")));
        ByteBuf frame = channel.readOutbound();

        // The greeting of release 1.1.0 ends before the last text, which takes two bytes if it is empty.
        channel.writeInbound(frame.setInt(0, frame.getInt(0) - 2).writerIndex(frame.writerIndex() - 2));
        channel.finishAndReleaseAll();

        assertEquals(
                List.of(new LinkFailure(
                        LinkFailure.Kind.OUTDATED,
                        "is refused: the edge runs a release before 1.7.0, and must be upgraded")),
                events);
    }
}
