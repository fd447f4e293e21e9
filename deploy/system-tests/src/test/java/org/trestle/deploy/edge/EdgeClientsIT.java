package org.trestle.deploy.edge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.deploy.edge.OutsideClient.CLIENT_PORT;
import static org.trestle.deploy.edge.OutsideClient.HTTPS_PORT;
import static org.trestle.deploy.edge.OutsideClient.TURN_PORT;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.deploy.edge.DmzNetwork.Segment;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.client.ChannelBindingLogin;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.RelayedCall;
import org.trestle.edge.protocol.TunnelTicket;

/** The edge scenarios that need no browser. */
@Tag(EdgeScenarios.EXTENDED)
final class EdgeClientsIT extends EdgeScenarios {
    private static final int TUNNEL_PORT = 5291;
    private static final int CLIENTS = 1_000;
    private static final int SESSIONS_PER_USER = 40;
    private static final int SILENT_CONNECTIONS = 5_000;
    private static final long MAX_MEMORY_GROWTH_BYTES = 16 << 20;

    @Test
    void scenario02EveryTransportLogsInWithTheRealAddress() throws Exception {
        OutsideClient client = through("dmz1");
        try (ChannelBindingLogin startTls = ChannelBindingLogin.connect(client.host(), CLIENT_PORT)) {
            String result = startTls.login(USER, DmzSite.PASSWORD, startTls.certificate());
            assertTrue(result.contains("<success"), result);
        }
        for (int port : List.of(CLIENT_PORT, HTTPS_PORT)) {
            try (RawClient directTls = client.login(port, USER)) {
                awaitSession(directTls.jid(), client.source());
            }
        }
        try (RawClient unusedWebSocket = client.webSocketLogin(USER, "websocket", "")) {
            awaitSession("/websocket", client.source());
        }
        String bound = client.boshLogin(USER, "bosh");
        assertTrue(bound.contains("/bosh</jid>"), bound);
        awaitSession("/bosh", client.source());

        try (ChannelBindingLogin wrong = ChannelBindingLogin.connect(client.host(), CLIENT_PORT)) {
            String result = wrong.login(USER, "wrong", wrong.certificate());
            assertTrue(result.contains("<failure"), result);
        }
        site.awaitOutput("node1", "xmpp refusals", Pattern.quote(client.source()));
        site.awaitOutput("node1", "xmpp log", "login +client=" + Pattern.quote(client.source()) + " ");
    }

    @Test
    void filesTravelThroughTheEdge() throws Exception {
        OutsideClient outside = through("dmz1");
        try (RawClient client = outside.login(CLIENT_PORT, USER)) {
            String file = "x".repeat(1 << 20);
            client.write("<iq type='get' id='u' to='upload." + DmzSite.DOMAIN
                    + "'><request xmlns='urn:xmpp:http:upload:0' filename='a' size='" + file.length() + "'/></iq>");
            String slot = client.await("<slot.*</slot>");
            URI url = URI.create(RawClient.attribute(slot, "url"));
            assertEquals(DmzSite.PUBLIC_NAME, url.getAuthority());
            String authorization = "Authorization: " + slot.replaceFirst(".*>(Bearer \\w+)<.*", "$1") + "\r\n";
            assertTrue(outside.https(HTTPS_PORT, "PUT " + url.getRawPath(), authorization, file)
                    .startsWith("HTTP/1.1 201 "));
            assertTrue(
                    outside.https(HTTPS_PORT, "GET " + url.getRawPath(), "", "").endsWith("\r\n\r\n" + file));

            String query = "<iq type='%s' id='p' to='proxy." + DmzSite.DOMAIN
                    + "'><query xmlns='http://jabber.org/protocol/bytestreams' sid='s'>%s</query></iq>";
            client.write(query.formatted("get", ""));
            assertEquals(DmzSite.PUBLIC_NAME, RawClient.attribute(client.await("<streamhost[^>]*>"), "host"));
            String hash = HexFormat.of()
                    .formatHex(MessageDigest.getInstance("SHA-1")
                            .digest(("s" + client.jid() + "b@example.org/c").getBytes(UTF_8)));
            try (RawClient sender = outside.plain(HTTPS_PORT);
                    RawClient receiver = outside.plain(HTTPS_PORT)) {
                for (RawClient party : List.of(sender, receiver)) {
                    party.write("\5\1\0\5\1\0\3(" + hash + "\0\0");
                    party.await(hash);
                }
                client.write(query.formatted("set", "<activate>b@example.org/c</activate>"));
                sender.write("relayed");
                receiver.await("relayed");
            }
        }
    }

