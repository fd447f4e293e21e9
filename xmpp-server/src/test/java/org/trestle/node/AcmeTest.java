package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.EventLoopGroup;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.shredzone.acme4j.toolbox.AcmeUtils;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.settings.HostedDomain;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.pki.PemText;
import org.trestle.feature.jitsi.Conference;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.ServerIdentity;
import org.trestle.net.ServerTls;
import org.trestle.net.SubjectAltNames;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.http.HttpLimits;
import org.trestle.net.http.HttpServer;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.net.port.ProtocolDetectionLimits;
import org.trestle.net.port.SharedPort;
import org.trestle.operations.certificates.acme.AcmeChallengeStore;
import org.trestle.operations.certificates.acme.AcmeConfig;
import org.trestle.operations.certificates.acme.AcmeConfig.ChallengeType;
import org.trestle.operations.certificates.acme.AcmeDnsNameSelector;
import org.trestle.operations.certificates.acme.AcmeRenewer;
import org.trestle.operations.certificates.acme.AcmeServer;
import org.trestle.operations.certificates.acme.AcmeStore;
import org.trestle.operations.certificates.acme.HttpChallengeRoute;
import org.trestle.operations.certificates.acme.TlsAlpnChallengeService;
import org.trestle.runtime.pki.CertificateProblem;
import org.trestle.runtime.pki.CertificateValidator;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.ports.NodePublicHostnameStore;
import org.trestle.runtime.shell.ConsoleException;

/** Tests ACME with two nodes of one cluster and a CA that alternates its validation requests between them. */
@Timeout(120)
@Tag("slow")
final class AcmeTest {
    private static final CertificateValidator PREFLIGHT = new CertificateValidator(ServerTls.Provider.AUTO, null);

    @TempDir
    Path data;

    private final EventLoopGroup group = NettyTransportSelector.group(1, "acme-test");
    private final List<AutoCloseable> open = new ArrayList<>();
    private volatile Duration later = Duration.ZERO;
    private FakeNode node;
    private AcmeStore rows;
    private AcmeServer ca;
    private List<Integer> ports;

    @BeforeEach
    void start() throws Exception {
        node = new FakeNode(data);
        node.settings().domain("example.com").toCompletableFuture().get(60, TimeUnit.SECONDS);
        node.settings()
                .add(new HostedDomain("bücher.example", null))
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
        rows = new AcmeStore(node.cluster().tables());
        ports = List.of(listen(), listen());
        startCa();
    }

    private void startCa() throws Exception {
        ca = new AcmeServer(0, Map.of("http-01", ports, "tls-alpn-01", ports));
        open.add(ca);
    }

    private Instant now() {
        return Instant.now().plus(later);
    }

    /** Opens one node's port, without the node's other services. */
    private int listen() throws Exception {
        AcmeChallengeStore challenges = new AcmeChallengeStore(node.cluster().tables(), this::now);
        HttpServer web = new HttpServer(new HttpServer.Settings(
                List.of(new HttpChallengeRoute(challenges)),
                () -> {
                    throw new IllegalStateException("HTTPS");
                },
                address -> false,
                HttpLimits.DEFAULT));
        SharedPort port = SharedPort.open(
                        group,
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        new SharedPort.Settings(
                                List.of(web, new TlsAlpnChallengeService(challenges)),
                                "test",
                                ProxyProtocol.none(),
                                ProtocolDetectionLimits.DEFAULT,
                                ConnectionResourceBudgets.standalone()))
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
        open.add(port::close);
        open.add(web::close);
        return port.address().getPort();
    }

    private AcmeRenewer startAcme(ChallengeType way, String... names) {
        return startAcme(node.cluster(), way, names);
    }

    /** Returns the same cluster as seen from its second node. */
    private Cluster fromTheSecond() {
        Cluster first = node.cluster();
        return (Cluster) Proxy.newProxyInstance(
                AcmeTest.class.getClassLoader(),
                new Class<?>[] {Cluster.class},
                (proxy, method, arguments) ->
                        method.getName().equals("self") ? FakeNode.SECOND : method.invoke(first, arguments));
    }

