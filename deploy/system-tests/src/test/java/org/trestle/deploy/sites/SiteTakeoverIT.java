package org.trestle.deploy.sites;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.diagnostics.Advice;
import org.trestle.deploy.histories.StoredContent;
import org.trestle.deploy.history.HistoryEvent;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.history.HistoryFile;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;

/** Follows {@code docs/how-to/sites.md} on real nodes, from three nodes without labels to a takeover and the rejoin. */
@Tag("extended")
final class SiteTakeoverIT {
    private final List<NodeProcess> added = new ArrayList<>();

    private void killAddedNodes() throws InterruptedException {
        for (NodeProcess node : added) {
            if (node.alive()) {
                node.kill();
            }
        }
    }

    @Test
    void aClusterGrowsToTwoSitesAndOutlivesOneOfThemAndTheWitness(@TempDir Path directory) throws Exception {
        Path historyFile = directory.resolve("history");
        try (ProcessCluster cluster = ProcessCluster.onLoopback();
                HistoryFile history = new HistoryFile(historyFile)) {
            try {
                walkThrough(cluster, new StoredContent(history, 1));
            } finally {
                killAddedNodes();
            }
        }
        assertEverythingWasFound(historyFile);
    }

    private void walkThrough(ProcessCluster cluster, StoredContent content) throws Exception {
        cluster.form();
        cluster.addUser(StoredContent.USER, StoredContent.PASSWORD);
        List<NodeProcess> east = List.of(cluster.node(1), cluster.node(2));
        for (NodeProcess node : east) {
            node.stop();
            node.configure("trestle.site = east");
            node.start();
            cluster.awaitHealthy();
        }
        NodeProcess west1 = start(cluster, "west1", "trestle.site = west");
        NodeProcess west2 = start(cluster, "west2", "trestle.site = west");
        NodeProcess witness = start(cluster, "witness", "trestle.cluster.witness = true");
        for (NodeProcess node : added) {
            node.awaitConsole();
            cluster.join(node, east.get(0));
        }
        awaitOutput(west1, "(?s)(?!.*(catching up|no answer)).*", "xmpp", "store", "status");
        cluster.node(3).command("xmpp", "cluster", "remove");
        cluster.node(3).kill();
        west1.command("site", "prefer", "east");
        awaitOutput(west1, "(?s)(?!.*LOST)(.*If it fails, the cluster continues){2}.*", "site", "status");
        awaitOutput(west1, "this node sees no active alarms\n", "xmpp", "alarms");
        AdminSocket.Answer doctor = Objects.requireNonNull(west1.tryCommand("xmpp", "doctor"));
        assertFalse(doctor.text().contains("witness"), doctor.text());
        content.store(east.get(0));

        witness.kill();
        // A follower names the cause only if it has tried to connect before the leader's verdict.
        awaitOutput(
                west1,
                "(?s).*the witness witness .* is unreachable(: it was killed or crashed)?, so the loss of a site.*",
                "xmpp",
                "alarms");
        for (NodeProcess node : east) {
            node.kill();
        }
        for (NodeProcess node : List.of(west1, west2)) {
            awaitOutput(node, "(?s)State: NO QUORUM.*trestle site takeover.*", "xmpp", "cluster", "status");
        }
        AdminSocket.Answer plan = Objects.requireNonNull(west2.tryCommand("site", "takeover"));
        assertEquals(1, plan.exit(), plan.text());
        assertTrue(plan.text().contains("Uploads: no file is stored only in another site"), plan.text());
        assertFalse(plan.text().contains("Archives:"), plan.text());
        west2.command("site", "takeover", "--force");
        content.read(west1);
        content.read(west2);
        content.store(west1);
        String rejoin = Advice.await(west1, "siteNotRejoined").commands().get(0);
        assertFalse(west1.command("xmpp", "alarms").contains("upload del"));

        for (NodeProcess node : List.of(east.get(0), east.get(1), witness)) {
            node.start();
        }
        for (NodeProcess node : east) {
            awaitOutput(node, "(?s).*Notice: site west took over.*", "xmpp", "cluster", "status");
            assertFalse(node.listens());
        }
        Advice.run(east.get(0), rejoin);
        awaitOutput(west1, "(?s).*5 of 5 up.*", "xmpp", "cluster", "status");
        content.read(east.get(1));
        awaitOutput(west1, "this node sees no active alarms\n", "xmpp", "alarms");
    }

    private NodeProcess start(ProcessCluster cluster, String name, String options) throws IOException {
        NodeProcess first = cluster.node(1);
        NodeProcess node = new NodeProcess(
                first.directory().resolveSibling(name),
                name,
                "127.0.0." + (4 + added.size()),
                first.clientPort(),
                List.of());
        added.add(node);
        node.configure(options);
        node.start();
        return node;
    }

    private static void awaitOutput(NodeProcess node, String regex, String... command) {
        Await.untilTrue(Await.TIMEOUT, () -> node + " prints " + regex + ": " + node.tryCommand(command), () -> {
            AdminSocket.Answer answer = node.tryCommand(command);
            return answer != null && answer.text().matches(regex);
        });
    }

    private static void assertEverythingWasFound(Path historyFile) throws IOException {
        Set<List<String>> stored = new HashSet<>();
        Set<List<String>> found = new HashSet<>();
        for (String line : Files.readAllLines(historyFile)) {
            HistoryEvent event = HistoryEvent.parse(1, line);
            if (event.type() == EventType.STORED) {
                stored.add(event.arguments());
            } else if (event.type() == EventType.FINDS) {
                found.add(event.arguments());
            }
        }
        assertEquals(4, stored.size());
        assertEquals(stored, found);
    }
}
