package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.pki.ClusterCa;
import org.trestle.cluster.pki.NodeIdentity;
import org.trestle.cluster.transport.TlsCredential;

/** Tests which joins an invitation permits. A refused node continues unchanged. */
@Tag("slow")
final class InvitationIT {
    @TempDir
    Path data;

    private final LoopbackCluster nodes = new LoopbackCluster();
    private ClusterNode one;
    private ClusterNode two;

    @BeforeEach
    void start() throws Exception {
        one = nodes.open(nodes.settings(data.resolve("n1"), 1));
        two = nodes.open(nodes.settings(data.resolve("n2"), 2));
        LoopbackCluster.await(one.initialize(progress -> {}));
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    private String refusal(ClusterNode node, NodeAddress member, String token) throws Exception {
        NodeId before = node.self();
        Exception refusal = LoopbackCluster.failure(node.join(member, token, true, progress -> {}));
        assertTrue(refusal instanceof MembershipException, String.valueOf(refusal));
        assertEquals(before, node.self());
        assertTrue(node.serving());
        return refusal.getMessage();
    }

    @Test
    void expiredUsedMistypedAndForeignTokensAreRefusedWithAReason() throws Exception {
        String expired = LoopbackCluster.await(one.invite(Duration.ofMillis(1))).token();
        String mistyped = expired.substring(0, 20) + (expired.charAt(20) == 'a' ? 'b' : 'a') + expired.substring(21);
        assertTrue(refusal(two, LoopbackCluster.address(1), expired).contains("expired at"));
        assertTrue(refusal(two, LoopbackCluster.address(1), mistyped).contains("damaged"));
        assertTrue(refusal(two, LoopbackCluster.address(1), " ").contains("needs a token, or a trust bundle"));
        String used = LoopbackCluster.invitation(one);
        LoopbackCluster.await(two.join(LoopbackCluster.address(1), used, true, progress -> {}));
        ClusterNode three = nodes.open(nodes.settings(data.resolve("n3"), 3));
        String words = refusal(three, LoopbackCluster.address(1), used);
        assertTrue(words.contains("was used by node " + two.self()), words);

        ClusterNode other = nodes.open(nodes.settings(data.resolve("n4"), 4));
        LoopbackCluster.await(other.initialize(progress -> {}));
        String foreign = refusal(three, LoopbackCluster.address(1), LoopbackCluster.invitation(other));
        assertTrue(foreign.contains("a different cluster"), foreign);
        String nobody = refusal(three, LoopbackCluster.address(99), LoopbackCluster.invitation(one));
        assertTrue(nobody.contains("connection refused"), nobody);
        nodes.agree(one, two);
    }

    @Test
    void joiningIsIdempotent() throws Exception {
        String token = LoopbackCluster.invitation(one);
        LoopbackCluster.await(two.join(LoopbackCluster.address(1), token, true, progress -> {}));
        NodeId member = two.self();
        assertEquals(null, LoopbackCluster.failure(two.join(LoopbackCluster.address(1), token, true, progress -> {})));
        assertEquals(member, two.self());
        nodes.agree(one, two);
        Exception own = LoopbackCluster.failure(
                one.join(LoopbackCluster.address(2), LoopbackCluster.invitation(two), true, progress -> {}));
        assertEquals(null, own);
        nodes.agree(one, two);
    }

    @Test
    void aNodeIsNotInvitedToItself() throws Exception {
        assertTrue(refusal(one, LoopbackCluster.address(1), LoopbackCluster.invitation(one))
                .contains("this node's own cluster"));
    }

    @Test
    void dataOfAJoiningNodeIsNotDroppedSilently() throws Exception {
        LoopbackCluster.put(two, "users", "dave");
        LoopbackCluster.put(two, "users", "erin");
        LoopbackCluster.put(one, "users", "erin");
        NodeId before = two.self();
        String token = LoopbackCluster.invitation(one);
        Exception refusal = LoopbackCluster.failure(two.join(LoopbackCluster.address(1), token, false, progress -> {}));
        assertTrue(refusal.getMessage().contains("1 of users (dave)"), refusal.getMessage());
        assertEquals(before, two.self());
        assertEquals("dave", LoopbackCluster.text(two, "users", "dave"));
        LoopbackCluster.await(two.join(LoopbackCluster.address(1), token, true, progress -> {}));
        assertEquals("(none)", LoopbackCluster.text(two, "users", "dave"));
        assertEquals("erin", LoopbackCluster.text(two, "users", "erin"));
    }

    @Test
    void nodesInATrustBundleJoinWithoutAToken() throws Exception {
        String bundle = certificate(1) + certificate(2);
        LoopbackCluster.await(one.trust(bundle));
        LoopbackCluster.await(two.trust(certificate(1)));
        assertTrue(refusal(two, LoopbackCluster.address(1), "").contains("none of this node's certificates"));
        LoopbackCluster.await(two.trust(bundle));
        LoopbackCluster.await(two.join(LoopbackCluster.address(1), "", true, progress -> {}));
        nodes.agree(one, two);
        assertEquals(null, LoopbackCluster.failure(two.join(LoopbackCluster.address(1), "", true, progress -> {})));

        ClusterNode three = nodes.open(nodes.settings(data.resolve("n3"), 3));
        LoopbackCluster.await(three.trust(bundle + certificate(3)));
        String words = refusal(three, LoopbackCluster.address(1), "");
        assertTrue(words.contains("bundle"), words);
        nodes.agree(one, two);
    }

    @Test
    void theTrustBundleMayContainServiceCertificates() throws Exception {
        TlsCredential ofOne = services(1);
        TlsCredential ofTwo = services(2);
        one.services(() -> ofOne);
        two.services(() -> ofTwo);
        String bundle = pem(ofOne) + pem(ofTwo);
        LoopbackCluster.await(one.trust(bundle));
        LoopbackCluster.await(two.trust(bundle));
        LoopbackCluster.await(two.join(LoopbackCluster.address(1), "", true, progress -> {}));
        nodes.agree(one, two);
    }

    private static TlsCredential services(int number) {
        NodeIdentity some = NodeIdentity.create(
                new NodeId("000000000000000" + number), ClusterCa.create(Instant.now()), Instant.now());
        return new TlsCredential(some.key(), List.of(some.certificate()));
    }

    private static String pem(TlsCredential credential) throws Exception {
        byte[] der = credential.chain().get(0).getEncoded();
        return "-----BEGIN CERTIFICATE-----\n"
                + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der)
                + "\n-----END CERTIFICATE-----\n";
    }

    private String certificate(int number) throws Exception {
        return Files.readString(data.resolve("n" + number).resolve("cluster").resolve("node.crt"));
    }

    @Test
    void anInvitationRequiresACluster() throws Exception {
        MembershipException refusal = (MembershipException)
                org.junit.jupiter.api.Assertions.assertThrows(Exception.class, () -> LoopbackCluster.invitation(two));
        assertTrue(refusal.getMessage().contains("xmpp cluster initialize"), refusal.getMessage());
    }
}
