package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.cluster.node.LoopbackCluster.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.SiteRecovery.TakeoverPlan;
import org.trestle.cluster.membership.MembershipMetadataTable;
import org.trestle.testing.Directories;

/** A site continues after the loss of the other, which then cannot serve with its old state and rejoins. */
@Tag("slow")
final class TakeoverIT {
    private static final Placement EAST = new Placement("east", false);
    private static final Placement WEST = new Placement("west", false);
    private static final Placement WITNESS = new Placement("", true);

    @TempDir
    Path data;

    private final LoopbackCluster nodes = new LoopbackCluster();
    private final Map<Integer, ClusterNode> running = new HashMap<>();
    private List<Placement> layout = List.of();

    @AfterEach
    void stopAll() {
        nodes.close();
    }

    @Test
    void theMinorityTakesOverFromItsNewestLogAndTheMajorityRejoins() throws Exception {
        form(EAST, EAST, EAST, WEST, WEST);
        assertRefused("has a quorum", node(4).siteRecovery().planTakeover());
        stop(5);
        LoopbackCluster.put(node(4), "users", "carol");
        stop(1, 2);
        awaitFenced(3, 4);
        assertRefused("node n3 (" + node(3).self() + ") is not in this site and still answers", plan(4));
        stop(3);
        start(5);

        TakeoverPlan plan = await(plan(5));
        assertEquals("n4", plan.source().member().name());
        assertEquals(
                List.of("n1", "n2", "n3"),
                plan.lost().stream().map(ClusterStatus.Peer::name).toList());
        assertTrue(plan.mayLoseAcknowledgedChanges());
        await(node(5).siteRecovery().takeOver(step -> {}));
        nodes.agree(node(4), node(5));
        assertEquals("carol", LoopbackCluster.text(node(5), "users", "carol"));
        LoopbackCluster.put(node(5), "users", "dave");

        // The old majority returns while it cannot reach the other site.
        stop(4, 5);
        AtomicBoolean served = start(1, 2, 3);
        awaitNotice("trestle site resume", 1, 2, 3);
        start(4, 5);
        awaitNotice("trestle site rejoin", 1, 2, 3);
        stop(1);
        start(1);
        assertTrue(String.valueOf(node(1).status().notice()).startsWith("site west took over"));
        assertRefused("superseded", node(1).siteRecovery().resumeAlone());
        assertRefused("already superseded", plan(1));
        assertFalse(served.get());

        await(node(2).siteRecovery().rejoin(step -> {}));
        nodes.agree(running.values().toArray(ClusterNode[]::new));
        assertEquals("dave", LoopbackCluster.text(node(1), "users", "dave"));
        assertTrue(Files.exists(data.resolve("n1/cluster.superseded/log")));
        nodes.until(() -> MembershipMetadataTable.invitations(node(4).tables()).isEmpty() ? "" : "still invited");
    }

    @Test
    @Tag("extended")
    void aMajoritySiteServesAloneOnlyAfterAShortRestartOrAConfirmation() throws Exception {
        form(EAST, EAST, WEST);
        stop(3, 2);
        start(2);
        await(awaitServing(2));

        stop(1, 2);
        AtomicBoolean served = start(1, 2);
        awaitNotice("trestle site resume", 1, 2);
        assertFalse(served.get());
        await(node(1).siteRecovery().resumeAlone());
        await(awaitServing(2));
    }

    @Test
    @Tag("extended")
    void aSiteAndTheWitnessThatReturnTogetherDoNotServe() throws Exception {
        form(EAST, WEST, WITNESS);
        stop(1, 3);
        awaitFenced(2);
        await(node(2).siteRecovery().takeOver(step -> {}));

        AtomicBoolean served = start(1, 3);
        awaitNotice("site west took over", 1, 3);
        assertFalse(served.get());
        await(node(1).siteRecovery().rejoin(step -> {}));
        nodes.until(() -> node(2).status().voters() == 3 ? "" : node(3).status().toString());

        // With one member missing, two locations go on by themselves after a cold start.
        nodes.until(() -> Files.exists(data.resolve("n3/cluster.superseded")) ? "" : "the witness is joining");
        stop(1, 2, 3);
        start(1, 3);
        await(awaitServing(1));
    }

