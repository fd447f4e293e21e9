package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.trestle.operations.backup.BackupTerminal.assertContains;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.io.OutboundGate;
import org.trestle.cluster.api.TestStatus;
import org.trestle.edge.TestEdge;
import org.trestle.edge.protocol.TunnelIdentity;
import org.trestle.feature.edge.EdgeRecord;
import org.trestle.feature.edge.EdgeStore;
import org.trestle.feature.support.InMemoryMembers;
import org.trestle.operations.backup.BackupTerminal;
import org.trestle.operations.backup.FormerMemberProbe;
import org.trestle.operations.backup.TrialIsolation;
import org.trestle.testing.RefusingPort;

/** A real node restores a backup as a trial. One port stands for everything outside the cluster. */
@Tag("slow")
final class TrialRestoreTest {
    private static final String TRIAL = "backup restore night --trial";

    private final BackupTerminal terminal = new BackupTerminal();

    @TempDir
    Path place;

    private ServerSocketChannel outside;
    private InetSocketAddress address;
    private FakeNode original;

    @BeforeEach
    void takeBackup() throws Exception {
        outside = ServerSocketChannel.open().bind(new InetSocketAddress("127.0.0.1", 0));
        outside.configureBlocking(false);
        address = (InetSocketAddress) outside.getLocalAddress();
        original = new FakeNode(place.resolve("original"));
        terminal.run(original.commands(), 0, "xmpp domain example.com");
        terminal.run(original.commands(), 0, "xmpp user add ann");
        terminal.run(original.commands(), 0, "call webhook set https://" + hostAndPort() + "/secret-path");
        new EdgeStore(original.tables)
                .put(new EdgeRecord(
                        "dmz1", address, "00", TunnelIdentity.create("cluster", new SecureRandom()), false));
        // A real restore asks the former member, whose address must therefore belong to this test.

        NodeAddress member = new NodeAddress("127.0.0.1", RefusingPort.shared());
        original.status = TestClusterStatuses.alone(
                TestStatus.peer(FakeNode.SELF, "xmpp1", member, member, true, true, Duration.ZERO));
        terminal.run(original.commands(), 0, "backup snapshot night");
    }

    @AfterEach
    void closePort() throws IOException {
        outside.close();
    }

    private String hostAndPort() {
        return "127.0.0.1:" + address.getPort();
    }

    private Node startSpare(int base) throws Exception {
        return RunningNodeFixture.startNode(place, base, """
                domain = example.com
                alarms.webhook.url = "https://%s/alarms"
                alarms.mail { server = "127.0.0.1", port = %d, from = "a@example.com", to = ["b@example.com"] }
                alarms.gather = 1 h
                """.formatted(hostAndPort(), address.getPort()));
    }

    @Test
    void aTrialContactsNothingEvenAfterARestart() throws Exception {
        int base = SshConsoleFixture.freePort();
        try (Node spare = startSpare(base)) {
            String restored = terminal.run(spare.commands(), 0, TRIAL);

            assertContains("a real restore would contact the edge dmz1", restored);
            assertContains("a real restore would contact the recipients of its alarms (mail by", restored);
            assertIsolated(spare);
            TestEdge.eventually("the mark is on disk", () -> Files.exists(place.resolve("data/trial-restore")));
        }
        assertFalse(OutboundGate.isClosed());
        try (Node spare = startSpare(base)) {
            assertIsolated(spare);
            assertContains(
                    "this node has the trial", terminal.run(spare.commands(), 1, "backup restore night --force"));
        }
        assertNull(outside.accept());
    }

    private void assertIsolated(Node spare) throws Exception {
        for (String command : List.of(
                "xmpp alarms test",
                "call webhook test",
                "xmpp upload s3 enable https://%s/files key",
                "backup schedule set https://%s/backups key",
                "xmpp ldap set example.com --url ldaps://%s --base dc=example",
                "xmpp oidc set --issuer https://%s --client-id trestle --secret-file secret")) {
            terminal.save("secret", "a long enough secret");
            assertContains(
                    OutboundGate.REFUSAL, terminal.run(spare.commands(), 1, command.replace("%s", hostAndPort())));
        }
        assertContains(OutboundGate.REFUSAL, terminal.run(spare.commands(), 0, "edge status"));
        assertContains("ann@example.com", terminal.run(spare.commands(), 0, "xmpp user list"));
        assertNull(outside.accept());
    }

