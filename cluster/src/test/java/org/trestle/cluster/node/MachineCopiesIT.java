package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.cluster.node.LoopbackCluster.address;
import static org.trestle.cluster.node.LoopbackCluster.await;
import static org.trestle.cluster.node.LoopbackCluster.put;
import static org.trestle.cluster.node.LoopbackCluster.text;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.HistoryFork;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.testing.Directories;

/** Restores, clones and moves the machines of a cluster, and repairs it with the commands that its status names. */
@Tag("slow")
final class MachineCopiesIT {
    private static final int CLONE = 9;

    @TempDir
    Path data;

    private final LoopbackCluster nodes = new LoopbackCluster();
    private final Map<Integer, ClusterNode> running = new HashMap<>();
    private List<Placement> layout = List.of(Placement.NONE, Placement.NONE, Placement.NONE);

    @AfterEach
    void stopAll() {
        nodes.close();
    }

    @Test
    void theIntactNodeCanReplaceTheHistoryOfARestoredMajority() throws Exception {
        restoreTwoMachines();
        stop(1, 2); // They must still accept the choice after a restart.

        var kept = node(3).keepHistory(step -> {});
        awaitStatus(3, status -> status.peers().size() == 1);
        start(1, 2);
        await(kept);

        assertAllHave("after the snapshot", "after the restore");
        assertTrue(Files.exists(data.resolve("n1/cluster.superseded/log")));
    }

    @Test
    void aRestoredMajorityCanKeepItsHistoryWithoutInterruption() throws Exception {
        restoreTwoMachines();
        AtomicBoolean interrupted = watchForOutage(1);

        await(node(1).keepHistory(step -> {}));

        assertAllHave("after the restore", "after the snapshot");
        assertTrue(Files.exists(data.resolve("n3/cluster.superseded/log")));
        assertFalse(interrupted.get());
        assertThrows(MembershipException.class, () -> await(node(1).keepHistory(step -> {})));
    }

    private void restoreTwoMachines() throws Exception {
        form();
        snapshot(1, 2);
        put(node(3), "users", "after the snapshot");
        stop(1, 2, 3);
        restore(1, 2);
        start(1, 2);
        awaitServing(1, 2);
        put(node(1), "users", "after the restore");
        start(3);

        awaitFork(3, List.of("n3"), List.of("n1", "n2"));
        awaitFork(1, List.of("n1", "n2"), List.of("n3"));
        awaitFork(2, List.of("n1", "n2"), List.of("n3"));
        nodes.until(() -> text(node(3), "users", "after the snapshot").equals("(none)") ? "n3 hides its state" : "");
        assertFalse(node(3).serving());
        assertEquals(2, node(1).status().votersUp());
    }

    @Test
    void restoredMachinesThatFindTheIntactNodeCatchUp() throws Exception {
        form();
        snapshot(1, 2);
        put(node(3), "users", "after the snapshot");
        stop(1, 2);
        restore(1, 2);
        start(1, 2);

        assertAllHave("after the snapshot", "anything else");
    }

    @Test
    void theRunningMemberWinsAndTheCloneStaysOut() throws Exception {
        form();
        snapshot(2);
        AtomicBoolean interrupted = watchForOutage(2);
        startClone(2);

        awaitStatus(CLONE, ClusterStatus::isClone);
        awaitStatus(1, status -> status.clones().size() == 1);
        assertEquals(node(2).self(), node(1).status().clones().get(0).original());
        put(node(2), "users", "beside the clone");
        assertFalse(interrupted.get());

        NodeId original = node(2).self();
        stop(2);
        nodes.sees(node(1), original, false);
        start(2);
        awaitServing(2);
        assertFalse(node(CLONE).serving());
        stop(CLONE);
        assertAllHave("beside the clone", "anything else");
    }

    @Test
    void aCloneThatStartsWhileTheOriginalIsDownHasItsPlaceUntilItStops() throws Exception {
        form();
        snapshot(2);
        stop(2);
        startClone(2);
        awaitServing(CLONE);
        put(node(CLONE), "users", "on the clone");

        start(2);
        awaitStatus(2, ClusterStatus::isClone);
        assertTrue(node(CLONE).serving());
        stop(CLONE, 2);
        start(2);

        assertAllHave("on the clone", "anything else");
    }

