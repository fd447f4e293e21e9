package org.trestle.xmpp.stream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslContext;
import io.netty.util.ResourceLeakDetector;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.auth.sasl.SaslConnectionProperties;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.ServerTls;
import org.trestle.net.admission.BusyGate;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.net.admission.HandshakeLimits;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.XmlLimits;
import org.trestle.server.Wire;
import org.trestle.xmpp.stream.StreamCounters.Event;
import org.trestle.xmpp.stream.c2s.ClientPortListener;
import org.trestle.xmpp.stream.c2s.ClientSettings;
import org.trestle.xmpp.stream.component.ComponentPortListener;
import org.trestle.xmpp.stream.component.ComponentSettings;
import org.trestle.xmpp.stream.transport.tcp.TcpXmppStreamAcceptor;
import org.trestle.xmpp.stream.transport.tcp.XmppTls;

/** Tests the client and component ports over loopback sockets, with a self-signed certificate. */
@Timeout(240)
@Tag("slow")
final class PortTest {
    private static final StreamError GOODBYE = StreamError.of(StreamError.Condition.SYSTEM_SHUTDOWN, "goodbye");
    private static final TestCertificate FIRST = TestCertificate.create();
    private static final TestCertificate SECOND = TestCertificate.create();

    private static final EventLoopGroup GROUP = NettyTransportSelector.group(2, "port-test");

    private final FakeHost host = new FakeHost();
    private final AtomicReference<TestCertificate> certificate = new AtomicReference<>(FIRST);
    private @Nullable TcpXmppStreamAcceptor clients;
    private @Nullable TcpXmppStreamAcceptor components;