    @Test
    void theMarkOnDiskIsolatesANodeUntilItServesAnotherCluster() throws Exception {
        Path mark =
                Files.createFile(Files.createDirectory(place.resolve("data")).resolve("trial-restore"));
        InMemoryMembers.Member member = new InMemoryMembers().add();
        member.up = false;
        try (TrialIsolation isolation = new TrialIsolation(member, mark.getParent(), new SimpleMeterRegistry())) {
            assertThrows(IOException.class, OutboundGate::requireOpen, isolation::toString);
        }

        try (Node node = startSpare(SshConsoleFixture.freePort())) {
            TestEdge.eventually("the gate is open", () -> !OutboundGate.isClosed());
            assertFalse(Files.exists(mark), node::toString);
        }
    }

    @Test
    void aRealRestoreNamesWhatItContacts() throws Exception {
        try (Node spare = startSpare(SshConsoleFixture.freePort())) {
            String restored = terminal.run(spare.commands(), 0, "backup restore night");

            assertContains("the restored cluster contacts the edge dmz1 (" + hostAndPort() + ")", restored);
            assertContains("the restored cluster contacts the webhook for calls at 127.0.0.1", restored);
            assertFalse(restored.contains("secret-path"), restored);
            TestEdge.eventually("the node dials the edge", () -> {
                try (SocketChannel tunnel = outside.accept()) {
                    return tunnel != null;
                }
            });
        }
    }

    @Test
    void aRealRestoreWaitsUntilTheOriginalHasStopped() throws Exception {
        Map<String, byte[]> files = new HashMap<>();
        try (NodeUnderTest spare =
                new NodeUnderTest(place, "spare", files).start().awaitServing()) {
            try (NodeUnderTest live =
                    new NodeUnderTest(place, "live", files).start().awaitServing()) {
                live.run("xmpp domain example.com");
                live.run("xmpp user add ann");
                live.run("backup snapshot live");

                NodeUnderTest.Result refused = spare.attempt("backup restore live --force");
                assertEquals(1, refused.exit());
                assertContains("still runs on live (127.0.0.1:" + live.clusterPort + ")", refused.toString());
                assertFalse(spare.run("xmpp user list").contains("ann@"));
                live.run("backup restore live"); // A node does not stand in its own way.
            }
            spare.run("backup restore live");
            assertContains("ann@example.com", spare.run("xmpp user list"));
        }
    }

    @Test
    void anOriginalWhoseClusterPortIsClosedIsKnownByItsCertificate() throws Exception {
        Map<String, byte[]> files = new HashMap<>();
        try (NodeUnderTest live =
                        new NodeUnderTest(place, "live", files).start().awaitServing();
                NodeUnderTest spare =
                        new NodeUnderTest(place, "spare", files).start().awaitServing()) {
            live.run("xmpp domain example.com");
            NodeAddress closed = new NodeAddress("127.0.0.1", RefusingPort.shared());
            NodeAddress open = new NodeAddress("127.0.0.1", live.clientPort);
            original.status = TestClusterStatuses.alone(
                    TestStatus.peer(FakeNode.SELF, "xmpp1", closed, open, true, true, Duration.ZERO));
            terminal.run(original.commands(), 0, "backup snapshot unrelated");
            NodeUnderTest.until(
                    "the client port answers",
                    () -> new FormerMemberProbe(InstantSource.system()).certificateAt(open, "example.com") != null);
            for (String name : List.of("tls/self.key", "tls/self.crt")) {
                Files.copy(live.data.resolve(name), place.resolve("original").resolve(name));
            }
            terminal.run(original.commands(), 0, "backup snapshot same");

            assertContains(
                    "still runs on xmpp1", terminal.run(spare.node().commands(), 1, "backup restore same --force"));
            terminal.run(spare.node().commands(), 0, "backup restore unrelated --force");
        }
    }

    @Test
    void aNodeThatIsInUseDoesNotBecomeATrial() throws IOException {
        assertContains("a trial needs a new node", terminal.run(original.commands(), 1, TRIAL + " --force"));
    }
}