    private void awaitSession(String jid, String address) {
        site.awaitOutput("node1", "xmpp sessions", Pattern.quote(jid) + " +node\\d +" + Pattern.quote(address) + " ");
    }

    /** Address translation on its host makes the real edge report 127.0.0.1 for a client, as a compromised edge could. */
    @Test
    void scenario06ForgedAddressesEarnNoPrivilege() throws IOException {
        String forwarded = "X-Forwarded-For: 127.0.0.2\r\nX-Forwarded-Proto: https\r\nX-Real-IP: 127.0.0.2\r\n";
        OutsideClient honest = through("dmz1");
        try (RawClient unusedWebSocket = honest.webSocketLogin(USER, "header", forwarded)) {
            awaitSession("/header", honest.source());
        }

        OutsideClient forged = new OutsideClient(network.loadAddress(0), honest.host());
        network.run(
                "dmz1",
                "nft",
                "add table ip forge; add chain ip forge in { type nat hook input priority 100; };"
                        + " add rule ip forge in ip saddr " + forged.source() + " snat to 127.0.0.1");
        try {
            try (RawClient unusedWebSocket = forged.webSocketLogin(USER, "loopback", forwarded)) {
                awaitSession("/loopback", "127.0.0.1");
            }
            String metrics = forged.https(HTTPS_PORT, "GET /metrics", forwarded, "");
            assertTrue(metrics.startsWith("HTTP/1.1 404 "), metrics);
            try (RawClient plainHttp = forged.plain(HTTPS_PORT)) {
                plainHttp.write(OutsideClient.upgradeRequest(forwarded));
                String status = plainHttp.await("HTTP/1.1 \\d+");
                assertFalse(status.endsWith("101"), "a WebSocket without TLS is for local clients only");
            }
            try (RawClient plainXmpp = forged.plain(HTTPS_PORT)) {
                plainXmpp.write("<stream:stream to='" + DmzSite.DOMAIN
                        + "' version='1.0' xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'>");
                String features = plainXmpp.await("<stream:features.*</stream:features>");
                assertTrue(features.contains("<required") && !features.contains("mechanism"), features);
            }
        } finally {
            network.run("dmz1", "nft", "delete table ip forge");
        }
    }

    @Test
    void scenario07WrongKeyAndReusedTokenOrTicketAreRefused() throws IOException {
        String address = network.address(Segment.INNER, "dmz2");
        String token = site.enrollAgain("dmz2", address);
        site.console("trestle edge remove dmz2");
        assertRefused("trestle edge add dmz2 " + address + " " + token, "token");

        String tapAddress = network.testAddress(Segment.INSIDE);
        InetSocketAddress tunnel = new InetSocketAddress(address, TUNNEL_PORT);
        InetSocketAddress otherTunnel = new InetSocketAddress(network.address(Segment.INNER, "dmz1"), TUNNEL_PORT);
        try (TcpTap unusedImpostor = new TcpTap(tapAddress, otherTunnel, 0)) {
            assertRefused("trestle edge add dmz2 " + tapAddress + " " + token, "wrong key");
        }
        try (TcpTap tap = new TcpTap(tapAddress, tunnel, TunnelTicket.PREAMBLE_BYTES)) {
            site.enrollAgain("dmz2", tapAddress);
            try (RawClient client = through("dmz2").login(CLIENT_PORT, USER);
                    Socket replay = new Socket(tunnel.getAddress(), TUNNEL_PORT)) {
                replay.setSoTimeout((int) Await.TIMEOUT.toMillis());
                replay.getOutputStream()
                        .write(tap.recorded().stream()
                                .filter(first -> first.length > 0 && first[0] == TunnelTicket.MARKER)
                                .findFirst()
                                .orElseThrow());
                assertEquals(-1, replay.getInputStream().read());
                ping(client);
            }
            site.awaitOutput("node1", "trestle edge status dmz2", "ticket .* already used");
        } finally {
            site.enrollAgain("dmz2", address);
        }
    }

    private void assertRefused(String command, String cause) {
        AdminSocket.Answer answer = site.tryConsole("node1", command);
        System.out.print(answer.text());
        assertFalse(answer.succeeded(), answer.text());
        assertTrue(Pattern.compile(cause).matcher(answer.text()).find(), answer.text());
    }

