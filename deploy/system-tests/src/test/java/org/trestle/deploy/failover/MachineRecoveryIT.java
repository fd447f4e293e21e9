package org.trestle.deploy.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jivesoftware.smack.packet.Message;
import org.jivesoftware.smackx.mam.MamManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.diagnostics.Advice;
import org.trestle.deploy.histories.StoredContent;
import org.trestle.deploy.history.HistoryEvent;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.history.HistoryFile;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.TestClient;

/**
 * Follows {@code docs/how-to/shared-machine.md} on real nodes. Each scenario runs the command that the node
 * recommends, and must end with a cluster that has no alarm and all data of the history that was kept.
 */
@Tag("system")
@Timeout(600)
final class MachineRecoveryIT {
    private static final String USER = "hal";
    private static final String FRIEND = "ivy";
    private static final String NO_ALARMS = "this node sees no active alarms\n";

    @TempDir
    Path directory;

    private final TestResources closing = new TestResources();
    private ProcessCluster cluster;
    private HistoryFile history;
    private StoredContent content;

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    void theIntactNodeKeepsItsHistoryAndTheRestoredOnesRejoin() throws Exception {
        restoreTwoMachines();

        followTheAlarm(cluster.node(3));

        assertHealthyWith(cluster.nodes(), "before the snapshot", "after the snapshot");
        assertTrue(cluster.node(1).list("xmpp", "user", "list").contains("joe@"));
    }

    @Test
    void theRestoredMajorityKeepsItsHistoryAndTheOtherNodeSetsItsFilesAside() throws Exception {
        restoreTwoMachines();

        try (TestClient connected = TestClient.login(cluster.node(1), USER, USER, "stays")) {
            followTheAlarm(cluster.node(2));
            assertTrue(connected.open());
        }

        assertHealthyWith(cluster.nodes(), "before the snapshot", "after the restore");
        assertFalse(cluster.node(3).list("xmpp", "user", "list").contains("joe@"));
        try (Stream<Path> files = Files.list(cluster.node(3).directory().resolve("store"))) {
            assertTrue(files.anyMatch(file -> file.toString().endsWith(".superseded")));
        }
    }

    private void restoreTwoMachines() throws Exception {
        form(3);
        chat(cluster.node(3), "before the snapshot");
        List<MachineSnapshot> snapshots =
                List.of(MachineSnapshot.of(cluster.node(1)), MachineSnapshot.of(cluster.node(2)));
        NodeProcess intact = cluster.node(3);
        cluster.addUser("joe", "joe");
        chat(intact, "after the snapshot");
        for (NodeProcess node : cluster.nodes()) {
            node.kill();
        }
        for (MachineSnapshot snapshot : snapshots) {
            snapshot.restore();
            snapshot.node().start();
        }
        awaitServing(cluster.node(1));
        chat(cluster.node(1), "after the restore");
        intact.start();

        for (NodeProcess node : cluster.nodes()) {
            awaitOutput(node, "node1, node2 have \\d+ log entries", "xmpp", "cluster", "status");
            awaitOutput(node, "node3 has \\d+ log entries", "xmpp", "cluster", "status");
        }
        String status = cluster.status(cluster.node(1));
        assertTrue(status.contains("2 of 3 up"), status);
        assertFalse(intact.listens());
        awaitOutput(intact, "joe@", "xmpp", "user", "list");
        awaitOutput(intact, "store is intact \\([1-9]\\d* records\\).*two histories", "xmpp", "store", "verify");
        awaitOutput(intact, "xmpp cluster keep-history", "xmpp", "doctor");
    }

    @Test
    void ofTwoSitesThatHaveTakenOverOneRejoinsTheOther() throws Exception {
        form(2, "trestle.site = east", "trestle.site = west");
        cluster.node(1).command("site", "redundancy", "optional");
        chat(cluster.node(1), "before the link failed");
        for (NodeProcess node : cluster.nodes()) {
            node.stop();
        }
        for (NodeProcess node : cluster.nodes()) {
            node.start();
            node.awaitConsole();
            node.command("site", "takeover", "--force");
            awaitServing(node);
            chat(node, "only on " + node);
            node.stop();
        }
        for (NodeProcess node : cluster.nodes()) {
            node.start();
        }
        awaitOutput(cluster.node(1), "node2 .*has taken over too", "site", "status");

        followTheAlarm(cluster.node(2));

        assertHealthyWith(cluster.nodes(), "before the link failed", "only on node2");
    }

