package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class LeaderSinceTest {
    @TempDir
    Path place;

    @Test
    void aNodeThatHasMissedTheElectionReportsTheLeadersTime() throws Exception {
        try (NodeUnderTest first = new NodeUnderTest(place, "xmpp1", new HashMap<>());
                NodeUnderTest second = new NodeUnderTest(place, "xmpp2", new HashMap<>())) {
            first.start().awaitServing();
            second.start().awaitServing().join(first);
            long before = Long.parseLong(field(first, "sinceLeaderChangeMillis"));

            // The first reply can be too late for the command that has asked for it.
            NodeUnderTest.until(
                    "both name the same time",
                    () -> field(first, "lastLeaderChange").equals(field(second, "lastLeaderChange")));
            assertEquals(field(first, "term"), field(second, "term"));
            assertTrue(Long.parseLong(field(second, "sinceLeaderChangeMillis")) >= before);
        }
    }

    private static String field(NodeUnderTest node, String name) throws IOException {
        return node.run("xmpp cluster status --json").replaceFirst("(?s).*?\"" + name + "\":([^,]+),.*", "$1");
    }
}
