package org.trestle.bridge.link;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.buffer.ByteBufAllocator;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.pki.CertificateFingerprint;
import org.trestle.cluster.pki.ClusterCa;
import org.trestle.cluster.pki.NodeIdentity;
import org.trestle.net.ServerIdentity;
import org.trestle.net.ServerTls;
import org.trestle.net.SniKeyManager;
import org.trestle.protocol.connector.NodeList;
import org.trestle.runtime.pki.InMemoryHandshake;
import org.trestle.runtime.pki.MemberCertificateSelector;
import org.trestle.runtime.pki.TestCa;

/** Runs real TLS handshakes between a program's policy and a node's choice of certificates. */
@Tag("slow")
@Tag("selection")
final class NodeTrustPolicyTest {
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
    private static final NodeAddress A = new NodeAddress("a", 1);
    private static final NodeAddress B = new NodeAddress("b", 1);

    private enum Result {
        MEMBER,
        ACCEPTED,
        REFUSED
    }

    private final ClusterCa ca = ClusterCa.create(NOW);
    private final ClusterCa otherCa = ClusterCa.create(NOW);
    private final ServerIdentity original = forClients();
    private final ServerIdentity renewed = forClients();
    private KnownNodes nodes;
    private NodeTrustPolicy policy;

    NodeTrustPolicyTest() throws Exception {}

    private static ServerIdentity forClients() throws Exception {
        TestCa.Issued issued =
                TestCa.root("Company").issue(new TestCa.CertificateSpec("CN=example.com", "example.com"));
        return new ServerIdentity(issued.key().getPrivate(), List.of(issued.certificate()), "key", "crt", null);
    }

    private static NodeIdentity memberOf(ClusterCa issuer) {
        return NodeIdentity.create(new NodeId("0123456789abcdef"), issuer, NOW).renewed(issuer, NOW);
    }

    private static List<String> fingerprints(ServerIdentity identity) {
        return List.of(CertificateFingerprint.of(identity.certificate()));
    }

    private void configure(@Nullable String clusterCa) {
        nodes = new KnownNodes(
                new KnownNodes.Configured(List.of(A, B), List.of(A, B), fingerprints(original), clusterCa, null),
                new NodeList(List.of()),
                saved -> {});
        policy = new NodeTrustPolicy(nodes, NodeDialer.Port.CLIENT);
    }

    private void report(ClusterCa current, ServerIdentity forClients) {
        NodeList.Node node = new NodeList.Node("a", "a", 1, 1, fingerprints(forClients));
        nodes.learn(NodeList.read(new NodeList(List.of(node), current.fingerprint()).element()));
    }

    private void loseAllMembers() {
        policy.onFailure(A, false);
        policy.onFailure(B, false);
    }

    private Result connect(NodeAddress address, ClusterCa issuer, ServerIdentity forClients) throws Exception {
        NodeIdentity member = memberOf(issuer);
        SniKeyManager keys = new SniKeyManager(forClients);
        keys.reserveNames(new MemberCertificateSelector(() -> member)::select);
        SSLEngine server = ServerTls.context(keys, ServerTls.Provider.JDK).newEngine(ByteBufAllocator.DEFAULT);
        NodeCertificateVerifier verifier = policy.verifier(address, "example.com");
        SSLEngine client = verifier.engine(1);
        try {
            InMemoryHandshake.handshake(client, server);
        } catch (SSLException refused) {
            policy.onFailure(address, true);
            return Result.REFUSED;
        }
        List<X509Certificate> chain = Stream.of(client.getSession().getPeerCertificates())
                .map(X509Certificate.class::cast)
                .toList();
        return policy.onHandshake(address, verifier, chain) ? Result.MEMBER : Result.ACCEPTED;
    }

    @Test
    void aProgramWithoutSavedStateFollowsRenewalsAndFourRotations() throws Exception {
        configure(ca.fingerprint());
        ClusterCa current = ca;
        for (int rotations = 0; rotations <= 4; rotations++) {
            assertEquals(Result.MEMBER, connect(A, current, renewed));
            current = current.successor(NOW);
        }
        assertEquals(Result.REFUSED, connect(A, current, renewed));
    }

    @Test
    void replacedKeysAreRefusedEvenWhileNoMemberAnswers() throws Exception {
        configure(ca.fingerprint());
        report(ca.successor(NOW), renewed);
        loseAllMembers();
        assertEquals(Result.REFUSED, connect(A, ca, original));
        assertEquals(Result.REFUSED, connect(A, ca, original));
        assertEquals(Result.REFUSED, connect(B, ca.successor(NOW), original));
        assertEquals(List.of(), policy.verifier(A, "example.com").names());
    }

    @Test
    void aChainThatMerelyContainsTheCaIsRefused() throws Exception {
        configure(ca.fingerprint());
        NodeIdentity outsider = memberOf(otherCa);
        List<X509Certificate> chain = List.of(outsider.certificate(), otherCa.certificate(), ca.certificate());
        assertEquals(
                Result.REFUSED, connect(A, otherCa, new ServerIdentity(outsider.key(), chain, "key", "crt", null)));
    }

    @Test
    void aRebuiltClusterIsAcceptedOnlyWhenNoMemberAnswers() throws Exception {
        configure(ca.fingerprint());
        assertEquals(Result.REFUSED, connect(A, otherCa, original));
        assertEquals(Result.MEMBER, connect(B, ca, original));
        assertEquals(Result.REFUSED, connect(A, otherCa, original));
        policy.onFailure(B, false);
        assertEquals(Result.ACCEPTED, connect(A, otherCa, original));
        report(otherCa, original);
        assertEquals(Result.MEMBER, connect(A, otherCa, renewed));
    }

    @Test
    void aConfigurationWithOnlyFingerprintsLearnsTheCa() throws Exception {
        configure(null);
        assertEquals(Result.ACCEPTED, connect(A, ca, original));
        report(ca, original);
        assertEquals(Result.MEMBER, connect(A, ca, renewed));
    }

    @Test
    void aProxyWithItsOwnCertificateStaysTrusted() throws Exception {
        configure(null);
        assertEquals(Result.ACCEPTED, connect(A, otherCa, original));
        report(ca, renewed);
        assertEquals(Result.ACCEPTED, connect(A, otherCa, original));
    }

    @Test
    void aProxyThatRefusesTheNameOfTheCaIsAskedForTheDomain() {
        configure(ca.fingerprint());
        loseAllMembers();
        policy.onFailure(A, true);
        assertEquals("example.com", policy.verifier(A, "example.com").serverName());
        policy.onFailure(A, true);
        assertEquals(
                MemberCertificateSelector.serverName(ca.fingerprint()),
                policy.verifier(A, "example.com").serverName());
    }
}
