package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.node.EdgeFixture.PUBLISHED;
import static org.trestle.node.EdgeFixture.assertContains;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.edge.TestEdge;
import org.trestle.feature.reachability.CallJoinPageHostCheck;
import org.trestle.feature.reachability.OutsideCheck;
import org.trestle.feature.reachability.OutsideReport;
import org.trestle.feature.reachability.ProbeTargetsAndCredentials;
import org.trestle.feature.reachability.probe.ExternalProbeReportSender;
import org.trestle.feature.turn.checks.RelayPathChecks;
import org.trestle.net.SubjectAltNames;
import org.trestle.node.EdgeFixture.Relay;
import org.trestle.server.Wire;
import org.trestle.turn.probe.AllocationProbe;
import org.trestle.turn.probe.ProbeLogin;
import org.trestle.turn.probe.ProbeTarget;
import org.trestle.turn.probe.ProbeTarget.Protocol;
import org.trestle.turn.probe.RelayProbe;
import org.trestle.turn.probe.RelayProbeResult;
import org.trestle.turn.stun.AttributeType;
import org.trestle.turn.stun.LongTermKey;
import org.trestle.turn.stun.MessageIntegrity;
import org.trestle.turn.stun.PasswordAlgorithm;
import org.trestle.turn.stun.StunClass;
import org.trestle.turn.stun.StunMessage;
import org.trestle.turn.stun.StunMethod;
import org.trestle.turn.stun.StunWriter;
import org.trestle.xmpp.session.DeviceNames;

/** Verifies what clients get through a real edge that is behind a static NAT and enrolled with a real node. */
@Tag("slow")
final class EdgeClientsTest {
    private static final String PUBLIC = "203.0.113.5";
    private static final String ADMINISTRATOR = "Authorization: Basic "
            + Base64.getEncoder().encodeToString("root@example.com:top-secret".getBytes(StandardCharsets.UTF_8))
            + "\r\nX-Forwarded-For: 127.0.0.1\r\n";

