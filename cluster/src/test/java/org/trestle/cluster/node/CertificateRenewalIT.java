package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.cluster.node.LoopbackCluster.await;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.ClusterCertificates;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.pki.NodeIdentity;

/** Three complete nodes renew their certificates and replace their CA, while one of them is down. */
@Tag("slow")
final class CertificateRenewalIT {
    private static final Duration YEAR = Duration.ofDays(365);

    @TempDir
    Path directory;

    private final LoopbackCluster cluster = new LoopbackCluster();
    private final ClusterNode[] nodes = new ClusterNode[3];

    @BeforeEach
    void form() throws Exception {
        for (int i = 0; i < nodes.length; i++) {
            start(i);
        }
        await(nodes[0].initialize(progress -> {}));
        LoopbackCluster.join(nodes[1], nodes[0], false);
        LoopbackCluster.join(nodes[2], nodes[0], false);
        awaitAllCurrent(Instant.now());
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private void start(int node) throws Exception {
        nodes[node] = cluster.open(cluster.settings(directory.resolve("n" + node), node + 1));
    }

    private NodeIdentity stored(int node) throws Exception {
        return NodeIdentity.load(directory.resolve("n" + node).resolve("cluster"));
    }

    private void awaitAllCurrent(Instant validUntil) throws Exception {
        cluster.agree(nodes);
        for (ClusterNode node : nodes) {
            cluster.until(() -> {
                ClusterCertificates.Status status = node.certificates().status();
                boolean isCurrent = status != null
                        && status.members().size() == nodes.length
                        && status.members().values().stream()
                                .allMatch(each ->
                                        each.isCurrent() && each.validUntil().isAfter(validUntil));
                return isCurrent ? "" : String.valueOf(status);
            });
        }
    }

    @Test
    void rotationsInterruptNobodyAndAMemberThatMissesThemReturns() throws Exception {
        List<NodeIdentity> before = List.of(stored(0), stored(1), stored(2));
        String oldInvitation = LoopbackCluster.invitation(nodes[0]);
        AtomicInteger fencings = new AtomicInteger();
        for (int i = 0; i < 2; i++) {
            nodes[i].onServing(serving -> fencings.addAndGet(serving ? 0 : 1));
        }
        await(nodes[1].certificates().rotate());
        for (int i = 0; i < nodes.length; i++) {
            assertNotEquals(before.get(i).key(), stored(i).key());
            assertNotEquals(before.get(i).authorities(), stored(i).authorities());
        }

        NodeId absent = nodes[2].self();
        await(nodes[2].close());
        cluster.sees(nodes[0], absent, false);
        await(nodes[0].certificates().rotate());
        ClusterCertificates.Status status = await(nodes[0].certificates().rotate());
        assertFalse(Objects.requireNonNull(status.members().get(absent)).isCurrent());
        assertEquals(0, fencings.get());

        // Without a quorum, these two have only the certificates in their files.
        await(nodes[0].close());
        await(nodes[1].close());
        start(0);
        start(2);
        cluster.sees(nodes[2], nodes[0].self(), true);
        start(1);
        awaitAllCurrent(Instant.now());
        assertEquals(stored(0).authorities(), stored(2).authorities());

        ClusterNode newcomer = cluster.open(cluster.settings(directory.resolve("new"), 4));
        assertNotNull(LoopbackCluster.failure(
                newcomer.join(LoopbackCluster.address(1), oldInvitation, false, progress -> {})));
        LoopbackCluster.join(newcomer, nodes[2], false);
    }

    @Test
    void aMemberReturnsAfterItsCertificateHasExpiredAndAnOldCaIsReplacedOnceTheTimeIsConfirmed() throws Exception {
        NodeIdentity first = stored(2);
        for (ClusterNode node : nodes) {
            await(node.close());
        }
        cluster.setClocks(YEAR.multipliedBy(25));
        Instant later = Instant.now().plus(YEAR.multipliedBy(34));
        start(0);
        start(1);
        cluster.until(() -> {
            ClusterCertificates.Status status = nodes[0].certificates().status();
            return status != null
                            && status.members().values().stream()
                                            .filter(each -> each.validUntil().isAfter(later))
                                            .count()
                                    == 2
                    ? ""
                    : String.valueOf(status);
        });
        assertEquals(first.authorities(), stored(0).authorities());

        await(nodes[0].time().confirm());
        cluster.until(() -> Objects.requireNonNull(nodes[0].certificates().status())
                        .authorityValidUntil()
                        .isAfter(later)
                ? ""
                : "the CA is old");
        start(2);
        awaitAllCurrent(later);
        assertTrue(stored(2).certificate().getNotAfter().toInstant().isAfter(later));
    }
}