    private AcmeRenewer startAcme(Cluster cluster, ChallengeType way, String... names) {
        AcmeConfig config =
                new AcmeConfig(true, URI.create(ca.directory()), List.of("mailto:a@example.com"), List.of(names), way);
        AcmeRenewer acme = new AcmeRenewer(
                new AcmeRenewer.Dependencies(
                        config,
                        cluster,
                        new AcmeDnsNameSelector(
                                config,
                                cluster,
                                node.settings(),
                                Capability.serverDomainsOf(Capabilities.declarations())),
                        rows,
                        new AcmeChallengeStore(node.cluster().tables(), this::now),
                        PREFLIGHT,
                        true,
                        () -> true,
                        () -> {},
                        this::now),
                new SimpleMeterRegistry());
        open.add(0, acme);
        acme.begin();
        return acme;
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : open) {
            each.close();
        }
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private @Nullable ServerIdentity issued() {
        try {
            return rows.identity(now());
        } catch (PkiException unreadable) {
            throw new AssertionError(unreadable);
        }
    }

    private void await(BooleanSupplier done) {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
        while (!done.getAsBoolean()) {
            if (System.nanoTime() > end) {
                throw new AssertionError("unexpected request to the CA for " + ca.log);
            }
            LockSupport.parkNanos(10_000_000);
        }
    }

    private ServerIdentity awaitIssued() {
        return awaitIssuedAfter(null);
    }

    private ServerIdentity awaitIssuedAfter(@Nullable ServerIdentity before) {
        await(() -> issued() != null && !issued().equals(before));
        return issued();
    }

    private long count(String line) {
        return ca.log.stream().filter(line::equals).count();
    }

    @Test
    void validatesByHttpAndRetriesBadNonces() throws Exception {
        ca.badNonces.set(3);
        AcmeRenewer acme = startAcme(ChallengeType.HTTP_01);
        ServerIdentity issued = awaitIssued();
        assertEquals(List.of("example.com", "xn--bcher-kva.example"), SubjectAltNames.all(issued.certificate()));
        assertEquals(2, issued.chain().size());
        assertTrue(ca.log.containsAll(List.of("http-01 example.com valid", "http-01 xn--bcher-kva.example valid")));
        assertEquals(List.of(), acme.concerns());
    }

    @Test
    void validatesByTlsAlpnAndRenewsAtTwoThirdsOfLifetime() throws Exception {
        AcmeRenewer acme = startAcme(ChallengeType.AUTO);
        ServerIdentity first = awaitIssued();
        assertTrue(ca.log.contains("tls-alpn-01 xn--bcher-kva.example valid"));
        later = Duration.ofDays(59);
        acme.now();
        later = Duration.ofDays(61);
        acme.now();
        ServerIdentity second = awaitIssuedAfter(first);
        assertEquals(1, count("newAccount"), "the account is kept");
        assertNotEquals(first.key(), second.key());
    }

    @Test
    void oneNodeOrdersForAll() throws Exception {
        AcmeRenewer one = startAcme(ChallengeType.AUTO);
        AcmeRenewer two = startAcme(fromTheSecond(), ChallengeType.AUTO);
        awaitIssued();
        one.now();
        two.now();
        awaitIssued();
        one.close();
        two.close();
        assertEquals(1, count("newOrder"));
    }

    @Test
    void caErrorRaisesAlarmAndIsNotRetriedImmediately() throws Exception {
        ca.refused.put("example.com", "Error creating new order :: policy forbids issuing for example.com");
        AcmeRenewer acme = startAcme(ChallengeType.AUTO);
        await(() -> !acme.concerns().isEmpty());
        CertificateProblem concern = acme.concerns().get(0);
        assertEquals(
                "no certificate was issued by 127.0.0.1: Error creating new order :: policy forbids issuing for example.com",
                concern.message());
        assertTrue(
                concern.remedy().startsWith("the certificate authority does not issue certificates for this name"),
                concern.remedy());
        assertNull(issued());
        assertEquals(1, count("newOrder"));

        ca.refused.clear();
        acme.now();
        awaitIssued();
        await(() -> acme.concerns().isEmpty());
    }

    @Test
    void reportsNameThatResolvesElsewhere() throws Exception {
        ca.close();
        ca = new AcmeServer(0, Map.of());
        open.add(ca);
        AcmeRenewer acme = startAcme(ChallengeType.HTTP_01, "gone.example.com");
        await(() -> !acme.concerns().isEmpty());
        String words = acme.concerns().get(0).message();
        assertTrue(words.contains("gone.example.com (http-01): no valid A records found for gone.example.com"), words);
        assertFalse(new AcmeChallengeStore(node.cluster().tables(), this::now).authorization("any") != null);
    }

