package org.trestle.node;

import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.trestle.admin.certificates.TlsIdentityArgumentLoader;
import org.trestle.cluster.api.Cluster;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.edge.protocol.EdgeStatusReport.Activity;
import org.trestle.feature.edge.EdgeRecord;
import org.trestle.feature.edge.EdgeStore;
import org.trestle.feature.edge.admin.AllEdgesStatus;
import org.trestle.feature.edge.admin.EdgeAdminOperations;
import org.trestle.feature.edge.admin.EdgeCapability;
import org.trestle.feature.edge.admin.EdgeCommands;
import org.trestle.feature.edge.admin.EdgeDiagnostics;
import org.trestle.feature.edge.admin.EdgeStatusSnapshot;
import org.trestle.feature.edge.admin.EdgeStatusSnapshot.Tunnel;
import org.trestle.feature.edge.link.LinkFailure;
import org.trestle.feature.edge.link.LinkState;
import org.trestle.feature.edge.serve.PublicHostCertificateSelector;
import org.trestle.feature.federation.policy.FederatedDomains;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SniKeyManager;
import org.trestle.runtime.pki.CertificateSubject;
import org.trestle.runtime.pki.Certificates;
import org.trestle.runtime.relay.RelayAddressTracker;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.probe.AllocationProbe;

/** Edges that accept every token. The one named {@code dmz2} is unreachable once it is enrolled. */
final class FakeEdges implements EdgeAdminOperations {
    private static final Instant NOW = Instant.parse("2026-11-21T15:30:00Z");
    private static final AdvertisedEdgeConfig PROFILE = new AdvertisedEdgeConfig(
            new InetSocketAddress("203.0.113.5", 0).getAddress(),
            443,
            5222,
            80,
            3478,
            5349,
            "turn1.example.net",
            24000,
            29999,
            3000,
            0,
            "",
            "");

    private final EdgeStore store;

    FakeEdges(EdgeStore store) {
        this.store = store;
    }

    static EdgeCapability.Parts parts(Cluster cluster, TlsIdentityArgumentLoader identities) {
        EdgeStore store = new EdgeStore(cluster.tables());
        Certificates.KeyAndCertificate own =
                Certificates.selfSigned(CertificateSubject.of(List.of("example.com")), NOW, new SecureRandom());
        SniKeyManager keys = new SniKeyManager(
                new ServerIdentity(own.key(), List.of(own.certificate()), "self.key", "self.crt", null));
        EdgeAdminOperations control = new FakeEdges(store);
        PublicHostCertificateSelector certificates = new PublicHostCertificateSelector(store, keys, () -> NOW);
        Supplier<List<String>> domains = () -> List.of("example.com");
        RelayAddressTracker.Resolver resolver = name -> {
            throw new UnknownHostException(name);
        };
        return new EdgeCapability.Parts(
                new EdgeCommands.Parts(
                        cluster,
                        store,
                        control,
                        certificates,
                        identities,
                        domains,
                        () -> FederatedDomains.of(cluster.tables(), domains.get(), List.of()),
                        resolver,
                        new SecureRandom(),
                        () -> NOW),
                new EdgeDiagnostics(new EdgeDiagnostics.Parts(
                        control, certificates, () -> CredentialSnapshot.EMPTY, List::of, domains, resolver, () -> NOW)),
                List::of);
    }

    @Override
    public AdvertisedEdgeConfig enroll(EdgeRecord edge, String secret) {
        return PROFILE;
    }

    @Override
    public AllocationProbe.Result probeRelay(LinkState link) {
        return new AllocationProbe.Result(true, 1, null, 0, "relays");
    }

    @Override
    public List<String> log(String name) throws ConsoleException {
        if (name.equals("dmz2")) {
            throw new ConsoleException("the edge dmz2 does not answer this node");
        }
        return List.of(NOW + " INFO Forwarder accepting clients on 10.0.2.5");
    }

    @Override
    public void awaitTunnel(String name) {}

    @Override
    public AllEdgesStatus survey() {
        return new AllEdgesStatus(
                store.edges().stream()
                        .map(edge -> edge.name().equals("dmz2") ? down(edge) : up(edge))
                        .toList(),
                List.of());
    }

    private static EdgeStatusSnapshot up(EdgeRecord edge) {
        Duration age = Duration.ofMinutes(7);
        Duration roundTrip = Duration.ofNanos(400_000);
        EdgeStatusReport report = new EdgeStatusReport(
                List.of(new Activity("https", "198.51.100.7", 12, 4000)),
                List.of(new Activity("www.example.net", "198.51.100.9", 1, 7_200_000)),
                List.of(),
                Map.of("forwarded", 12L),
                new EdgeStatusReport.RelayState(
                        true,
                        new TreeMap<>(Map.of("udp", 3L, "tls", 1L)),
                        5000,
                        4000,
                        List.of(1),
                        List.of(new Activity(EdgeStatusReport.RelayState.UDP_CLIENTS, "198.51.100.7", 3, 9000)),
                        "",
                        List.of()),
                List.of(),
                "");
        return new EdgeStatusSnapshot(
                new LinkState(edge, true, age, PROFILE, null, roundTrip, Duration.ZERO, true, 2),
                List.of(new Tunnel("xmpp1", true, true, age, roundTrip, 2, null)),
                report);
    }

    private static EdgeStatusSnapshot down(EdgeRecord edge) {
        Duration age = Duration.ofSeconds(40);
        LinkFailure failure = new LinkFailure(LinkFailure.Kind.TIMED_OUT, "timed out: the connection is not answered");
        return new EdgeStatusSnapshot(
                new LinkState(edge, false, age, null, failure, Duration.ZERO, Duration.ZERO, false, 0),
                List.of(new Tunnel("xmpp1", false, true, age, Duration.ZERO, 0, failure)),
                null);
    }
}
