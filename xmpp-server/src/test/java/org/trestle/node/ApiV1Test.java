package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmCollector;
import org.trestle.admin.web.api.WebCommandExecutor;
import org.trestle.admin.web.login.TestAdminAccounts;
import org.trestle.base.budget.Principal;
import org.trestle.cluster.api.NodeRole;
import org.trestle.feature.apiv1.ApiV1Route;
import org.trestle.feature.turn.external.AdvertisedTurnServers;
import org.trestle.feature.turn.external.ExternalTurnServerStore;
import org.trestle.operations.diagnostics.alarms.BridgeAlarms;
import org.trestle.operations.web.TestHttpServer;
import org.trestle.runtime.relay.LoopbackRelay;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Login;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Service;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

/** Tests the API as scripts written for the legacy product use it. */
@Timeout(120)
@Tag("slow")
final class ApiV1Test {
    private static final Path DIALOGUE = Path.of("src/test/dialogues/older/turnServers.txt");
    private static final String SERVERS = "/api/v1/turnServers";
    private static final Instant NOW = Instant.parse("2026-11-21T15:30:00Z");

    @TempDir
    Path data;

    private final WebCommandExecutor executor = new WebCommandExecutor(2);
    private FakeNode node;
    private ExternalTurnServerStore relays;
    private TestAdminAccounts adminAccounts;
    private TestHttpServer httpServer;

    @BeforeEach
    void open() throws Exception {
        node = new FakeNode(data);
        relays = new ExternalTurnServerStore(node.cluster().tables());
        adminAccounts = new TestAdminAccounts();
        ApiV1Route.Parts parts = new ApiV1Route.Parts(
                node.cluster(),
                node.settings(),
                node.callBridges(),
                relays,
                new AlarmCollector(node.alarms, node.cluster()),
                node.spaces(),
                FakeCalls.control(node.spaces()),
                () -> NOW);
        httpServer = new TestHttpServer(new ApiV1Route(parts, adminAccounts.administrators, executor));
    }

    @AfterEach
    void close() {
        httpServer.close();
        executor.close();
        adminAccounts.close();
    }

    private HttpResponse<String> ask(String method, String target, String form) throws Exception {
        return httpServer.request(
                method,
                target,
                form,
                "Content-Type",
                "application/x-www-form-urlencoded",
                TestAdminAccounts.ADMIN[0],
                TestAdminAccounts.ADMIN[1]);
    }

    private Element xml(String method, String target, String form) throws Exception {
        HttpResponse<String> answer = ask(method, target, form);
        assertEquals(
                "text/xml; charset=utf-8",
                answer.headers().firstValue("content-type").orElse(""));
        return DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(new ByteArrayInputStream(answer.body().getBytes(StandardCharsets.UTF_8)))
                .getDocumentElement();
    }

    private static String text(Element in, String name) {
        NodeList found = in.getElementsByTagName(name);
        assertEquals(1, found.getLength(), name);
        return found.item(0).getTextContent();
    }

    /** Creates a TURN server entry and returns its location. */
    private String create(String form) throws Exception {
        HttpResponse<String> created = ask("POST", SERVERS, form);
        assertEquals(200, created.statusCode(), created.body());
        return created.headers().firstValue("location").orElseThrow();
    }