    private static EdgeFixture node;
    private static TestEdge edge;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        node = new EdgeFixture(directory);
        edge = new TestEdge(directory, "edge.public-address = " + PUBLIC + "\nturn.name = turn.example.net");
        node.add("dmz", edge);
    }

    @AfterAll
    static void stop() throws Exception {
        edge.close();
        node.close();
    }

    private static String get(String path, String headers) throws IOException {
        return EdgeFixture.https(edge.outside(TestEdge.HTTPS), PUBLISHED, path, headers);
    }

    private static AllocationProbe.Result allocate(InetSocketAddress relay, Protocol protocol, ProbeLogin login) {
        return new AllocationProbe(new SecureRandom()).run(new ProbeTarget("relay", relay, protocol), login);
    }

    @ParameterizedTest
    @ValueSource(ints = {TestEdge.CLIENT, TestEdge.HTTPS})
    void clientsLogInWithDirectTlsAndStartTls(int port) throws Exception {
        try (Wire direct = EdgeFixture.login(edge.outside(port), "direct");
                Wire upgraded = new Wire(edge.outside(port))) {
            upgraded.send(Wire.OPEN).upTo("</stream:features>");
            upgraded.send("<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>").upTo("/>");
            upgraded.startTls();
            upgraded.login("alice", "upgraded");

            direct.send("<message to='alice@example.com/upgraded'><body>through the edge</body></message>");
            assertContains("through the edge", upgraded.upTo("</message>"));
            assertContains("alice@example.com/direct  inner1  127.0.0.1  TLS", node.run("xmpp sessions"));
        }
    }

    @Test
    void channelBindingIsOfferedBecauseTlsEndsOnTheNode() throws Exception {
        try (Wire client = new Wire(edge.outside(TestEdge.CLIENT))) {
            client.startTls("xmpp-client");
            assertContains("SCRAM-SHA-256-PLUS", client.send(Wire.OPEN).upTo("</stream:features>"));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/",
                "/join",
                "/join/1234",
                "/guest/join.js",
                "/invite",
                "/invite/main.js",
                "/spaces",
                "/spaces/main.js",
                "/devices",
                "/devices/main.js",
                "/api/sso/session",
                "/shared/base.css",
                "/.well-known/host-meta",
                "/xmpp-websocket"
            })
    void guestPathsAreServedWithoutInnerNames(String path) throws Exception {
        String response = get(path, "");

        assertTrue(response.startsWith("HTTP/1.1 200"), response);
        assertFalse(response.contains("inner1") || response.contains(node.address()), response);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/metrics",
                "/health/ready",
                "/commands.json",
                "/admin/main.js",
                "/relay-check",
                "/api/relays",
                "/api/v1/turnServers",
                "/api/v2/xmpp/cluster/status",
                "/guest/../admin/main.js",
                "/guest/%2e%2e/commands.json"
            })
    void administrativePathsDoNotExistEvenForAnAdministratorOnLoopback(String path) throws Exception {
        String outside = get(path, ADMINISTRATOR);

        if (path.startsWith("/guest/")) {
            assertTrue(outside.matches("(?s)HTTP/1.1 40[04].*"), outside);
        } else {
            String inside = EdgeFixture.https(
                    new InetSocketAddress(node.address(), TestEdge.HTTPS), "example.com", path, ADMINISTRATOR);
            assertTrue(inside.startsWith("HTTP/1.1 200"), inside);
            assertTrue(outside.startsWith("HTTP/1.1 404"), outside);
        }
    }

    @Test
    void plainHttpIsRedirectedAlthoughTheClientIsOnLoopback() throws Exception {
        for (int port : List.of(TestEdge.HTTP, TestEdge.HTTPS)) {
            try (Wire client = new Wire(edge.outside(port))) {
                client.send("GET /join HTTP/1.1\r\nHost: " + PUBLISHED + ":" + port
                        + "\r\nX-Forwarded-Proto: https\r\n\r\n");
                assertContains("https://" + PUBLISHED + ":" + TestEdge.HTTPS + "/join", client.upTo("\r\n\r\n"));
            }
        }
    }

    @Test
    void aNameIsServedOnlyWhileItIsPublishedAndItsCertificateNamesNothingElse() throws Exception {
        String name = "meet.example.net";
        assertThrows(SSLException.class, () -> EdgeFixture.https(edge.outside(TestEdge.HTTPS), name, "/join", ""));
        assertContains(
                "unpublished name \"" + name + "\"",
                node.output("xmpp doctor").lines().findFirst().orElse(""));

        node.run("edge publish " + name);
        try (Wire client = new Wire(edge.outside(TestEdge.HTTPS)).withServerName(name)) {
            client.startTls();
            assertEquals(List.of(name), SubjectAltNames.of(client.serverCertificate()));
        }
        assertContains("wss://" + name, get("/join", ""));

        node.run("edge unpublish " + name);
        assertThrows(SSLException.class, () -> EdgeFixture.https(edge.outside(TestEdge.HTTPS), name, "/join", ""));
    }

    @Test
    void theOutsideProbeGetsTheEdgesEndpointsAndItsResultsReachTheDoctor() throws Exception {
        ProbeTargetsAndCredentials ticket = ProbeTargetsAndCredentials.decode(
                node.run("probe ticket").replaceFirst("(?s).* (?=ticket-)", "").strip());
        ProbeTargetsAndCredentials.RelayEndpoints relay = ticket.relays().get(0);

        assertEquals(List.of(PUBLISHED + ":" + TestEdge.HTTPS), ticket.joinNames());
        assertEquals(List.of(), ticket.domains(), "the inner domain needs no public records");
        assertEquals(PUBLIC, relay.host());
        assertTrue(allocate(edge.outside(TestEdge.TURN), Protocol.TCP, Objects.requireNonNull(relay.login()))
                .allocated());
        assertContains(ticket.nodes().get(0).identity(), get(CallJoinPageHostCheck.IDENTITY_PATH, ""));

        // The edge's public address is that of a NAT which this test lacks, so the report goes to its own address.
        ProbeTargetsAndCredentials.EdgeEndpoint https = ticket.edges().get(0);
        assertEquals(PUBLIC + " " + TestEdge.HTTPS, https.host() + " " + https.port());
        OutsideCheck blocked = RelayPathChecks.roundTrips(PUBLIC, relay.range(), 2, List.of(19500, 19501));
        assertNull(submit(ticket, ticket.token(), "00", blocked), "a wrong certificate gets no token");
        assertContains("does not know the ticket", String.valueOf(submit(ticket, "x", https.fingerprint(), blocked)));
        assertEquals(
                new ExternalProbeReportSender.Reply(null),
                submit(ticket, ticket.token(), https.fingerprint(), blocked));
        assertContains(
                "FAILURE: a firewall drops UDP 19500-19599 of the relay " + PUBLIC, node.expect(1, "xmpp doctor"));
        report(RelayPathChecks.roundTrips(PUBLIC, relay.range(), 2, List.of()));
        node.run("xmpp doctor");
    }

    private static ExternalProbeReportSender.@Nullable Reply submit(
            ProbeTargetsAndCredentials ticket, String token, String fingerprint, OutsideCheck check) {
        ProbeTargetsAndCredentials.EdgeEndpoint https = new ProbeTargetsAndCredentials.EdgeEndpoint(
                edge.outside(TestEdge.HTTPS).getHostString(),
                TestEdge.HTTPS,
                ticket.edges().get(0).name(),
                fingerprint);
        ProbeTargetsAndCredentials local = new ProbeTargetsAndCredentials(
                token, ticket.expires(), List.of(), List.of(), ticket.inside(), List.of(), List.of(), List.of(https));
        return new ExternalProbeReportSender(local, Runnable::run)
                .send(new OutsideReport("198.51.100.7", Instant.now(), Duration.ZERO, List.of(check)), Set.of());
    }

    private static void report(OutsideCheck check) throws IOException {
        node.run("probe report "
                + new OutsideReport("198.51.100.7", Instant.now().plusSeconds(60), Duration.ZERO, List.of(check))
                        .encode());
    }

    @Test
    void thePublicNameShowsTheJoinFormAndNamesItselfForInvitations() throws Exception {
        assertContains("/guest/join.js", get("/", ADMINISTRATOR));
        assertContains("\"origin\":\"https://" + PUBLISHED + ":" + TestEdge.HTTPS + "\"", get("/api/join/policy", ""));
    }

    @Test
    void joinLinksUseThePublishedName() throws Exception {
        assertContains("https://" + PUBLISHED + ":" + TestEdge.HTTPS + "/join/", node.run("space add Review"));
        node.run("space del Review");
    }

    @Test
    void eachSideGetsTheRelayAddressesThatItCanReach() throws Exception {
        try (Wire outside = EdgeFixture.login(edge.outside(TestEdge.CLIENT), "outside");
                Wire inside = node.loginInside("inside")) {
            assertEquals(
                    List.of(
                            "turn:" + PUBLIC + ":19478/udp",
                            "turn:" + PUBLIC + ":19478/tcp",
                            "turn:" + PUBLIC + ":19443/tcp",
                            "turns:turn.example.net:19443/tcp",
                            "stun:" + PUBLIC + ":19478/udp"),
                    EdgeFixture.relays(outside).stream().map(Relay::url).toList());
            assertEquals(
                    List.of("turn:" + edge.inner() + ":19478/udp", "turn:" + node.address() + ":19478/udp"),
                    EdgeFixture.relays(inside).stream().limit(2).map(Relay::url).toList());
        }
    }

    @Test
    void mediaPassesBetweenTheOuterAndTheInnerAddressWithoutNatReflection() throws Exception {
        try (Wire client = EdgeFixture.login(edge.outside(TestEdge.CLIENT), "media")) {
            RelayProbe probe = new RelayProbe(EdgeFixture.relays(client).get(0).login(), new SecureRandom(), 40);
            ProbeTarget bridge =
                    new ProbeTarget("inside", new InetSocketAddress(edge.inner(), TestEdge.TURN), Protocol.UDP);
            for (ProbeTarget guest : List.of(
                    new ProbeTarget("outside", edge.outside(TestEdge.TURN), Protocol.UDP),
                    new ProbeTarget("outside", edge.outside(TestEdge.HTTPS), Protocol.TCP),
                    new ProbeTarget("outside", edge.outside(TestEdge.HTTPS), Protocol.TLS))) {
                RelayProbeResult result = probe.run(guest, bridge);
                assertEquals(RelayProbeResult.Outcome.RELAYED, result.outcome(), result.message());
                assertContains(PUBLIC, result.message());
            }
        }
    }

    @Test
    void credentialsAndAllocationsEndWithTheirLogin() throws Exception {
        InetSocketAddress relay = edge.outside(TestEdge.TURN);
        ProbeLogin other = loginOf("other");
        try (Wire phone = EdgeFixture.login(edge.outside(TestEdge.CLIENT), "phone");
                Wire tablet = node.loginInside("tablet");
                Socket call =
                        holdAllocation(relay, EdgeFixture.relays(phone).get(0).login());
                Socket otherCall = holdAllocation(relay, other)) {
            ProbeLogin inCall = EdgeFixture.relays(phone).get(0).login();
            ProbeLogin idle = EdgeFixture.relays(tablet).get(0).login();
            for (String resource : List.of("phone", "tablet")) {
                node.run("xmpp user revoke alice@example.com " + DeviceNames.ofResource("alice@example.com", resource));
            }
            // The client sends nothing, so the relay has to end the allocation by itself.
            TestEdge.assertClosed(call);
            assertTrue(allocate(relay, Protocol.TCP, inCall).refusesLogin());
            TestEdge.eventually(
                    "short allocations are refused too",
                    () -> allocate(relay, Protocol.TCP, idle).refusesLogin());

            assertEquals(
                    StunClass.SUCCESS,
                    exchange(otherCall, StunMethod.BINDING, request -> {}).messageClass());
            assertTrue(allocate(relay, Protocol.TCP, other).allocated());
            assertTrue(allocate(relay, Protocol.TCP, loginOf("phone")).allocated());
        }
    }

    private static ProbeLogin loginOf(String resource) throws IOException {
        try (Wire client = EdgeFixture.login(edge.outside(TestEdge.CLIENT), resource)) {
            return EdgeFixture.relays(client).get(0).login();
        }
    }

    /** Returns a connection with an allocation, which the relay closes when the allocation ends. */
    private static Socket holdAllocation(InetSocketAddress relay, ProbeLogin login) throws IOException {
        Socket socket = new Socket(relay.getAddress(), relay.getPort());
        socket.setSoTimeout(TestEdge.TIMEOUT_MILLIS);
        Consumer<StunWriter> udp = request -> request.number(AttributeType.REQUESTED_TRANSPORT, 17 << 24);
        StunMessage challenge = exchange(socket, StunMethod.ALLOCATE, udp);
        String realm = new String(challenge.value(AttributeType.REALM), StandardCharsets.UTF_8);
        byte[] key = LongTermKey.of(PasswordAlgorithm.MD5, login.username(), realm, login.password());
        StunMessage answer = exchange(
                socket,
                StunMethod.ALLOCATE,
                udp.andThen(request -> request.text(AttributeType.USERNAME, login.username())
                        .text(AttributeType.REALM, realm)
                        .value(AttributeType.NONCE, challenge.value(AttributeType.NONCE))
                        .integrity(new MessageIntegrity(), key)));
        assertEquals(StunClass.SUCCESS, answer.messageClass());
        return socket;
    }

    private static StunMessage exchange(Socket socket, StunMethod method, Consumer<StunWriter> attributes)
            throws IOException {
        StunWriter writer = new StunWriter();
        writer.begin(Unpooled.buffer(), method.type(StunClass.REQUEST), 0, System.nanoTime());
        attributes.accept(writer);
        socket.getOutputStream().write(ByteBufUtil.getBytes(writer.end()));
        byte[] header = socket.getInputStream().readNBytes(20);
        byte[] body = socket.getInputStream()
                .readNBytes(Unpooled.wrappedBuffer(header).getUnsignedShort(2));
        StunMessage answer = new StunMessage();
        assertTrue(answer.read(Unpooled.copiedBuffer(header, body)));
        return answer;
    }

    @Test
    void credentialsArePseudonymousValidOnOneRelayAndFollowRotationAndRevocation() throws Exception {
        InetSocketAddress ofEdge = edge.outside(TestEdge.TURN);
        try (Wire client = node.loginInside("keys")) {
            List<Relay> offered = EdgeFixture.relays(client);
            ProbeLogin login = offered.get(0).login();
            assertFalse(login.username().contains("alice"), login.username());
            assertTrue(allocate(new InetSocketAddress(node.address(), TestEdge.TURN), Protocol.TCP, login)
                    .refusesLogin());
            assertTrue(allocate(ofEdge, Protocol.TCP, offered.get(1).login()).refusesLogin());

            node.run("turn credentials rotate");
            node.run("edge status");
            assertTrue(allocate(ofEdge, Protocol.TCP, login).allocated());
            ProbeLogin rotated = EdgeFixture.relays(client).get(0).login();
            node.run("turn credentials retire 1");
            node.run("edge status");
            assertTrue(allocate(ofEdge, Protocol.TCP, login).refusesLogin());
            assertContains("retired-key", node.run("edge status"));
            node.run("turn credentials rotate");
            String afterChange = node.run("edge status");
            assertFalse(afterChange.contains("retired-key"), afterChange);
            assertTrue(allocate(ofEdge, Protocol.TCP, rotated).allocated());

            node.run("turn credentials revoke alice@example.com");
            node.run("edge status");
            assertTrue(allocate(ofEdge, Protocol.TCP, rotated).refusesLogin());
            assertTrue(allocate(
                            ofEdge,
                            Protocol.TCP,
                            EdgeFixture.relays(client).get(0).login())
                    .allocated());
        }
    }
}
