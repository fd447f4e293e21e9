package org.trestle.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.edge.protocol.ControlCodec;
import org.trestle.edge.protocol.ControlMessage;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.edge.protocol.EnrollmentToken;
import org.trestle.edge.protocol.TunnelIdentity;

/** Verifies which clusters an edge admits on its tunnel port. */
@Tag("slow")
final class EnrollmentTest {
    private static final TunnelIdentity CLUSTER = TunnelIdentity.create("cluster", new SecureRandom());
    private static final TunnelIdentity OTHER = TunnelIdentity.create("other", new SecureRandom());
    private static final ControlMessage HELLO = new ControlMessage.Hello(ControlMessage.VERSION, "a", "1", "a", "");

    private TestEdge edge;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        edge = new TestEdge(directory, "turn.enabled = false");
    }

    @AfterEach
    void stop() throws Exception {
        edge.close();
    }

    private static ControlMessage enroll(EnrollmentToken token) {
        return new ControlMessage.Enroll(ControlMessage.VERSION, token.secret());
    }

    private void assertAdmitted(TunnelIdentity identity, ControlMessage greeting) throws IOException {
        assertInstanceOf(ControlMessage.Welcome.class, MockNode.greet(edge, identity, greeting));
    }

    private void assertRefused(String cause, TunnelIdentity identity, ControlMessage greeting) throws IOException {
        String reason = assertInstanceOf(ControlMessage.Refused.class, MockNode.greet(edge, identity, greeting))
                .reason();
        assertTrue(reason.contains(cause), reason);
    }

    @Test
    void aTokenEnrollsOneClusterWhichSurvivesARestart() throws Exception {
        assertRefused("not enrolled", CLUSTER, HELLO);
        assertAdmitted(CLUSTER, enroll(edge.token()));
        assertAdmitted(CLUSTER, HELLO);
        edge.close();
        edge.start();

        assertAdmitted(CLUSTER, HELLO);
        assertRefused("already been used", OTHER, enroll(edge.token()));
        assertRefused("wrong key", OTHER, HELLO);
    }

    @Test
    void anInterruptedEnrollmentCanBeRepeatedWithAnotherKey() throws Exception {
        assertAdmitted(OTHER, enroll(edge.token()));
        assertAdmitted(CLUSTER, enroll(edge.token()));

        assertRefused("wrong key", OTHER, HELLO);
        assertAdmitted(CLUSTER, HELLO);
    }

    @Test
    void replacedAndExpiredTokensAreRefused() throws Exception {
        EnrollmentToken replaced = edge.token();
        EnrollmentToken expired =
                edge.reset(Instant.now().minus(EdgeDataDirectory.TOKEN_LIFETIME).minusSeconds(60));

        assertRefused("not the latest", CLUSTER, enroll(replaced));
        assertRefused("expired", CLUSTER, enroll(expired));
    }

    @Test
    void aLinkMustBeginWithAGreetingOfThisVersion() throws Exception {
        assertAdmitted(CLUSTER, enroll(edge.token()));

        assertRefused("version", CLUSTER, new ControlMessage.Hello(ControlMessage.VERSION + 1, "a", "1", "a", ""));
        assertRefused("version", OTHER, new ControlMessage.Revoke());
    }

    @Test
    void aNodeWhoseGreetingLacksFieldsIsToldToUpgrade() throws Exception {
        try (MockNode node = new MockNode(edge, CLUSTER)) {
            // This greeting has a version and three empty texts, and ends before the site.
            node.socket().getOutputStream().write(new byte[] {0, 0, 0, 11, 2, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0});

            String reason =
                    assertInstanceOf(ControlMessage.Refused.class, node.next()).reason();
            assertTrue(reason.endsWith("no longer supports; upgrade the nodes"), reason);
        }
    }

    @Test
    void aResetDisconnectsTheEnrolledCluster() throws Exception {
        assertAdmitted(CLUSTER, enroll(edge.token()));
        try (MockNode node = MockNode.serving(edge, CLUSTER, "a", "a")) {
            EnrollmentToken token = edge.reset(Instant.now());
            assertAdmitted(OTHER, enroll(token));
            assertAdmitted(OTHER, HELLO);

            TestEdge.assertClosed(node.socket());
            assertRefused("wrong key", CLUSTER, HELLO);
        }
    }

    @Test
    void otherProtocolsAndOversizedGreetingsAreClosedAndReported() throws Exception {
        assertAdmitted(CLUSTER, enroll(edge.token()));
        try (Socket browser = new Socket(edge.inner(), TestEdge.TUNNEL);
                MockNode stranger = new MockNode(edge, OTHER);
                MockNode node = MockNode.serving(edge, CLUSTER, "a", "a")) {
            browser.setSoTimeout(TestEdge.TIMEOUT_MILLIS);
            browser.getOutputStream().write("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            TestEdge.assertClosed(browser);
            stranger.send(new ControlMessage.Hello(
                    ControlMessage.VERSION, "a", "1", "n".repeat(ControlCodec.MAX_GREETING_BYTES), ""));
            TestEdge.assertClosed(stranger.socket());

            assertEquals(
                    List.of("it sent an invalid message", "it does not use the tunnel protocol"),
                    node.report().tunnelRefusals().stream()
                            .map(EdgeStatusReport.Activity::label)
                            .toList());
        }
    }
}