    @Test
    void recreatesAccountThatTheCaHasLost() throws Exception {
        AcmeRenewer acme = startAcme(ChallengeType.AUTO);
        ServerIdentity first = awaitIssued();
        ca.forgetAccounts();
        later = Duration.ofDays(61);
        acme.now();
        awaitIssuedAfter(first);
        assertEquals(List.of(), acme.concerns());
        assertEquals(2, count("newAccount"));
    }

    private List<String> issuedNames() {
        return issued() == null ? List.of() : SubjectAltNames.all(issued().certificate());
    }

    private void addDomain(String name) throws Exception {
        node.settings().add(new HostedDomain(name, null)).toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    /** Runs a check and waits for its end. */
    private static void check(AcmeRenewer acme) throws Exception {
        acme.now().toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    @Test
    void changedDirectoryOrdersOnceDuringARollingRestart() throws Exception {
        AcmeServer staging = ca;
        AcmeRenewer notRestarted = startAcme(ChallengeType.AUTO);
        check(notRestarted);
        ServerIdentity first = issued();
        startCa();
        check(startAcme(fromTheSecond(), ChallengeType.AUTO));
        ServerIdentity second = issued();
        assertNotEquals(first, second);

        check(notRestarted);
        assertEquals(second, issued(), "the node with the old options must not order again");
        assertEquals(1, staging.log.stream().filter("newOrder"::equals).count());
        assertTrue(notRestarted.concerns().get(0).remedy().contains("the same trestle.acme options"));
    }

    @Test
    void changedDirectoryIsNoticedForACertificateOfAnEarlierRelease() throws Exception {
        AcmeRenewer before = startAcme(ChallengeType.AUTO);
        check(before);
        before.close();
        ServerIdentity first = issued();
        byte[] row = new VersionedEncoding(1).write(out -> {
            VersionedEncoding.bytes(out, PemText.write(first.key()));
            VersionedEncoding.bytes(out, PemText.write(first.chain().toArray()));
        });
        node.cluster()
                .tables()
                .commit(Change.of().put(".acme", "certificate", row).build())
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
        AcmeRenewer upgraded = startAcme(ChallengeType.AUTO);
        check(upgraded);
        upgraded.close();
        assertEquals(1, count("newOrder"), "an upgrade orders nothing");

        startCa();
        ca.unreachable.add("example.com");
        AcmeRenewer moved = startAcme(ChallengeType.AUTO);
        check(moved);
        ca.unreachable.clear();
        check(moved);
        assertEquals(1, count("certificate"), "a failed first order does not hide the change");
    }

    @Test
    void correctedOptionsSkipTheBackoff() throws Exception {
        ca.unreachable.add("typo.example.com");
        AcmeRenewer wrong = startAcme(ChallengeType.AUTO, "typo.example.com");
        await(() -> !wrong.concerns().isEmpty());
        wrong.close();
        startAcme(ChallengeType.AUTO, "example.com");
        awaitIssued();
        assertEquals(List.of("example.com"), issuedNames());
    }

    @Test
    void addedAndRemovedNamesOrderANewCertificate() throws Exception {
        List<String> published = new CopyOnWriteArrayList<>();
        AcmeRenewer acme = startAcme(ChallengeType.AUTO, "Example.com");
        acme.addNames(() -> published);
        check(acme);
        published.add("Join.example.com");
        check(acme);
        assertEquals(List.of("example.com", "join.example.com"), issuedNames());
        published.clear();
        check(acme);
        check(acme);
        assertEquals(List.of("example.com"), issuedNames());
        assertEquals(3, count("newOrder"));
    }

    @Test
    void retriesAFailedDownloadWithoutANewOrder() {
        ca.failingDownloads.set(1);
        startAcme(ChallengeType.AUTO);
        awaitIssued();
        assertEquals(List.of(1L, 2L), List.of(count("newOrder"), count("certificate")));
    }

    @Test
    void anotherNodeRetriesAFailedDownloadWithoutANewOrder() throws Exception {
        ca.failingDownloads.set(Integer.MAX_VALUE);
        AcmeRenewer first = startAcme(ChallengeType.AUTO);
        await(() -> !first.concerns().isEmpty());
        assertTrue(first.concerns().get(0).message().endsWith("the service is busy"));
        first.close();
        ca.failingDownloads.set(0);
        later = Duration.ofMinutes(11); // Any claim of the first node has expired.
        check(startAcme(fromTheSecond(), ChallengeType.AUTO));
        assertNotNull(issued());
        assertEquals(List.of(1L, 1L), List.of(count("newOrder"), count("finalize")));
        assertEquals(List.of(), first.concerns());
    }

    @Test
    void internalDomainsOfJitsiAreNotOrdered() throws Exception {
        for (String domain : List.of("meet.example.com", "meet.jitsi")) {
            Change.Builder change = Conference.addInstallation(Change.of(), domain);
            node.settings().serve(change, List.of(domain, "auth." + domain, "guest." + domain));
            node.cluster().tables().commit(change.build()).toCompletableFuture().get(60, TimeUnit.SECONDS);
        }
        AcmeRenewer acme = startAcme(ChallengeType.AUTO);
        check(acme);
        assertEquals(Set.of("example.com", "xn--bcher-kva.example", "meet.example.com"), Set.copyOf(issuedNames()));
        assertEquals(List.of(), acme.concerns());
    }

    @Test
    void namesThatFailAreOmittedWithAnAlarmAndRetriedWithoutDuplicates() throws Exception {
        addDomain("chat.internal");
        addDomain("unpublished.example.com");
        ca.refused.put("chat.internal", "Cannot issue for \"chat.internal\": not a public suffix");
        ca.unreachable.add("unpublished.example.com");
        AcmeRenewer acme = startAcme(ChallengeType.AUTO);
        check(acme);
        assertEquals(List.of("example.com", "xn--bcher-kva.example"), issuedNames());
        String alarm = acme.concerns().get(0).message();
        assertTrue(alarm.startsWith("the certificate lacks chat.internal, unpublished.example.com: "), alarm);
        check(acme);
        assertEquals(1, count("finalize"));

        ca.unreachable.clear();
        check(acme);
        assertTrue(issuedNames().contains("unpublished.example.com"));
        node.settings().remove("chat.internal").toCompletableFuture().get(60, TimeUnit.SECONDS);
        check(acme);
        assertEquals(List.of(), acme.concerns());
        assertEquals(2, count("finalize"));
    }

    @Test
    void renewalKeepsANameThatFailsUntilExpiryIsNear() throws Exception {
        AcmeRenewer acme = startAcme(ChallengeType.AUTO);
        check(acme);
        ServerIdentity first = issued();
        ca.unreachable.add("xn--bcher-kva.example");
        ca.life = Duration.ofDays(365);
        later = Duration.ofDays(61);
        check(acme);
        assertEquals(first, issued());
        later = Duration.ofDays(76);
        check(acme);
        assertEquals(List.of("example.com"), issuedNames());
    }

    @Test
    void renewsWithinTheSuggestedWindowAndNamesThePredecessor() throws Exception {
        ca.renewalWindow = now().plus(Duration.ofDays(70));
        AcmeRenewer acme = startAcme(ChallengeType.AUTO);
        check(acme);
        String id = AcmeUtils.getRenewalUniqueIdentifier(issued().certificate());
        check(acme);
        assertEquals(1, count("renewalInfo " + id), "the client observes Retry-After");
        assertTrue(acme.status().suggested());
        later = Duration.ofDays(61);
        check(acme);
        assertEquals(1, count("newOrder"), "the window replaces the rule of two thirds");

        // The CA moves the window into the past, as it does before it revokes a certificate.
        ca.renewalWindow = Instant.EPOCH;
        ca.life = Duration.ofDays(365);
        later = Duration.ofDays(62);
        check(acme);
        assertEquals(1, count("replaces " + id));
        check(acme);
        assertEquals(2, count("newOrder"), "a window that stays in the past does not cause a loop");
    }

    @Test
    void ordersThePublicNameOfANode() throws Exception {
        new NodePublicHostnameStore(node.cluster()).publish("xmpp.example.org", new FrozenTimers());
        check(startAcme(ChallengeType.AUTO));
        assertTrue(issuedNames().contains("xmpp.example.org"), issuedNames()::toString);
    }

    @Test
    void commandRenewsAtOnceAndReportsAFailure() throws Exception {
        AcmeRenewer acme = startAcme(ChallengeType.AUTO);
        check(acme);
        ServerIdentity first = issued();
        acme.renew();
        assertNotEquals(first, issued());
        ca.unreachable.add("example.com");
        String refusal = assertThrows(ConsoleException.class, acme::renew).getMessage();
        assertTrue(refusal.startsWith("no certificate was issued: example.com (tls-alpn-01): NXDOMAIN"), refusal);
    }
}