    @Test
    void scenario10ClientThatStopsReadingAffectsNobodyElse() throws Exception {
        List<RawClient> others = new CopyOnWriteArrayList<>();
        OutsideClient client = through("dmz1");
        try (RawClient stalled = client.login(CLIENT_PORT, USER);
                RawClient sender = client.login(CLIENT_PORT, USER)) {
            for (int user = 0; user < CLIENTS / SESSIONS_PER_USER; user++) {
                addUser("user" + user);
            }
            logInConcurrently(client.host(), CLIENTS - 2, others);
            long before = site.service("dmz1").residentBytes();
            AtomicLong sent = new AtomicLong();
            String message =
                    "<message type='chat' to='" + stalled.jid() + "'><body>" + "x".repeat(8_000) + "</body></message>";
            sender.discardInput();
            TcpTap.inBackground(() -> {
                while (sent.addAndGet(message.length()) < 8 * MAX_MEMORY_GROWTH_BYTES) {
                    sender.write(message);
                }
            });
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the edge stops reading from the node",
                    () -> connections("dmz1", "sport = :" + TUNNEL_PORT).stream()
                            .anyMatch(line -> Long.parseLong(line.split(" ", 2)[0]) > 32 << 10));

            long slowest = 0;
            for (RawClient other : others) {
                long start = System.currentTimeMillis();
                ping(other);
                slowest = Math.max(slowest, System.currentTimeMillis() - start);
            }
            TimeLimits.check("slowest round trip beside a stalled client", slowest, 1_000);
            long growth = site.service("dmz1").residentBytes() - before;
            System.out.printf("measured: the edge grew by %d KiB; %d KiB were sent%n", growth >> 10, sent.get() >> 10);
            assertTrue(growth < MAX_MEMORY_GROWTH_BYTES, "the edge grew by " + growth + " bytes");
        } finally {
            others.forEach(RawClient::close);
        }
    }

    private void logInConcurrently(String edge, int count, List<RawClient> clients) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(10);
        try {
            List<Callable<Boolean>> logins = IntStream.range(0, count)
                    .<Callable<Boolean>>mapToObj(i -> () -> clients.add(new OutsideClient(network.loadAddress(i), edge)
                            .login(CLIENT_PORT, "user" + i / SESSIONS_PER_USER)))
                    .toList();
            for (Future<Boolean> login : threads.invokeAll(logins)) {
                login.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private static void ping(RawClient client) throws IOException {
        client.write("<iq type='get' id='ping'><ping xmlns='urn:xmpp:ping'/></iq>");
        String answer = client.await("<iq [^>]*id=.ping.[^>]*>");
        assertEquals("result", RawClient.attribute(answer, "type"));
    }

    @Test
    void scenario11SilentConnectionsStayOnTheEdgeAndLeakNothing() throws IOException {
        HostService edge = site.service("dmz1");
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the clients of earlier scenarios are gone",
                () -> connections("dmz1", "sport = :" + TUNNEL_PORT).size() == DmzNetwork.NODES.size());
        long descriptors = edge.descriptors();
        long tunnels = network.tunnelConnections();
        List<RawClient> silent = new ArrayList<>();
        try {
            for (int i = 0; i < SILENT_CONNECTIONS; i++) {
                silent.add(new OutsideClient(network.loadAddress(i), site.publicAddress("dmz1")).plain(HTTPS_PORT));
            }
            long open = edge.descriptors() - descriptors;
            System.out.println("measured: the edge holds " + open + " silent connections");
            assertTrue(open > 0, "the connections have reached the edge");
            try (RawClient client = through("dmz1").login(HTTPS_PORT, USER)) {
                ping(client);
            }
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the edge closes them; it has " + edge.descriptors() + " descriptors, not " + descriptors,
                    () -> edge.descriptors() <= descriptors);
            assertEquals(tunnels + 1, network.tunnelConnections(), "only the real client caused a connection");
        } finally {
            silent.forEach(RawClient::close);
        }
    }

    @Test
    void scenario13RelayRefusesInsidePeers() throws IOException {
        OutsideClient client = through("dmz1");
        OutsideClient.RelayLogin login = client.relayLogin(USER, client.host());
        for (int port : List.of(TURN_PORT, HTTPS_PORT)) {
            try (RelayedCall allocation = RelayedCall.open(client.host(), port, login.username(), login.password())) {
                assertEquals(0, allocation.code());
                assertEquals(0, allocation.bindChannel(network.address(Segment.INTERNET, DmzNetwork.GUEST), 40_000));
                assertEquals(403, allocation.bindChannel(network.address(Segment.INSIDE, "node1"), 40_000));
                assertEquals(403, allocation.bindChannel(network.address(Segment.INNER, "dmz1"), TUNNEL_PORT));
                assertEquals(403, allocation.bindChannel(network.address(Segment.OUTER, "dmz2"), 40_000));
            }
        }
    }
}