    /** Copies the data directory before each step, which is what a crash there would leave, and starts from each copy. */
    @Test
    @Tag("extended")
    void aCrashAtAnyStepLeavesTheOldMemberOrTheCompleteNewCluster() throws Exception {
        form(EAST, EAST, WEST, WEST);
        LoopbackCluster.put(node(3), "users", "carol");
        NodeId oldId = node(3).self();
        stop(1, 2, 3, 4);
        Map<String, Path> images = new LinkedHashMap<>();
        running.put(3, nodes.open(settings(data.resolve("n3"), 3), step -> {
            Path image = data.resolve("image" + images.size());
            images.put(step, image);
            Directories.copy(data.resolve("n3"), image);
        }));
        await(node(3).siteRecovery().takeOver(step -> {}));
        stop(3);

        boolean decided = false;
        for (Map.Entry<String, Path> image : images.entrySet()) {
            decided |= image.getKey().equals("takeover: restart");
            ClusterNode restarted = nodes.open(settings(image.getValue(), 3));
            assertEquals(decided, !restarted.self().equals(oldId), image.getKey());
            if (decided) {
                CompletableFuture<String> carol = new CompletableFuture<>();
                restarted.onServing(serves -> {
                    if (serves) {
                        carol.complete(LoopbackCluster.text(restarted, "users", "carol"));
                    }
                });
                assertEquals("carol", await(carol), image.getKey());
                assertEquals(3, restarted.siteRecovery().formerMembers().size(), image.getKey());
                assertTrue(restarted.status().clustered(), image.getKey());
                assertNull(restarted.status().notice(), image.getKey());
            } else {
                assertEquals(4, restarted.status().voters(), image.getKey());
            }
            await(restarted.close());
        }
        assertTrue(decided);

        // A node of the surviving site that was down during the takeover joins by itself.
        start(3, 4);
        nodes.until(() -> node(3).status().voters() == 2 ? "" : node(4).status().toString());
        nodes.agree(node(3), node(4));
        assertEquals(List.of("n1", "n2"), await(node(4).siteRecovery().forget("east")));
        assertEquals(List.of(), node(4).siteRecovery().formerMembers());
    }

    private void form(Placement... placements) throws Exception {
        layout = List.of(placements);
        start(1);
        await(node(1).initialize(step -> {}));
        for (int number = 2; number <= layout.size(); number++) {
            start(number);
            LoopbackCluster.join(node(number), node(1), true);
        }
        nodes.until(() -> running.values().stream()
                        .allMatch(node -> layout.equals(node.status().peers().stream()
                                .map(ClusterStatus.Peer::placement)
                                .toList()))
                ? ""
                : "the sites are not known everywhere");
    }

    private ClusterSettings settings(Path directory, int number) {
        return nodes.settings(directory, number, Duration.ofSeconds(2)).withPlacement(layout.get(number - 1));
    }

    /** Starts the nodes, and returns a flag that is set when any of them serves. */
    private AtomicBoolean start(int... numbers) throws Exception {
        AtomicBoolean served = new AtomicBoolean();
        for (int number : numbers) {
            running.put(number, nodes.open(settings(data.resolve("n" + number), number)));
            node(number).onServing(serves -> served.compareAndSet(false, serves));
        }
        return served;
    }

    private void stop(int... numbers) throws Exception {
        for (int number : numbers) {
            await(running.remove(number).close());
        }
    }

    private ClusterNode node(int number) {
        return running.get(number);
    }

    private CompletionStage<TakeoverPlan> plan(int number) {
        return node(number).siteRecovery().planTakeover();
    }

    private CompletionStage<Void> awaitServing(int number) {
        CompletableFuture<Void> serves = new CompletableFuture<>();
        node(number).onServing(now -> {
            if (now) {
                serves.complete(null);
            }
        });
        return serves;
    }

    private void awaitFenced(int... numbers) throws Exception {
        for (int number : numbers) {
            nodes.until(() -> node(number).serving() ? "n" + number + " serves" : "");
        }
    }

    private void awaitNotice(String text, int... numbers) throws Exception {
        for (int number : numbers) {
            nodes.until(() -> String.valueOf(node(number).status().notice()).contains(text)
                    ? ""
                    : node(number).status().toString());
        }
    }

    private static void assertRefused(String reason, CompletionStage<?> command) {
        String message = String.valueOf(
                assertThrows(MembershipException.class, () -> await(command)).getMessage());
        assertTrue(message.contains(reason), message);
    }
}