    /**
     * Replays the steps of the legacy product's support articles verbatim. Each request follows {@code >} and precedes
     * its response. {@code -Dtrestle.golden=write} regenerates the responses.
     */
    @Test
    void replaysLegacySupportArticles() throws Exception {
        String recorded = Files.readString(DIALOGUE);
        StringBuilder actual = new StringBuilder();
        node.status = TestClusterStatuses.three(NodeRole.LEADER, FakeNode.SELF, true);
        try (LoopbackRelay relay = new LoopbackRelay(data)) {
            String port = Integer.toString(relay.port());
            String id = "none yet";
            List<String> lines =
                    recorded.lines().filter(line -> line.startsWith("> ")).toList();
            for (int i = 0; i < lines.size(); i++) {
                String[] head = lines.get(i).substring(2).split(" ");
                boolean hasBody = i + 1 < lines.size() && lines.get(i + 1).indexOf('=') > 0;
                actual.append(lines.get(i)).append('\n');
                String body = "";
                if (hasBody) {
                    actual.append(lines.get(++i)).append('\n');
                    body = lines.get(i).substring(2).replace("PORT", port);
                }
                HttpResponse<String> answer = ask(head[0], head[1].replace("ID", id), body);
                String place = answer.headers().firstValue("location").orElse("");
                id = place.isEmpty() ? id : place.substring(place.lastIndexOf('/') + 1);
                String shown = answer.statusCode() + "\n" + (place.isEmpty() ? "" : "Location: " + place + "\n")
                        + answer.headers()
                                .firstValue("x-trestle-note")
                                .map(note -> "X-Trestle-Note: " + note + "\n")
                                .orElse("")
                        + answer.body() + (answer.body().isEmpty() ? "" : "\n");
                actual.append(shown.replace(id, "ID")
                                .replace(">" + port + "<", ">PORT<")
                                .replaceAll("<roundTripTimeMs>\\d+<", "<roundTripTimeMs>MS<")
                                .replaceAll("<mappedPortNumber>\\d+<", "<mappedPortNumber>ANY<"))
                        .append('\n');
            }
        }
        if (System.getProperty("trestle.golden", "").equals("write")) {
            Files.writeString(DIALOGUE, actual);
        }
        assertEquals(Files.readString(DIALOGUE), actual.toString());
        assertEquals(
                "kvgP1SRzWVabhiPVAb1", node.callBridges().find("cb1").secret().reveal());
    }

    @Test
    void listsAreFilteredAndPaged() throws Exception {
        for (int i = 0; i < 60; i++) {
            create("serverAddress=10.0." + i / 30 + "." + i % 30);
        }
        Element all = xml("GET", SERVERS, "");
        assertEquals("60", all.getAttribute("total"));
        assertEquals(50, all.getElementsByTagName("turnServer").getLength());
        Element some = xml("GET", SERVERS + "?filter=10.0.1.&offset=25&limit=10", "");
        assertEquals("30", some.getAttribute("total"));
        assertEquals(5, some.getElementsByTagName("turnServer").getLength());
        assertEquals(
                1,
                xml("GET", SERVERS + "?offset=-1", "")
                        .getElementsByTagName("parameterError")
                        .getLength());
    }

    @Test
    void secretsAreNeverShown() throws Exception {
        String place = create("serverAddress=10.0.0.1&username=u&password=hidden1&sharedSecret=hidden2");
        for (String address : List.of(SERVERS, place)) {
            assertTrue(!ask("GET", address, "").body().contains("hidden"), address);
        }
    }

    @Test
    void escapesUserInput() throws Exception {
        String name = "<b>&amp;\"'</username><type>x";
        Element server = xml(
                "GET",
                create("serverAddress=10.0.0.1&username=" + URLEncoder.encode(name, StandardCharsets.UTF_8)),
                "");
        assertEquals(name, text(server, "username"));
        assertEquals("standard", text(server, "type"));
        String field = URLEncoder.encode("\"><x>\u0001", StandardCharsets.UTF_8);
        Element failure = xml("POST", SERVERS, field + "=1");
        Element error = (Element) failure.getElementsByTagName("parameterError").item(0);
        assertTrue(error.getAttribute("parameter").startsWith("\"><x>"), error.getAttribute("parameter"));
    }

    @Test
    void reportsUnknownPathsAndMethods() throws Exception {
        assertEquals(404, ask("GET", "/api/v1/tenants", "").statusCode());
        assertEquals(404, ask("DELETE", SERVERS + "/nobody", "").statusCode());
        assertEquals(405, ask("DELETE", SERVERS, "").statusCode());
        assertEquals(405, ask("POST", "/api/v1/system/alarms", "").statusCode());
        assertEquals(401, httpServer.get(SERVERS).statusCode());
        assertEquals(400, ask("POST", SERVERS, "type=cms&type=standard").statusCode());
        assertEquals(400, ask("POST", SERVERS, "type=%").statusCode());
    }

