package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.cluster.node.LoopbackCluster.await;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.formation.ConfiguredPeers;
import org.trestle.cluster.pki.CertificateFingerprint;
import org.trestle.cluster.pki.ClusterSecret;
import org.trestle.cluster.pki.InviteToken;
import org.trestle.cluster.raft.SmallLogs;

/** Whole nodes form, join and repair their cluster from a list of peers and a secret. */
@Tag("slow")
final class FormationIT {
    /** Only every sixth step of a join is interrupted; {@code -Dtrestle.stride=1} tests all. */
    private static final int STRIDE = Integer.getInteger("trestle.stride", 6);

    private static final List<NodeAddress> ALL =
            Stream.of(3, 1, 2).map(LoopbackCluster::address).toList();
    private static final ClusterSecret SECRET = new ClusterSecret("the shared secret".getBytes(StandardCharsets.UTF_8));
    private static final ConfiguredPeers PEERS = new ConfiguredPeers(ALL, () -> SECRET, true, true);

    @TempDir
    Path data;

    private final LoopbackCluster nodes = new LoopbackCluster();

    @AfterEach
    void stop() {
        nodes.close();
    }

    private ClusterSettings unconfigured(int number) {
        return nodes.settings(data.resolve("n" + number), number);
    }

    private ClusterNode start(int number) throws Exception {
        return nodes.open(unconfigured(number).withPeers(PEERS));
    }

    private void wipe(ClusterNode node, int number) throws Exception {
        await(node.close());
        DurableFiles.deleteTree(unconfigured(number).data());
    }

    private void serveAlone(int number, String user) throws Exception {
        ClusterNode node = nodes.open(unconfigured(number));
        LoopbackCluster.put(node, "users", user);
        await(node.close());
    }

    private void awaitCluster(ClusterNode... members) throws Exception {
        for (ClusterNode member : members) {
            nodes.until(() -> member.serving() ? "" : member.status().toString());
        }
        nodes.agree(members);
    }

    private void assertWaits(ClusterNode node, String reason) throws Exception {
        nodes.until(() -> String.valueOf(node.status().notice()).contains(reason)
                ? ""
                : node.status().toString());
        assertTrue(node.status().awaitsCluster() && node.isForming() && !node.serving());
        assertThrows(ClusterUnavailableException.class, () -> LoopbackCluster.put(node, "users", "early"));
    }

    @Test
    void newNodesWaitForAllPeersAndAWipedOneWaitsForTheQuorum() throws Exception {
        ClusterNode two = start(2);
        ClusterNode one = start(1);
        assertWaits(one, LoopbackCluster.address(3) + ": connection refused");
        AtomicReference<ClusterSecret> secret = new AtomicReference<>(new ClusterSecret(new byte[16]));
        ClusterNode three = nodes.open(unconfigured(3).withPeers(new ConfiguredPeers(ALL, secret::get, true, true)));
        assertWaits(one, LoopbackCluster.address(3) + ": it has another secret");
        secret.set(SECRET);
        awaitCluster(one, two, three);
        LoopbackCluster.put(one, "users", "alice");

        await(two.close());
        await(three.close());
        wipe(one, 1);
        two = start(2);
        one = start(1);
        assertWaits(one, "needs a quorum");
        assertNotNull(LoopbackCluster.failure(one.initialize(step -> {})), "that would create a second cluster");
        awaitCluster(one, two, start(3));
        assertEquals("alice", LoopbackCluster.text(one, "users", "alice"));
    }

    @Test
    void noClusterIsCreatedWithASecretThatItsSourceRefuses() throws Exception {
        ConfiguredPeers.SecretSource ambiguous = new ConfiguredPeers.SecretSource() {
            @Override
            public ClusterSecret read() {
                return SECRET;
            }

            @Override
            public void checkForNewCluster() throws IOException {
                throw new IOException("the secret is ambiguous");
            }
        };
        ConfiguredPeers alone = new ConfiguredPeers(List.of(LoopbackCluster.address(1)), ambiguous, true, true);
        assertWaits(nodes.open(unconfigured(1).withPeers(alone)), "the secret is ambiguous");
    }

