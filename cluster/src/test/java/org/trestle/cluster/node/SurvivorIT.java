package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.SiteRecovery.FormerMember;
import org.trestle.cluster.membership.MembershipMetadataTable;
import org.trestle.testing.Directories;

/** A node that has lost its cluster keeps everything on its disk when it leaves, even right after a restart. */
@Tag("slow")
final class SurvivorIT {
    private static final Set<String> OTHERS = Set.of("n1", "n2");

    @TempDir
    Path data;

    private final LoopbackCluster nodes = new LoopbackCluster();
    private ClusterNode one;
    private ClusterNode two;
    private ClusterNode three;

    @BeforeEach
    void start() throws Exception {
        one = nodes.open(nodes.settings(data.resolve("n1"), 1));
        two = nodes.open(nodes.settings(data.resolve("n2"), 2));
        three = nodes.open(nodes.settings(data.resolve("n3"), 3));
        LoopbackCluster.await(one.initialize(progress -> {}));
        LoopbackCluster.join(two, one, true);
        LoopbackCluster.join(three, one, false);
        nodes.agree(one, two, three);
        LoopbackCluster.put(one, "users", "carol");
        LoopbackCluster.await(one.tables().awaitAppliedEverywhere());
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    @Test
    void theLastOfThreeNodesRecoversAllDataAfterARestart() throws Exception {
        LoopbackCluster.await(one.close());
        LoopbackCluster.await(two.close());
        LoopbackCluster.await(three.close());
        three = nodes.open(nodes.settings(data.resolve("n3"), 3));
        assertEquals("carol", LoopbackCluster.text(three, "users", "carol"));
        AtomicInteger silenced = new AtomicInteger();
        Exception refusal = LoopbackCluster.failure(three.evacuate(false, () -> silence(silenced), progress -> {}));
        assertTrue(
                refusal.getMessage().contains("permanently lost, repeat the command with --force"),
                refusal.getMessage());
        assertEquals(0, silenced.get(), "a refusal changes nothing");
        assertNull(LoopbackCluster.failure(three.evacuate(true, () -> silence(silenced), progress -> {})));
        assertEquals(1, silenced.get());
        assertTrue(three.serving());
        assertFalse(three.status().clustered());
        assertEquals("carol", LoopbackCluster.text(three, "users", "carol"));
    }

    @Test
    void theLostMachinesOfARecoveryNeverServeAgainAndRejoinOnlyWithAnInvitation() throws Exception {
        restartThreeAlone(() -> {});
        LoopbackCluster.await(three.evacuate(true, progress -> {}));
        LoopbackCluster.await(three.initialize(progress -> {}));
        assertEquals(List.of(), LoopbackCluster.await(three.siteRecovery().fence(OTHERS, false)));
        LoopbackCluster.put(three, "users", "dave");
        assertEquals(List.of(), MembershipMetadataTable.invitations(three.tables()));

        AtomicBoolean served = new AtomicBoolean();
        one = nodes.open(nodes.settings(data.resolve("n1"), 1));
        two = nodes.open(nodes.settings(data.resolve("n2"), 2));
        for (ClusterNode lost : List.of(one, two)) {
            lost.onServing(serves -> served.compareAndSet(false, serves));
        }
        nodes.until(() ->
                three.formerMembers().stream().filter(FormerMember::fenced).count() == 2
                        ? ""
                        : three.formerMembers().toString());
        assertFalse(served.get());
        LoopbackCluster.await(one.close());
        one = nodes.open(nodes.settings(data.resolve("n1"), 1));
        assertTrue(one.isSuperseded());
        assertTrue(String.valueOf(one.status().notice()).startsWith("the cluster was recovered from node n3"));

        LoopbackCluster.join(one, three, false);
        nodes.until(() ->
                three.formerMembers().size() == 1 ? "" : three.formerMembers().toString());
        assertEquals("dave", LoopbackCluster.text(one, "users", "dave"));
        assertTrue(two.isSuperseded() && Files.exists(data.resolve("n1/cluster.superseded/log")));
    }

    /** Node three leaves by force. The others then return, and write. */
    private void discardThree(AutoCloseable afterLeaving) throws Exception {
        restartThreeAlone(() -> {});
        LoopbackCluster.await(three.evacuate(true, progress -> {}));
        afterLeaving.close();
        startOneAndTwo();
        LoopbackCluster.put(one, "users", "erin");
    }

    private void startOneAndTwo() throws Exception {
        one = nodes.open(nodes.settings(data.resolve("n1"), 1));
        two = nodes.open(nodes.settings(data.resolve("n2"), 2));
        awaitServiceOfOneAndTwo();
    }

    private void awaitServiceOfOneAndTwo() throws Exception {
        nodes.until(() -> one.serving() && two.serving() ? "" : one.status().toString());
    }

    private void awaitEndOfNotices() throws Exception {
        nodes.until(() -> three.formerMembers().stream().noneMatch(FormerMember::notified)
                ? ""
                : three.formerMembers().toString());
    }

    private static String refusal(ClusterNode node, boolean isForced) {
        Exception refusal = LoopbackCluster.failure(
                node.siteRecovery().fence(OTHERS, isForced).thenAccept(fenced -> {}));
        assertNotNull(refusal);
        return refusal.getMessage();
    }

    @Test
    void onlyAForcedOrderFencesAServingClusterAndTheFenceCanBeLifted() throws Exception {
        discardThree(() -> {});
        LoopbackCluster.await(three.initialize(progress -> {}));
        assertTrue(three.formerMembers().stream().noneMatch(FormerMember::notified));
        assertTrue(refusal(three, false).contains("has a quorum and serves"));
        assertFalse(one.isSuperseded() || two.isSuperseded());

        assertEquals(
                List.of("n1", "n2"), LoopbackCluster.await(three.siteRecovery().fence(OTHERS, true)));
        nodes.until(() -> !one.serving() && !two.serving() ? "" : one.status().toString());
        assertTrue(String.valueOf(one.status().notice()).contains("xmpp cluster unfence"));

        // Neither the other fenced member, nor a restart, nor the recovered node brings a lifted fence back.
        assertTrue(LoopbackCluster.await(one.siteRecovery().unfence()));
        LoopbackCluster.await(one.close());
        one = nodes.open(nodes.settings(data.resolve("n1"), 1));
        awaitEndOfNotices();
        assertTrue(LoopbackCluster.await(two.siteRecovery().unfence()));
        awaitServiceOfOneAndTwo();
        assertEquals("erin", LoopbackCluster.text(two, "users", "erin"));
        LoopbackCluster.put(two, "users", "frank");
    }

    @Test
    void anEarlierOrderDoesNotFenceAClusterThatHasContinuedEvenWhileItRestarts() throws Exception {
        discardThree(() -> {
            LoopbackCluster.await(three.siteRecovery().fence(OTHERS, true));
            LoopbackCluster.await(three.close());
        });
        LoopbackCluster.await(one.close());
        LoopbackCluster.await(two.close());
        three = nodes.open(nodes.settings(data.resolve("n3"), 3));
        nodes.until(() -> three.serving() ? "" : three.status().toString());
        assertTrue(three.formerMembers().stream().allMatch(FormerMember::notified));

        one = nodes.open(nodes.settings(data.resolve("n1"), 1));
        awaitEndOfNotices();
        assertTrue(refusal(three, false).contains("has continued since this node left it"));
        two = nodes.open(nodes.settings(data.resolve("n2"), 2));
        awaitServiceOfOneAndTwo();
        assertEquals("erin", LoopbackCluster.text(one, "users", "erin"));
    }

    @Test
    void theRecoveredCopyOfAWorkingMachineFencesNothing() throws Exception {
        restartThreeAlone(() -> Directories.copy(data.resolve("n3"), data.resolve("copy")));
        LoopbackCluster.await(three.close());
        ClusterNode copy = nodes.open(nodes.settings(data.resolve("copy"), 4));
        LoopbackCluster.await(copy.evacuate(true, progress -> {}));
        one = nodes.open(nodes.settings(data.resolve("n1"), 1));
        two = nodes.open(nodes.settings(data.resolve("n2"), 2));
        three = nodes.open(nodes.settings(data.resolve("n3"), 3));
        nodes.agree(one, two, three);

        assertTrue(refusal(copy, true).contains("is a copy of a machine that still serves"));
        assertEquals(List.of(), copy.formerMembers());
        assertFalse(one.isSuperseded() || two.isSuperseded() || three.isSuperseded());
    }

    @Test
    void aRestartedNodeIsLoadedButDoesNotServe() throws Exception {
        long applied = three.fingerprint().index();
        restartThreeAlone(() -> {});
        assertTrue(three.isLoaded());
        assertFalse(three.hasServed() || three.serving());
        assertTrue(three.fingerprint().index() >= applied);
    }

    @Test
    void theStateOnDiskIncludesTheEntriesThatAreNotKnownToBeCommitted() throws Exception {
        restartThreeAlone(() -> Files.delete(data.resolve("n3/cluster/log/history")));
        assertFalse(three.isLoaded());
        assertNotNull(LoopbackCluster.await(three.stateOnDisk()).tables().get("users", "carol"));
        assertNull(three.tables().get("users", "carol"), "a later leader may still replace those entries");

        one = nodes.open(nodes.settings(data.resolve("n1"), 1));
        nodes.until(() -> three.serving() ? "" : three.status().toString());
        assertTrue(three.isLoaded() && three.hasServed());
        assertEquals("carol", LoopbackCluster.text(three, "users", "carol"));
    }

    private void restartThreeAlone(AutoCloseable whileStopped) throws Exception {
        LoopbackCluster.await(three.close());
        LoopbackCluster.await(one.close());
        LoopbackCluster.await(two.close());
        whileStopped.close();
        three = nodes.open(nodes.settings(data.resolve("n3"), 3));
    }

    @Test
    void aRemovedNodeKeepsItsDataWhenItBecomesStandalone() throws Exception {
        LoopbackCluster.await(three.close());
        nodes.sees(one, three.self(), false);
        LoopbackCluster.await(one.remove(three.self(), false, progress -> {}));
        three = nodes.open(nodes.settings(data.resolve("n3"), 3));
        nodes.until(() -> three.status().notice() == null ? three.status().toString() : "");
        assertNull(LoopbackCluster.failure(three.evacuate(false, progress -> {})));
        assertEquals("carol", LoopbackCluster.text(three, "users", "carol"));
        nodes.agree(one, two);
    }

    private static CompletableFuture<Void> silence(AtomicInteger count) {
        count.incrementAndGet();
        return CompletableFuture.completedFuture(null);
    }
}
