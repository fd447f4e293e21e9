package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.pki.ClusterCa;
import org.trestle.cluster.pki.NodeIdentity;
import org.trestle.cluster.transport.TlsCredential;

/** New nodes that share a node list and a certificate form one cluster, never two. */
@Tag("slow")
final class BootstrapIT {
    private static final List<NodeAddress> ALL =
            Stream.of(1, 2, 3).map(LoopbackCluster::address).toList();

    @TempDir
    Path data;

    private final LoopbackCluster loopback = new LoopbackCluster();
    private final NodeIdentity shared =
            NodeIdentity.create(new NodeId("0000000000000001"), ClusterCa.create(Instant.now()), Instant.now());

    @AfterEach
    void stop() {
        loopback.close();
    }

    /** Opens the node in a folder, and creates it if necessary. */
    private ClusterNode open(String folder, int number) throws Exception {
        ClusterNode node = loopback.open(loopback.settings(data.resolve(folder), number));
        node.services(() -> new TlsCredential(shared.key(), List.of(shared.certificate())));
        if (!node.status().clustered()) {
            LoopbackCluster.await(node.trust(bundle()));
        }
        return node;
    }

    private String bundle() throws Exception {
        String pem = Base64.getMimeEncoder(64, new byte[] {'\n'})
                .encodeToString(shared.certificate().getEncoded());
        return "-----BEGIN CERTIFICATE-----\n" + pem + "\n-----END CERTIFICATE-----\n";
    }

    private static String refusal(ClusterNode node, List<NodeAddress> nodes) {
        Exception refusal = LoopbackCluster.failure(node.form(nodes, words -> {}));
        assertFalse(node.status().clustered(), "the node waits instead of forming a cluster");
        return String.valueOf(refusal.getMessage());
    }

    @Test
    void aNodeThatWasRemovedInItsAbsenceJoinsAgain() throws Exception {
        ClusterNode one = open("n1", 1);
        ClusterNode two = open("n2", 2);
        ClusterNode three = open("n3", 3);
        for (ClusterNode node : List.of(one, two, three)) {
            LoopbackCluster.await(node.form(ALL, words -> {}));
        }
        loopback.agree(one, two, three);
        NodeId former = three.self();
        LoopbackCluster.await(three.close());
        LoopbackCluster.await(one.remove(former, true, words -> {}));
        LoopbackCluster.put(one, "users", "alice");

        ClusterNode again = open("n3", 3);
        assertNotNull(LoopbackCluster.failure(again.trust(bundle())), "it has no quorum");
        LoopbackCluster.await(again.form(ALL, words -> {}));

        loopback.agree(one, two, again);
        assertNotEquals(former, again.self());
        assertEquals("alice", LoopbackCluster.text(again, "users", "alice"));
    }

    @Test
    void theFirstNodeBootstrapsWhenAllAreNewAndRejoinsAfterLosingItsDisk() throws Exception {
        ClusterNode one = open("n1", 1);
        ClusterNode two = open("n2", 2);
        assertTrue(refusal(one, ALL).contains("only when all of its nodes have confirmed that they are new"));
        ClusterNode three = open("n3", 3);
        assertTrue(refusal(two, ALL).contains("must create the cluster"));
        assertTrue(refusal(two, ALL.subList(0, 1)).contains("which is none of"));
        for (ClusterNode node : List.of(one, two, three, one)) {
            LoopbackCluster.await(node.form(ALL, words -> {}));
        }
        loopback.agree(one, two, three);
        LoopbackCluster.put(one, "users", "alice");

        LoopbackCluster.await(one.close());
        LoopbackCluster.await(three.close());
        ClusterNode empty = open("n1-empty", 1);
        assertFalse(refusal(empty, ALL).isEmpty(), "node 2 has no quorum and admits no node");
        ClusterNode again = open("n3", 3);
        loopback.until(() -> two.serving() ? "" : two.status().toString());
        LoopbackCluster.await(empty.form(ALL, words -> {}));
        loopback.agree(empty, two, again);
        assertEquals("alice", LoopbackCluster.text(empty, "users", "alice"));
    }
}