    @Test
    void nodesThatMayNotCreateAClusterWaitAndSimultaneousCommandsCreateAtMostOne() throws Exception {
        List<ClusterNode> all = new ArrayList<>();
        for (int number = 1; number <= 3; number++) {
            all.add(nodes.open(unconfigured(number).withPeers(new ConfiguredPeers(ALL, () -> SECRET, true, false))));
        }
        for (ClusterNode node : all) {
            assertWaits(node, "allow-new");
        }
        int created = 0;
        for (CompletionStage<Void> command :
                all.stream().map(node -> node.initialize(step -> {})).toList()) {
            created += await(command.handle((done, failure) -> failure == null ? 1 : 0));
        }
        assertTrue(created <= 1, created + " clusters");
        if (created == 0) {
            await(all.get(1).initialize(step -> {}));
        }
        awaitCluster(all.toArray(ClusterNode[]::new));
        assertEquals(
                1,
                all.stream()
                        .map(node -> node.status().identity().id())
                        .distinct()
                        .count());
    }

    @Test
    void theNodeWithDataCreatesTheCluster() throws Exception {
        await(nodes.open(unconfigured(1)).close());
        serveAlone(3, "alice");
        ClusterNode one = start(1);
        awaitCluster(one, start(2), start(3));
        assertEquals("alice", LoopbackCluster.text(one, "users", "alice"));
    }

    @Test
    void onlyAnOperatorChoosesBetweenDifferentData() throws Exception {
        serveAlone(2, "alice");
        serveAlone(3, "bob");
        ClusterNode one = start(1);
        ClusterNode two = start(2);
        ClusterNode three = start(3);
        assertWaits(two, "their data differs");
        await(two.initialize(step -> {}));
        awaitCluster(one, two);
        assertWaits(three, "--drop-data");
        assertEquals("bob", LoopbackCluster.text(three, "users", "bob"));
        LoopbackCluster.join(three, two, true);
        awaitCluster(one, two, three);
    }

    @Test
    void aClusterThatWasJoinedByHandAdoptsTheOption() throws Exception {
        ClusterNode one = nodes.open(unconfigured(1));
        ClusterNode two = nodes.open(unconfigured(2));
        ClusterNode three = nodes.open(unconfigured(3));
        await(one.initialize(step -> {}));
        LoopbackCluster.join(two, one, false);
        LoopbackCluster.join(three, one, false);
        LoopbackCluster.put(one, "users", "alice");
        wipe(one, 1);
        one = start(1);
        assertWaits(one, "started without trestle.cluster.peers");

        NodeId before = two.self();
        await(two.close());
        two = start(2);
        awaitCluster(one, two, three);
        assertEquals(before, two.self());
        assertEquals("alice", LoopbackCluster.text(one, "users", "alice"));
    }

    @Test
    void aNodeThatWasRemovedWhileDownReturnsButOneThatLeftDoesNot() throws Exception {
        ClusterNode one = start(1);
        ClusterNode two = start(2);
        ClusterNode three = start(3);
        awaitCluster(one, two, three);
        NodeId removed = three.self();
        await(three.close());
        await(one.remove(removed, true, step -> {}));
        three = start(3);
        awaitCluster(one, two, three);
        assertNotEquals(removed, three.self());

        await(three.evacuate(true, step -> {}));
        await(three.close());
        three = start(3);
        assertFalse(three.isForming());
        awaitCluster(three);
        awaitCluster(one, two);
    }

    @Test
    void machinesFromAnImageOfAStartedNodeFormOneCluster() throws Exception {
        await(nodes.open(unconfigured(1)).close());
        Path image = unconfigured(1).data();
        try (Stream<Path> files = Files.walk(image)) {
            for (Path file : files.toList()) {
                Files.copy(file, unconfigured(2).data().resolve(image.relativize(file)));
                Files.copy(file, unconfigured(3).data().resolve(image.relativize(file)));
            }
        }
        awaitCluster(start(1), start(2), start(3));
    }