    @Test
    void aCloneIsRefusedAndAllAddressesCanChange() throws Exception {
        form(3);
        chat(cluster.node(1), "before the move");
        NodeProcess original = cluster.follower();
        try (TestClient connected = TestClient.login(original, USER, USER, "stays")) {
            NodeProcess clone = MachineSnapshot.of(original).startClone("127.0.0.9");
            closing.add(clone::kill);
            awaitOutput(clone, "this machine is a clone", "xmpp", "doctor");
            awaitOutput(cluster.leader(), "a clone of the node " + original + " runs at", "xmpp", "alarms");
            chat(original, "beside the clone");
            assertFalse(clone.listens());
            clone.kill();
            assertTrue(connected.open());
        }

        List<NodeProcess> moved = new ArrayList<>();
        List<String> command = new ArrayList<>(List.of("xmpp", "cluster", "relocate"));
        for (NodeProcess old : cluster.nodes()) {
            old.stop();
            String address = "127.0.0." + (11 + moved.size());
            moved.add(new NodeProcess(old.directory(), old.name(), address, old.clientPort(), List.of()));
            command.add(old.name() + "=" + address);
        }
        for (NodeProcess node : moved) {
            closing.add(node::kill);
            node.start();
        }
        for (NodeProcess node : moved) {
            awaitOutput(node, "State: ", "xmpp", "cluster", "status");
        }
        awaitOutput(moved.get(0), "run \"xmpp cluster relocate ", "xmpp", "cluster", "status");
        moved.forEach(node -> node.command(command.toArray(String[]::new)));

        assertHealthyWith(moved, "before the move", "beside the clone");
    }

    private void form(int size, String... options) throws Exception {
        List<String> hosts =
                Stream.of(1, 2, 3, 9, 11, 12, 13).map(i -> "127.0.0." + i).toList();
        cluster = closing.add(
                ProcessCluster.of(size, Ports.free(NodeProcess.PORTS, hosts), i -> hosts.get(i - 1), i -> List.of()));
        for (int i = 0; i < options.length; i++) {
            cluster.node(i + 1).configure(options[i]);
        }
        cluster.form();
        cluster.addUser(USER, USER);
        cluster.addUser(FRIEND, FRIEND);
        cluster.addUser(StoredContent.USER, StoredContent.PASSWORD);
        history = closing.add(new HistoryFile(directory.resolve("history")));
        content = new StoredContent(history, 1);
        cluster.nodes().forEach(content::store);
    }

    /** Runs the command in the remedy for the two histories, which must first show the loss. */
    private static void followTheAlarm(NodeProcess node) {
        String command = Advice.await(node, "xmppClusterHistoryForked").lastCommand();
        AdminSocket.Answer preview = Objects.requireNonNull(node.tryCommand(command.split(" ")));
        assertFalse(preview.succeeded());
        assertTrue(preview.text().contains("Nothing was changed"), preview::text);
        Advice.run(node, command + " --force");
    }

    private void assertHealthyWith(List<NodeProcess> nodes, String... messages) throws Exception {
        String all = nodes.size() + " of " + nodes.size();
        for (NodeProcess node : nodes) {
            awaitServing(node);
            awaitOutput(node, all + " up", "xmpp", "cluster", "status");
            awaitOutput(node, all + " copies complete", "xmpp", "store", "status");
        }
        for (NodeProcess node : nodes) {
            assertEquals(List.of(messages), archive(node), node::name);
            awaitOutput(node, "^(?s)(?!.*not compared).*its digests match", "xmpp", "store", "verify");
            content.read(node);
        }
        history.close();
        assertEquals(events(EventType.STORED), events(EventType.FINDS));
        awaitOutput(nodes.get(0), "^" + NO_ALARMS, "xmpp", "alarms");
    }

    private Set<List<String>> events(EventType type) throws Exception {
        return Files.readAllLines(directory.resolve("history")).stream()
                .map(line -> HistoryEvent.parse(1, line))
                .filter(event -> event.type() == type)
                .map(HistoryEvent::arguments)
                .collect(Collectors.toSet());
    }

    /** Sends a message, which is committed when its recipient has it. */
    private static void chat(NodeProcess node, String text) throws Exception {
        try (TestClient sender = TestClient.login(node, USER, USER, "r");
                TestClient recipient = TestClient.login(node, FRIEND, FRIEND, "r")) {
            sender.message(recipient.connection().getUser().toString(), text);
            recipient.awaitBody(text);
        }
    }

    private static List<String> archive(NodeProcess node) throws Exception {
        try (TestClient client = TestClient.login(node, FRIEND, FRIEND, "reader")) {
            MamManager archive = MamManager.getInstanceFor(client.connection());
            assertTrue(archive.isSupported());
            return archive.queryArchive(MamManager.MamQueryArgs.builder().build()).getMessages().stream()
                    .map(Message::getBody)
                    .toList();
        }
    }

    private static void awaitServing(NodeProcess node) {
        node.awaitConsole();
        Await.untilTrue(Await.TIMEOUT, () -> node + " serves: " + node.tail(), node::listens);
    }

    private static void awaitOutput(NodeProcess node, String regex, String... command) {
        Pattern pattern = Pattern.compile(regex);
        Await.untilTrue(Await.TIMEOUT, () -> node + " prints " + regex + ": " + node.tryCommand(command), () -> {
            AdminSocket.Answer answer = node.tryCommand(command);
            return answer != null && pattern.matcher(answer.text()).find();
        });
    }
}