    @Test
    void alarmsOfOtherNodesAreIncluded() throws Exception {
        node.status = TestClusterStatuses.three(NodeRole.FOLLOWER, FakeNode.SECOND, true);
        node.remoteAlarms.add(
                new Alarm(BridgeAlarms.BRIDGE_REFUSED, "cb1", "error", "cb1 cannot connect", "give it the secret"));
        NodeList all = xml("GET", "/api/v1/system/alarms", "").getElementsByTagName("alarm");
        Element last = (Element) all.item(all.getLength() - 1);
        assertEquals("xmpp2: cb1 cannot connect", text(last, "description"));
        assertEquals("xmpp2", text(last, "node"));
    }

    @Test
    void alarmsIncludeTheirRemedy() throws Exception {
        node.status = TestClusterStatuses.three(NodeRole.NO_QUORUM, FakeNode.SECOND, false);
        Element alarms = xml("GET", "/api/v1/system/alarms", "");
        assertEquals("3", alarms.getAttribute("total"));
        List<String> remedies = new ArrayList<>();
        NodeList all = alarms.getElementsByTagName("alarm");
        for (int i = 0; i < all.getLength(); i++) {
            remedies.add(text((Element) all.item(i), "type") + ": " + text((Element) all.item(i), "cure"));
        }
        assertTrue(
                remedies.get(0).startsWith("xmppClusterQuorumLost: start the nodes that are down"),
                remedies.toString());
        assertTrue(
                remedies.contains(
                        "xmppClusterPeerMissing: start it on 10.61.7.3: \"systemctl start trestle\"; if it is running, open TCP port 5290 between the nodes"),
                remedies::toString);
    }

    @Test
    void externalServersAreOfferedBesideOwnRelays() throws Exception {
        ExtDiscoServiceProvider offered = new AdvertisedTurnServers(new OwnRelay(), relays, () -> NOW);
        List<Runnable> notifications = new ArrayList<>();
        offered.onChange(() -> notifications.add(null));
        create("serverAddress=10.0.0.1&clientAddress=turn.example.com&username=u&password=p");
        create("serverAddress=10.0.0.2&type=cms&useShortTermCredentials=true&sharedSecret=a+long+shared+secret");
        create("serverAddress=10.0.0.3"); // unusable without credentials
        assertEquals(3, notifications.size());
        ExtDiscoServiceProvider.Logins logins = offered.logins("alice@example.com", "", Principal.SERVER);
        assertEquals(
                "192.0.2.1:3478/udp ours, 10.0.0.2:3478/tcp 1795318200:alice@example.com, "
                        + "10.0.0.2:3478/udp 1795318200:alice@example.com, turn.example.com:3478/udp u, "
                        + "turn.example.com:443/tcp u",
                offered.services().stream()
                        .map(service -> service.host() + ":" + service.port() + "/" + service.transport() + " "
                                + logins.of(service).username())
                        .sorted((one, other) ->
                                one.startsWith("192") ? -1 : other.startsWith("192") ? 1 : one.compareTo(other))
                        .collect(Collectors.joining(", ")));
        Login fixed = logins.of(new Service("turn", "udp", "turn.example.com", 3478));
        assertNull(fixed.expires());
    }

    /** The cluster's own relay. */
    private static final class OwnRelay implements ExtDiscoServiceProvider {
        @Override
        public List<Service> services() {
            return List.of(new Service("turn", "udp", "192.0.2.1", 3478));
        }

        @Override
        public Login login(String name) {
            return new Login("ours", "secret", NOW);
        }

        @Override
        public org.trestle.cluster.api.ListenerRegistration onChange(Runnable changed) {
            return () -> {};
        }
    }
}
