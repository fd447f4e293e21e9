package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.Cluster;
import org.trestle.net.HostNames;
import org.trestle.net.ServerIdentity;
import org.trestle.net.ServerTls;
import org.trestle.net.Transports;
import org.trestle.net.http.HttpLimits;
import org.trestle.net.http.HttpServer;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.net.port.SharedLimits;
import org.trestle.net.port.SharedPort;
import org.trestle.node.acme.AcmeChallengeStore;
import org.trestle.node.acme.AcmeConfig;
import org.trestle.node.acme.AcmeConfig.ChallengeType;
import org.trestle.node.acme.AcmeRenewer;
import org.trestle.node.acme.AcmeServer;
import org.trestle.node.acme.AcmeStore;
import org.trestle.node.acme.HttpChallengeRoute;
import org.trestle.node.acme.TlsAlpnChallengeService;
import org.trestle.node.pki.CertificateProblem;
import org.trestle.node.pki.CertificateValidator;
import org.trestle.node.pki.PkiException;

/** Tests ACME with two nodes of one cluster and a CA that alternates its validation requests between them. */
@Timeout(120)
final class AcmeTest {
    private static final CertificateValidator PREFLIGHT = new CertificateValidator(ServerTls.Provider.AUTO, null);

    @TempDir
    Path data;

    private final EventLoopGroup group = Transports.group(1, "acme-test");
    private final List<AutoCloseable> open = new ArrayList<>();
    private volatile Duration later = Duration.ZERO;
    private FakeNode node;
    private AcmeStore rows;
    private AcmeServer ca;

    @BeforeEach
    void start() throws Exception {
        node = new FakeNode(data);
        node.settings().domain("example.com").toCompletableFuture().get(10, TimeUnit.SECONDS);
        node.settings()
                .add(new org.trestle.node.settings.HostedDomain("bücher.example", null))
                .toCompletableFuture()
                .get(10, TimeUnit.SECONDS);
        rows = new AcmeStore(node.cluster().tables());
        List<Integer> ports = List.of(listen(), listen());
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
                                SharedLimits.DEFAULT))
                .toCompletableFuture()
                .get(10, TimeUnit.SECONDS);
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
        AcmeRenewer acme = new AcmeRenewer(
                new AcmeRenewer.Parts(
                        new AcmeConfig(
                                true, URI.create(ca.directory()), List.of("mailto:a@example.com"), List.of(names), way),
                        cluster,
                        node.settings(),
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
                throw new AssertionError("the authority was asked for " + ca.log);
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
        assertEquals(List.of("example.com", "xn--bcher-kva.example"), HostNames.all(issued.certificate()));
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
        assertEquals(List.of(), acme.concerns());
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
}
