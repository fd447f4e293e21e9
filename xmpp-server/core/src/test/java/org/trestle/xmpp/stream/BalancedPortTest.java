package org.trestle.xmpp.stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.base.address.IpNetwork;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.ServerTls;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.server.Wire;
import org.trestle.xmpp.stream.c2s.ClientPortListener;
import org.trestle.xmpp.stream.c2s.ClientSettings;
import org.trestle.xmpp.stream.component.ComponentPortListener;
import org.trestle.xmpp.stream.component.ComponentSettings;
import org.trestle.xmpp.stream.transport.tcp.TcpXmppStreamAcceptor;
import org.trestle.xmpp.stream.transport.tcp.XmppTls;

/** Tests the client and component ports behind a load balancer that uses the PROXY protocol. */
@Timeout(60)
final class BalancedPortTest {
    private static final TestCertificate CERTIFICATE = TestCertificate.create();
    private static final InetSocketAddress ANY_PORT = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    private static final String COMPONENT_OPEN = "<stream:stream xmlns='jabber:component:accept'"
            + " xmlns:stream='http://etherx.jabber.org/streams' to='bridge.example.com'>";

    private final EventLoopGroup loops = NettyTransportSelector.group(1, "balanced-port-test");
    private final ProxyProtocol loopback =
            new ProxyProtocol("the option", InetAddress::isLoopbackAddress, address -> false);
    private final SslContext tls = XmppTls.forClients(CERTIFICATE.keys(), List.of(), ServerTls.Provider.JDK);
    private final FakeHost host = new FakeHost();
    private final List<Wire> connections = new ArrayList<>();

    BalancedPortTest() throws IOException {}

    @AfterEach
    void stop() throws IOException {
        for (Wire connection : connections) {
            connection.close();
        }
        loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    private static String header(String client) {
        return "PROXY TCP4 " + client + " 192.0.2.1 40000 5222\r\n";
    }

    private TcpXmppStreamAcceptor clientPort(ProxyProtocol proxies) {
        ClientSettings settings =
                new ClientSettings(false, 3, StreamLimits.DEFAULT, ConcurrentHandshakeLimiter.unlimited(), proxies);
        return ClientPortListener.open(loops, ANY_PORT, settings, () -> tls, host)
                .toCompletableFuture()
                .join();
    }

    private Wire connect(TcpXmppStreamAcceptor port) throws IOException {
        Wire client = new Wire(port.address());
        connections.add(client);
        return client;
    }

    @Test
    void streamBelongsToTheReportedClient() throws Exception {
        Wire client = connect(clientPort(loopback)).send(header("203.0.113.7"));
        client.startTls("xmpp-client");
        client.login("juliet", "balcony");
        assertEquals(
                new InetSocketAddress("203.0.113.7", 40000),
                Objects.requireNonNull(host.stream).peer());
    }

    @Test
    void clientOfLocalBalancerMustUseTls() throws Exception {
        String features = connect(clientPort(loopback))
                .send(header("127.0.0.1") + Wire.OPEN)
                .upTo("</stream:features>");
        assertTrue(features.contains("<required/></starttls>"), features);
    }

    @Test
    void closesConnectionThatContradictsTheConfiguration() throws Exception {
        assertEquals("", connect(clientPort(loopback)).send(Wire.OPEN).rest());
        assertEquals(
                "",
                connect(clientPort(ProxyProtocol.none()))
                        .send(header("203.0.113.7") + Wire.OPEN)
                        .rest());
    }

    @Test
    void limitsEachClientInsteadOfTheBalancer() throws Exception {
        TcpXmppStreamAcceptor port = clientPort(loopback);
        int clients = StreamLimits.DEFAULT.maxUnauthenticatedPerPeer() + 50;
        for (int each = 0; each < clients; each++) {
            connect(port);
        }
        for (int each = 0; each < clients; each++) {
            connections.get(each).send(header("203.0.113." + each) + Wire.OPEN).upTo("</stream:features>");
        }
        assertEquals(clients, port.endpoint().connections());
        assertEquals(0, port.endpoint().arrivals().total(ListenerConnectionLimiter.Event.DISPLACED));
    }

    @Test
    void componentMayOmitTlsOnlyFromListedNetworks() throws Exception {
        ComponentSettings settings =
                new ComponentSettings(List.of(IpNetwork.of("10.1.0.0/16")), StreamLimits.DEFAULT, loopback, 5222);
        TcpXmppStreamAcceptor port = ComponentPortListener.open(loops, ANY_PORT, settings, () -> tls, host)
                .toCompletableFuture()
                .join();
        connect(port).send(header("127.0.0.1") + COMPONENT_OPEN).upTo("must use TLS");
        Wire listed = connect(port).send(header("10.1.0.9") + COMPONENT_OPEN);
        listed.upTo("id='");
        listed.send("<handshake>right</handshake>").upTo("<handshake/>");
        assertEquals(
                "10.1.0.9", Objects.requireNonNull(host.stream).connectionPeer().host());
    }
}