    @Test
    void aWitnessJoinsAndWipedMachinesFollowARecoveredSurvivor() throws Exception {
        ClusterSettings witnessSettings =
                unconfigured(1).withPlacement(new Placement("", true)).withPeers(PEERS);
        ClusterNode witness = nodes.open(witnessSettings);
        ClusterNode two = start(2);
        ClusterNode three = start(3);
        awaitCluster(witness, two, three);
        LoopbackCluster.put(three, "users", "alice");
        await(three.close());
        wipe(witness, 1);
        wipe(two, 2);

        three = start(3);
        witness = nodes.open(witnessSettings);
        two = start(2);
        await(three.evacuate(true, step -> {}));
        assertWaits(two, "has left a cluster");
        await(three.initialize(step -> {}));
        awaitCluster(witness, two, three);
        assertEquals("alice", LoopbackCluster.text(two, "users", "alice"));
    }

    @Test
    void theOnlyMemberServesWithoutItsPeersAndAdmitsNobodyWithoutTheSecret() throws Exception {
        try (LoopbackCluster compacting = new LoopbackCluster(SmallLogs.engine())) {
            ClusterNode one = compacting.open(unconfigured(1));
            await(one.initialize(step -> {}));
            // These entries move the row that marks a cluster from the log into a snapshot.
            for (int i = 0; i < 300; i++) {
                LoopbackCluster.put(one, "users", "x".repeat(400) + i);
            }
            await(one.close());
            one = compacting.open(unconfigured(1).withPeers(PEERS));
            awaitCluster(one);

            String ca = CertificateFingerprint.of(one.identity().authorities().get(0));
            String invented = InviteToken.create(ca, new SecureRandom()).encode();
            Exception refusal = LoopbackCluster.failure(
                    compacting.open(unconfigured(2)).join(LoopbackCluster.address(1), invented, false, step -> {}));
            assertTrue(refusal.getMessage().contains("no such invitation"), refusal.getMessage());
        }
    }

    /** As under VirtualBox, every host would choose the same address for itself. */
    private ClusterNode startBehindNat(int number) throws Exception {
        NodeAddress nat = LoopbackCluster.address(15);
        return nodes.open(unconfigured(number)
                .withAddresses(nat, new NodeAddress(nat.host(), 5222))
                .withPeers(PEERS));
    }

    @Test
    void nodesAdvertiseTheirListedAddressesAlsoAfterARestart() throws Exception {
        ClusterNode one = startBehindNat(1);
        ClusterNode two = startBehindNat(2);
        ClusterNode three = startBehindNat(3);
        awaitCluster(one, two, three);
        await(one.close());
        one = startBehindNat(1);
        awaitCluster(one, two, three);
        assertTrue(
                one.status().peers().stream().map(ClusterStatus.Peer::cluster).allMatch(ALL::contains));
    }

    @Test
    void aReplacementThatCrashesAtAnyStepFinishesAfterItsRestart() throws Exception {
        ClusterNode one = start(1);
        ClusterNode two = start(2);
        ClusterNode three = start(3);
        awaitCluster(one, two, three);
        LoopbackCluster.put(one, "users", "alice");
        for (int steps = 0; ; steps += STRIDE) {
            wipe(one, 1);
            AtomicInteger remaining = new AtomicInteger(steps);
            ClusterNode crashing = nodes.open(unconfigured(1).withPeers(PEERS), step -> {
                if (remaining.decrementAndGet() < 0) {
                    throw new IllegalStateException("crash before " + step);
                }
            });
            nodes.until(() -> remaining.get() < 0
                            || (crashing.serving() && crashing.status().notice() == null)
                    ? ""
                    : crashing.status().toString());
            await(crashing.close());
            one = start(1);
            awaitCluster(one, two, three);
            assertEquals("alice", LoopbackCluster.text(one, "users", "alice"));
            if (remaining.get() >= 0) {
                return;
            }
        }
    }
}