    @BeforeAll
    static void findsLeaks() {
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.PARANOID);
    }

    @AfterAll
    static void stopsLoops() {
        GROUP.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    @AfterEach
    void closesPorts() {
        if (clients != null) {
            await(clients.close(GOODBYE));
        }
        if (components != null) {
            await(components.close(GOODBYE));
        }
    }

    @Test
    void aClientStartsTlsAndLogsIn() throws Exception {
        try (Wire client = client(ClientSettings.DEFAULT)) {
            client.send(Wire.OPEN).upTo("<required/></starttls></stream:features>");
            client.send("<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>")
                    .upTo("<proceed xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>");
            assertEquals("TLSv1.3", client.startTls());
            client.login("juliet", "balcony");
            client.send("<message to='romeo@example.net'><body>over TLS</body></message>");
            assertEquals(
                    "<message from='juliet@example.com/balcony' to='romeo@example.net'><body>over TLS</body></message>",
                    client.upTo("</message>"));
            client.send("</stream:stream>");
            assertEquals("</stream:stream>", client.rest());
        }
    }

    @Test
    void aClientBeginsWithTlsOnTheSamePort() throws Exception {
        try (Wire client = client(ClientSettings.DEFAULT)) {
            client.startTls("xmpp-client");
            assertEquals("xmpp-client", client.applicationProtocol());
            client.login("juliet", "balcony");
            client.send("<message><body>hi</body></message>").upTo("</message>");
        }
        try (Wire client = connect()) {
            assertEquals("TLSv1.2", client.startTlsOf(List.of("TLSv1.2")));
            assertEquals("", client.applicationProtocol());
            client.login("juliet", "balcony");
        }
    }

    /** RFC 6120 5.4.3.3: plaintext that follows {@code <proceed/>} is not part of the encrypted stream. */
    @Test
    void rejectsPlaintextAfterStarttls() throws Exception {
        try (Wire client = client(ClientSettings.DEFAULT)) {
            client.send(Wire.OPEN).upTo("</stream:features>");
            client.send("<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>").upTo("<proceed");
            client.upTo("/>");
            client.send(" ");
            client.send(Wire.OPEN);
            assertFalse(restOrReset(client).contains("stream"));
        }
    }

    private static String restOrReset(Wire client) {
        try {
            return client.rest();
        } catch (IOException reset) {
            return "";
        }
    }

    @Test
    @Tag("ipv6")
    void aPortOfIpv6IsLikeAnyOther() throws Exception {
        InetAddress loopback = InetAddress.getByName("::1");
        assumeTrue(NetworkInterface.getByInetAddress(loopback) != null, "this machine has no IPv6");
        clients = await(ClientPortListener.open(
                GROUP, new InetSocketAddress(loopback, 0), ClientSettings.DEFAULT, this::tls, host));
        try (Wire client = connect()) {
            client.startTls();
            client.login("juliet", "balcony");
            assertEquals(loopback, Objects.requireNonNull(host.stream).peer().getAddress());
            client.send("<message><body>over IPv6</body></message>").upTo("<body>over IPv6</body></message>");
        }
    }

    /** With two event loops, several clients cover both a move to another loop and a move to the same loop. */
    @Test
    void aStreamContinuesOnAnotherLoop() throws Exception {
        host.moveTo = GROUP.next();
        client(ClientSettings.DEFAULT).close();
        for (int i = 0; i < 4; i++) {
            try (Wire client = connect()) {
                client.startTls();
                client.authenticate("juliet");
                client.send("<resume xmlns='urn:xmpp:sm:3' previd='alive' h='0'/>"
                                + "<message><body>first</body></message>")
                        .upTo("<resumed xmlns='urn:xmpp:sm:3' previd='alive' h='3'/>");
                client.upTo("<body>first</body></message>");
                assertTrue(Objects.requireNonNull(host.stream).loop() == host.moveTo);
                client.send("<message><body>second</body></message>").upTo("<body>second</body></message>");
                client.send("</stream:stream>");
                assertEquals("</stream:stream>", client.rest());
            }
        }
    }

    @Test
    void tlsIsOfferedOnceOnly() throws Exception {
        try (Wire client = client(ClientSettings.DEFAULT)) {
            client.startTls();
            String features = client.send(Wire.OPEN).upTo("</stream:features>");
            assertFalse(features.contains("starttls"), features);
            assertTrue(features.contains("<channel-binding type='tls-server-end-point'/>"), features);
            client.send("<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>");
            assertEquals(
                    "<failure xmlns='urn:ietf:params:xml:ns:xmpp-tls'/></stream:stream>",
                    client.upTo("</stream:stream>"));
        }
    }

    @Test
    void theMechanismsKnowTheCertificate() throws Exception {
        try (Wire client = client(ClientSettings.DEFAULT)) {
            client.startTls();
            client.login("juliet", "balcony");
            SaslConnectionProperties channel = Objects.requireNonNull(host.mechanisms.channel);
            assertTrue(channel.secured());
            assertFalse(channel.plainAllowed());
            assertArrayEquals(
                    MessageDigest.getInstance("SHA-256")
                            .digest(FIRST.certificate().getEncoded()),
                    channel.bindings().data("tls-server-end-point"));
        }
    }

    @Test
    void anotherApplicationIsNotServed() throws Exception {
        try (Wire client = client(ClientSettings.DEFAULT)) {
            assertThrows(SSLException.class, () -> client.startTls("http/1.1"));
        }
    }

    @Test
    void oldTlsVersionsAreDisabled() {
        // This JDK's client does not support them either, so the test inspects the engine.
        assertEquals(
                List.of("TLSv1.3", "TLSv1.2"),
                List.of(tls().newEngine(UnpooledByteBufAllocator.DEFAULT).getEnabledProtocols()));
    }

    @Test
    void aNewCertificateNeedsNoRestart() throws Exception {
        try (Wire client = client(ClientSettings.DEFAULT)) {
            client.startTls();
            assertEquals(FIRST.certificate(), client.serverCertificate());
        }
        certificate.set(SECOND);
        try (Wire client = connect()) {
            client.startTls();
            assertEquals(SECOND.certificate(), client.serverCertificate());
        }
    }

    @Test
    void aTlsHandshakeTimesOut() throws Exception {
        StreamLimits limits = limits(10, 10, Duration.ofMillis(200), Duration.ofSeconds(30));
        try (Wire client = client(new ClientSettings(true, 3, limits))) {
            client.send("\u0016\u0003\u0001");
            client.rest();
            assertEquals(1, clients().endpoint().counters().total(Event.TLS_FAILED));
        }
    }

    @Test
    void authenticationTimesOutAfterTls() throws Exception {
        StreamLimits limits = limits(10, 10, Duration.ofSeconds(30), Duration.ofSeconds(5));
        try (Wire client = client(new ClientSettings(true, 3, limits))) {
            client.startTls();
            client.upTo("<connection-timeout");
            assertEquals(1, clients().endpoint().counters().total(Event.TIMED_OUT));
        }
    }

    @Test
    void limitsUnauthenticatedConnectionsPerAddress() throws Exception {
        ConcurrentHandshakeLimiter stoppedClock = new ConcurrentHandshakeLimiter(
                new HandshakeLimits(10, 10, 10, 10), address -> false, () -> 0, new SimpleMeterRegistry());
        ClientSettings settings = new ClientSettings(
                false,
                3,
                limits(10, 2, Duration.ofSeconds(10), Duration.ofSeconds(30)),
                stoppedClock,
                ProxyProtocol.none());
        try (Wire one = client(settings)) {
            one.send(Wire.OPEN).upTo("</stream:features>");
            try (Wire idle = connect()) {
                awaitArrivals(2);
                try (Wire three = connect()) {
                    three.send(Wire.OPEN).upTo("</stream:features>");
                    assertEquals("", idle.rest(), "the idle connection was displaced");
                    try (Wire four = connect()) {
                        assertTrue(
                                four.send(Wire.OPEN).rest().contains("<resource-constraint"),
                                "handshakes in progress are kept");
                    }
                    assertEquals(1, clients().endpoint().arrivals().total(ListenerConnectionLimiter.Event.DISPLACED));
                }
            }
        }
    }

    private void awaitArrivals(int count) throws Exception {
        while (clients().endpoint().arrivals().total(ListenerConnectionLimiter.Event.CONNECTED) < count) {
            GROUP.submit(() -> {}).get();
        }
    }

    @Test
    void directTlsIsResetOrWaitsForItsTurn() throws Exception {
        BusyGate busy = new BusyGate();
        try (Wire refused =
                client(new ClientSettings(true, 3, StreamLimits.DEFAULT, busy.gate, ProxyProtocol.none()))) {
            awaitArrivals(1);
            busy.fill(GROUP.next());
            assertThrows(SocketException.class, () -> refused.startTls("xmpp-client"));
        }
        busy.emptyQueue();
        try (Wire queued = connect()) {
            FutureTask<String> tls = new FutureTask<>(() -> queued.startTls("xmpp-client"));
            new Thread(tls, "queued client").start();
            busy.admitWhenQueued();
            assertEquals("TLSv1.3", tls.get());
            queued.login("juliet", "balcony");
        }
    }

    @Test
    void limitsConnectionsPerPort() throws Exception {
        ClientSettings settings =
                new ClientSettings(false, 3, limits(1, 10, Duration.ofSeconds(10), Duration.ofSeconds(30)));
        try (Wire one = client(settings)) {
            one.login("juliet", "balcony");
            try (Wire two = connect()) {
                assertTrue(two.send(Wire.OPEN).rest().contains("<resource-constraint"));
            }
            assertEquals(1, clients().endpoint().arrivals().total(ListenerConnectionLimiter.Event.REFUSED_FULL));
            assertEquals(1, clients().endpoint().connections());
        }
    }

    @Test
    void disconnectsAClientThatDoesNotRead() throws Exception {
        ClientSettings settings = new ClientSettings(false, 3, StreamLimits.DEFAULT);
        try (Wire client = client(settings)) {
            client.login("juliet", "balcony");
            XmppStream stream = Objects.requireNonNull(host.stream);
            Message large = Message.of(
                    Message.Type.CHAT,
                    null,
                    null,
                    Element.of("x", "y").text("z".repeat(100_000)).build());
            CompletableFuture<Integer> slowAfter = new CompletableFuture<>();
            stream.loop().execute(() -> {
                int sent = 0;
                while (stream.writable()) {
                    stream.send(large);
                    sent++;
                }
                slowAfter.complete(sent);
                while (clients().endpoint().counters().total(Event.SLOW_PEER_DROPPED) == 0) {
                    stream.send(large);
                }
            });
            assertTrue(slowAfter.get(90, TimeUnit.SECONDS) < 10);
            await(clients().close(GOODBYE));
            assertEquals(1, clients().endpoint().counters().total(Event.SLOW_PEER_DROPPED));
            host.closed.get(90, TimeUnit.SECONDS);
            assertEquals(List.of("closed"), host.events);
        }
    }

    @Test
    void aClientThatReadsAgainIsNoLongerSlow() throws Exception {
        try (Wire client = client(new ClientSettings(false, 3, StreamLimits.DEFAULT))) {
            client.login("juliet", "balcony");
            XmppStream stream = Objects.requireNonNull(host.stream);
            Message large = Message.of(
                    Message.Type.CHAT,
                    null,
                    null,
                    Element.of("x", "y").text("z".repeat(100_000)).build());
            stream.loop().execute(() -> {
                while (stream.writable()) {
                    stream.send(large);
                }
                stream.send(Message.of(
                        Message.Type.CHAT, null, null, Element.of("last", "y").build()));
            });
            client.upTo("<last xmlns='y'/>");
            client.send("<message><body>x</body></message>").upTo("<body>x</body>");
            assertTrue(host.events.contains("writable"), host.events.toString());
        }
    }

    @Test
    void closingThePortClosesAllStreams() throws Exception {
        try (Wire client = client(new ClientSettings(false, 3, StreamLimits.DEFAULT))) {
            client.login("juliet", "balcony");
            CompletionStage<Void> closed = clients().close(GOODBYE);
            String last = client.rest();
            assertTrue(last.contains("<system-shutdown") && last.endsWith("</stream:error></stream:stream>"), last);
            client.close();
            await(closed);
            assertEquals(0, clients().endpoint().connections());
            assertThrows(IOException.class, this::connect);
        }
    }

    @Test
    void componentsConnectWithAndWithoutTls() throws Exception {
        String open = "<stream:stream xmlns='jabber:component:accept'"
                + " xmlns:stream='http://etherx.jabber.org/streams' to='bridge.example.com'>";
        components = await(ComponentPortListener.open(
                GROUP,
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                ComponentSettings.DEFAULT,
                this::tls,
                host));
        for (boolean secured : new boolean[] {false, true}) {
            try (Wire component = new Wire(Objects.requireNonNull(components).address())) {
                if (secured) {
                    component.startTls();
                }
                component.send(open).upTo("id='");
                component.send("<handshake>right</handshake>").upTo("<handshake/>");
                assertEquals(secured, Objects.requireNonNull(host.stream).secured());
                component
                        .send("<message from='bridge.example.com'><body>x</body></message>")
                        .upTo("</message>");
                // A gateway passes on pictures that exceed the limit for a client's stanza.
                component
                        .send("<message from='bridge.example.com'><body>" + "x".repeat(300_000) + "</body></message>")
                        .upTo("</message>");
            }
        }
    }

    @Test
    void everyStreamHasAnIdOfItsOwn() throws Exception {
        String first;
        try (Wire client = client(ClientSettings.DEFAULT)) {
            first = client.send(Wire.OPEN).upTo("xml:lang");
        }
        try (Wire client = connect()) {
            assertNotEquals(first, client.send(Wire.OPEN).upTo("xml:lang"));
        }
    }

    private static StreamLimits limits(int connections, int perPeer, Duration tls, Duration authentication) {
        return new StreamLimits(
                XmlLimits.BEFORE_AUTHENTICATION,
                XmlLimits.AFTER_AUTHENTICATION,
                connections,
                perPeer,
                tls,
                authentication,
                Duration.ofSeconds(5),
                64 * 1024,
                256 * 1024,
                8 * 1024 * 1024,
                ConnectionResourceBudgets.standalone());
    }

    private Wire client(ClientSettings settings) throws IOException {
        clients = await(ClientPortListener.open(
                GROUP, new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), settings, this::tls, host));
        return connect();
    }

    private Wire connect() throws IOException {
        return new Wire(clients().address());
    }

    private TcpXmppStreamAcceptor clients() {
        return Objects.requireNonNull(clients);
    }

    private SslContext tls() {
        TestCertificate current = Objects.requireNonNull(certificate.get());
        try {
            return XmppTls.forClients(current.keys(), List.of(), ServerTls.Provider.JDK);
        } catch (SSLException noTls) {
            throw new IllegalStateException(noTls);
        }
    }

    private static <T> T await(CompletionStage<T> stage) {
        return stage.toCompletableFuture().orTimeout(90, TimeUnit.SECONDS).join();
    }

    @Test
    void incompleteElementsOfManyConnectionsShareOneBudget() throws Exception {
        ConnectionResourceBudgets budgets = ConnectionResourceBudgets.of(20_000, 20_000, 1, new SimpleMeterRegistry());
        StreamLimits usual = StreamLimits.DEFAULT;
        StreamLimits limits = new StreamLimits(
                usual.beforeAuthentication(),
                usual.afterAuthentication(),
                usual.maxConnections(),
                usual.maxUnauthenticatedPerPeer(),
                usual.tlsHandshake(),
                usual.authentication(),
                usual.closing(),
                usual.writeLowWater(),
                usual.writeHighWater(),
                usual.maxWaiting(),
                budgets);
        ClientSettings settings = new ClientSettings(false, 3, limits);
        try (Wire hostile = client(settings);
                Wire honest = client(settings)) {
            hostile.startTls("xmpp-client");
            hostile.login("juliet", "hostile");
            assertThrows(
                    SocketException.class,
                    () -> hostile.send("<message><body>" + "a".repeat(30_000))
                            .socket()
                            .getInputStream()
                            .read());
            honest.startTls("xmpp-client");
            honest.login("juliet", "honest");
        }
    }

    @Test
    void aFullPortSendsNoTextIntoAHandshake() throws Exception {
        ClientSettings settings =
                new ClientSettings(false, 3, limits(1, 10, Duration.ofSeconds(10), Duration.ofSeconds(30)));
        try (Wire one = client(settings)) {
            one.login("juliet", "balcony");
            try (Wire two = connect()) {
                assertEquals(-1, firstByte(two.send("\u0016\u0003\u0001")));
            }
        }
    }

    @Test
    void aFencedNodeSendsNoTextToAComponentThatMayBeginWithTls() throws Exception {
        TcpXmppStreamAcceptor port = await(ComponentPortListener.open(
                GROUP,
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                ComponentSettings.DEFAULT,
                this::tls,
                host));
        try (Wire silent = new Wire(port.address());
                Wire started = new Wire(port.address()).send("\u0016\u0003\u0001")) {
            while (port.endpoint().connections() < 2) {
                GROUP.submit(() -> {}).get();
            }
            await(port.close(GOODBYE));
            assertEquals(-1, firstByte(silent));
            assertEquals(-1, firstByte(started));
        }
    }

    private static int firstByte(Wire client) throws IOException {
        try {
            return client.socket().getInputStream().read();
        } catch (SocketException reset) {
            return -1;
        }
    }
}
