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
import org.trestle.net.port.SharedLimits;
import org.trestle.net.port.SharedPort;
import org.trestle.node.acme.Acme;
import org.trestle.node.acme.AcmeConfig;
import org.trestle.node.acme.AcmeConfig.Way;
import org.trestle.node.acme.AcmeRows;
import org.trestle.node.acme.AcmeServer;
import org.trestle.node.acme.ChallengeOnPort;
import org.trestle.node.acme.ChallengeRoute;
import org.trestle.node.acme.Challenges;
import org.trestle.node.pki.Concern;
import org.trestle.node.pki.PkiException;
import org.trestle.node.pki.Preflight;

/** Tests ACME with two nodes of one cluster and a CA that alternates its validation requests between them. */
@Timeout(120)
final class AcmeTest {
    private static final Preflight PREFLIGHT = new Preflight(ServerTls.Provider.AUTO, null);

    @TempDir
    Path data;

    private final EventLoopGroup group = Transports.group(1, "acme-test");
    private final List<AutoCloseable> open = new ArrayList<>();
    private volatile Duration later = Duration.ZERO;
    private FakeNode node;
    private AcmeRows rows;
    private AcmeServer authority;

    @BeforeEach
    void start() throws Exception {
        node = new FakeNode(data);
        node.settings().domain("example.com").toCompletableFuture().get(10, TimeUnit.SECONDS);
        node.settings()
                .add(new org.trestle.node.settings.HostedDomain("bücher.example", null))
                .toCompletableFuture()
                .get(10, TimeUnit.SECONDS);
        rows = new AcmeRows(node.cluster().tables());
        List<Integer> ports = List.of(listen(), listen());
        authority = new AcmeServer(0, Map.of("http-01", ports, "tls-alpn-01", ports));
        open.add(authority);
    }

    private Instant now() {
        return Instant.now().plus(later);
    }

    /** Opens one node's port, without the node's other services. */
    private int listen() throws Exception {
        Challenges challenges = new Challenges(node.cluster().tables(), this::now);
        HttpServer web = new HttpServer(new HttpServer.Settings(
                List.of(new ChallengeRoute(challenges)),
                () -> {
                    throw new IllegalStateException("HTTPS");
                },
                address -> false,
                HttpLimits.DEFAULT));
        SharedPort port = SharedPort.open(
                        group,
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        new SharedPort.Settings(
                                List.of(web, new ChallengeOnPort(challenges)),
                                "test",
                                SharedPort.Proxies.NONE,
                                SharedLimits.DEFAULT))
                .toCompletableFuture()
                .get(10, TimeUnit.SECONDS);
        open.add(port::close);
        open.add(web::close);
        return port.address().getPort();
    }

    private Acme orders(Way way, String... names) {
        return orders(node.cluster(), way, names);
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

    private Acme orders(Cluster cluster, Way way, String... names) {
        Acme acme = new Acme(
                new Acme.Parts(
                        new AcmeConfig(
                                true,
                                URI.create(authority.directory()),
                                List.of("mailto:a@example.com"),
                                List.of(names),
                                way),
                        cluster,
                        node.settings(),
                        rows,
                        new Challenges(node.cluster().tables(), this::now),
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
                throw new AssertionError("the authority was asked for " + authority.log);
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
        return authority.log.stream().filter(line::equals).count();
    }

    @Test
    void namesAreProvedByHttpAndBadNoncesAreTriedAgain() throws Exception {
        authority.badNonces.set(3);
        Acme acme = orders(Way.HTTP_01);
        ServerIdentity issued = awaitIssued();
        assertEquals(List.of("example.com", "xn--bcher-kva.example"), HostNames.all(issued.certificate()));
        assertEquals(2, issued.chain().size());
        assertTrue(
                authority.log.containsAll(List.of("http-01 example.com valid", "http-01 xn--bcher-kva.example valid")));
        assertEquals(List.of(), acme.concerns());
    }

    @Test
    void namesAreProvedInTlsAndRenewedAtTwoThirdsOfTheirTime() throws Exception {
        Acme acme = orders(Way.AUTO);
        ServerIdentity first = awaitIssued();
        assertTrue(authority.log.contains("tls-alpn-01 xn--bcher-kva.example valid"));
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
        Acme one = orders(Way.AUTO);
        Acme two = orders(fromTheSecond(), Way.AUTO);
        awaitIssued();
        one.now();
        two.now();
        awaitIssued();
        one.close();
        two.close();
        assertEquals(1, count("newOrder"));
    }

    @Test
    void whatTheAuthoritySaysIsAnAlarmAndItIsNotAskedAgainAtOnce() throws Exception {
        authority.refused.put("example.com", "Error creating new order :: policy forbids issuing for example.com");
        Acme acme = orders(Way.AUTO);
        await(() -> !acme.concerns().isEmpty());
        Concern concern = acme.concerns().get(0);
        assertEquals(
                "no certificate was issued by 127.0.0.1: Error creating new order :: policy forbids issuing for example.com",
                concern.words());
        assertTrue(
                concern.cure().startsWith("the certificate authority does not issue certificates for this name"),
                concern.cure());
        assertNull(issued());
        assertEquals(1, count("newOrder"));

        authority.refused.clear();
        acme.now();
        awaitIssued();
        assertEquals(List.of(), acme.concerns());
    }

    @Test
    void aNameThatLeadsElsewhereIsTold() throws Exception {
        authority.close();
        authority = new AcmeServer(0, Map.of());
        open.add(authority);
        Acme acme = orders(Way.HTTP_01, "gone.example.com");
        await(() -> !acme.concerns().isEmpty());
        String words = acme.concerns().get(0).words();
        assertTrue(words.contains("gone.example.com (http-01): no valid A records found for gone.example.com"), words);
        assertFalse(new Challenges(node.cluster().tables(), this::now).authorization("any") != null);
    }

    @Test
    void anAccountThatTheAuthorityHasLostIsMadeAnew() throws Exception {
        Acme acme = orders(Way.AUTO);
        ServerIdentity first = awaitIssued();
        authority.forgetAccounts();
        later = Duration.ofDays(61);
        acme.now();
        awaitIssuedAfter(first);
        assertEquals(List.of(), acme.concerns());
        assertEquals(2, count("newAccount"));
    }
}