    @Test
    void allAddressesChangeAndTwoNodesGetEachOthers() throws Exception {
        form();
        put(node(1), "users", "before the move");
        Map<Integer, Integer> hosts = Map.of(1, 2, 2, 1, 3, 7);
        Map<NodeId, NodeAddress> addresses = new HashMap<>();
        hosts.forEach((number, host) -> addresses.put(node(number).self(), address(host)));
        stop(1, 2, 3);
        for (int number : hosts.keySet()) {
            startAt(number, hosts.get(number));
        }

        for (ClusterNode node : running.values()) {
            await(node.relocate(addresses));
        }
        assertAllHave("before the move", "anything else");

        stop(1, 2, 3);
        for (int number : hosts.keySet()) {
            startAt(number, hosts.get(number));
        }
        assertAllHave("before the move", "anything else");
        node(1).status().peers().forEach(peer -> assertEquals(addresses.get(peer.id()), peer.cluster()));
    }

    @Test
    void twoSitesThatHaveBothTakenOverFindEachOther() throws Exception {
        layout = List.of(new Placement("east", false), new Placement("west", false));
        form();
        awaitStatus(1, status -> status.peers().get(1).placement().equals(layout.get(1)));
        stop(1, 2);
        for (int number = 1; number <= 2; number++) {
            start(number);
            await(node(number).siteRecovery().takeOver(step -> {}));
            put(node(number), "users", "only on n" + number);
            stop(number);
        }
        start(1, 2);

        awaitFork(1, List.of("n1"), List.of("n2"));
        awaitFork(2, List.of("n2"), List.of("n1"));
        MembershipException refusal = assertThrows(
                MembershipException.class, () -> await(node(2).siteRecovery().rejoin(step -> {})));
        assertTrue(String.valueOf(refusal.getMessage()).contains(HistoryFork.REMEDY), refusal::getMessage);
        await(node(1).keepHistory(step -> {}));

        assertAllHave("only on n1", "only on n2");
        assertEquals(List.of(), node(2).siteRecovery().formerMembers());
    }

    private void form() throws Exception {
        start(1);
        await(node(1).initialize(step -> {}));
        for (int number = 2; number <= layout.size(); number++) {
            start(number);
            LoopbackCluster.join(node(number), node(1), true);
        }
        nodes.agree(running.values().toArray(ClusterNode[]::new));
    }

    private void assertAllHave(String kept, String discarded) throws Exception {
        nodes.agree(running.values().toArray(ClusterNode[]::new));
        for (ClusterNode node : running.values()) {
            await(node.tables().barrier());
            assertEquals(kept, text(node, "users", kept));
            assertEquals("(none)", text(node, "users", discarded));
            assertNull(node.status().fork());
        }
    }

    private void awaitFork(int number, List<String> own, List<String> other) throws Exception {
        awaitStatus(
                number,
                status -> status.fork() != null
                        && status.fork().own().names().equals(own)
                        && status.fork().other().names().equals(other));
    }

    private void awaitStatus(int number, Predicate<ClusterStatus> condition) throws Exception {
        nodes.until(() -> {
            ClusterStatus status = node(number).status();
            return condition.test(status) ? "" : status.toString();
        });
    }

    private void awaitServing(int... numbers) throws Exception {
        for (int number : numbers) {
            awaitStatus(number, status -> node(number).serving());
        }
    }

    private AtomicBoolean watchForOutage(int number) {
        AtomicBoolean interrupted = new AtomicBoolean();
        node(number).onServing(serves -> interrupted.compareAndSet(false, !serves));
        return interrupted;
    }

    private void snapshot(int... numbers) throws Exception {
        for (int number : numbers) {
            stop(number);
            Directories.copy(data.resolve("n" + number), data.resolve("snapshot" + number));
            start(number);
            awaitServing(number);
        }
    }

    private void restore(int... numbers) throws Exception {
        for (int number : numbers) {
            DurableFiles.deleteTree(data.resolve("n" + number));
            DurableFiles.rename(data.resolve("snapshot" + number), data.resolve("n" + number));
        }
    }

    private void startClone(int original) throws Exception {
        running.put(CLONE, nodes.open(nodes.settings(data.resolve("snapshot" + original), CLONE)));
    }

    private void start(int... numbers) throws Exception {
        for (int number : numbers) {
            startAt(number, number);
        }
    }

    private void startAt(int number, int host) throws Exception {
        ClusterSettings settings = nodes.settings(data.resolve("n" + number), host);
        running.put(number, nodes.open(settings.withPlacement(layout.get(number - 1))));
    }

    private void stop(int... numbers) throws Exception {
        for (int number : numbers) {
            await(running.remove(number).close());
        }
    }

    private ClusterNode node(int number) {
        return running.get(number);
    }
}
