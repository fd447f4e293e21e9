package org.trestle.deploy.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.DirectTls;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.deploy.support.client.TestComponent;

/** Asks a running cluster for everything that the compliance suites (XEP-0479) require of an "Advanced Server". */
@Timeout(300)
@ExtendWith(SharedCluster.class)
@Tag("system")
class ComplianceIT {
    private static final String DOMAIN = ProcessCluster.DOMAIN;
    private static final String ACCOUNT = "olivia@" + DOMAIN;
    private static final String ROOM = "team@conference." + DOMAIN;
    private static final String PUBSUB = "http://jabber.org/protocol/pubsub";

    private static ProcessCluster cluster;
    private static RawClient client;
    private static String streamFeatures;
    private static int requests;

    @BeforeAll
    static void start(ProcessCluster shared) throws IOException {
        cluster = shared;
        cluster.addUser("olivia", "secret");
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the store is in use",
                () -> cluster.node(3)
                        .command("xmpp", "store", "status", "--json")
                        .contains("\"acceptsData\":true"));
        client = RawClient.tls(cluster.node(3), "127.0.0.1");
        client.openStream(DOMAIN);
        client.write(RawClient.plainAuth("olivia", "secret"));
        client.await("<success[^>]*>");
        client.write("<stream:stream to='" + DOMAIN
                + "' version='1.0' xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'>");
        streamFeatures = client.await("<stream:features.*</stream:features>");
        request("set", ACCOUNT, "<bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/>");
        client.write("<presence to='" + ROOM + "/olivia'/>");
        client.await("code='110'");
    }

    @AfterAll
    static void stop() throws IOException {
        if (client != null) {
            client.close();
        }
    }

    private static String request(String type, String to, String payload) throws IOException {
        String id = "request" + ++requests;
        client.write("<iq type='" + type + "' id='" + id + "'" + (to.equals(ACCOUNT) ? "" : " to='" + to + "'") + ">"
                + payload + "</iq>");
        String response = client.await("(?s)<iq [^>]*id='" + id + "'([^>]*/>|.*?</iq>)");
        assertEquals("result", RawClient.attribute(response, "type"), response);
        return response;
    }

    static Stream<Arguments> advertised() {
        return Stream.of(
                Arguments.of("Core: XEP-0030", DOMAIN, "http://jabber.org/protocol/disco#info"),
                Arguments.of("Core: XEP-0163", ACCOUNT, "pep"),
                Arguments.of("IM: XEP-0398 and XEP-0153", ACCOUNT, "urn:xmpp:pep-vcard-conversion:0"),
                Arguments.of("IM: XEP-0054", DOMAIN, "vcard-temp"),
                Arguments.of("IM: XEP-0280", DOMAIN, "urn:xmpp:carbons:2"),
                Arguments.of("IM: XEP-0191", DOMAIN, "urn:xmpp:blocking"),
                Arguments.of("IM: XEP-0045", ROOM, "http://jabber.org/protocol/muc"),
                Arguments.of("IM: XEP-0313 in rooms", ROOM, "urn:xmpp:mam:2"),
                Arguments.of("IM: XEP-0410", ROOM, "http://jabber.org/protocol/muc#self-ping-optimization"),
                Arguments.of("IM: XEP-0402 and XEP-0048", ACCOUNT, "urn:xmpp:bookmarks:1#compat"),
                Arguments.of("IM: XEP-0223", ACCOUNT, PUBSUB + "#publish-options"),
                Arguments.of("IM: XEP-0313", ACCOUNT, "urn:xmpp:mam:2"),
                Arguments.of("IM: XEP-0363", "upload." + DOMAIN, "urn:xmpp:http:upload:0"),
                Arguments.of("Mobile: XEP-0357", ACCOUNT, "urn:xmpp:push:0"),
                Arguments.of("A/V: XEP-0215", DOMAIN, "urn:xmpp:extdisco:2"));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("advertised")
    void serviceDiscoveryLists(String requirement, String entity, String name) throws IOException {
        String info = request("get", entity, "<query xmlns='http://jabber.org/protocol/disco#info'/>");
        assertTrue(info.contains("='" + name + "'"), info);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "Core: XEP-0115, http://jabber.org/protocol/caps",
        "IM and Mobile: XEP-0198, urn:xmpp:sm:3",
        "Mobile: XEP-0352, urn:xmpp:csi:0"
    })
    void theStreamOffers(String requirement, String namespace) {
        assertTrue(streamFeatures.contains("xmlns='" + namespace + "'"), streamFeatures);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            quoteCharacter = '"',
            value = {
                "IM: RFC 6121, get, <query xmlns='jabber:iq:roster'/>",
                "IM: XEP-0049, set, <query xmlns='jabber:iq:private'><note xmlns='example'/></query>",
                "IM: XEP-0054, set, <vCard xmlns='vcard-temp'><FN>Olivia</FN></vCard>",
                "IM: XEP-0313, set, <query xmlns='urn:xmpp:mam:2'/>",
                "Mobile: XEP-0357, set, <enable xmlns='urn:xmpp:push:0' jid='push.example.net' node='phone'/>"
            })
    void theAccountAccepts(String requirement, String type, String payload) throws IOException {
        request(type, ACCOUNT, payload);
    }

    @Test
    void clientsConnectWithStartTlsAsWellAsDirectTls() throws Exception {
        try (TestClient starting = TestClient.login(cluster.node(1), "olivia", "secret", "starttls")) {
            assertTrue(starting.connection().isSecureConnection());
        }
    }

    @Test
    void componentsConnect() throws Exception {
        String secret = cluster.addBridge("gateway");
        try (TestComponent component = TestComponent.connect(cluster.components(2), "gateway." + DOMAIN, secret)) {
            client.write("<message to='gateway." + DOMAIN + "'><body>hello</body></message>");
            component.awaitText("hello");
        }
    }

    @Test
    void browsersConnectWithWebSocketAndBosh() throws IOException {
        String upgrade = http(
                "GET /xmpp-websocket",
                "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Protocol: xmpp\r\n",
                "",
                "HTTP/1.1 \\d+");
        assertEquals("HTTP/1.1 101", upgrade);
        String body =
                "<body xmlns='http://jabber.org/protocol/httpbind' xmlns:xmpp='urn:xmpp:xbosh' xmpp:version='1.0' rid='1' hold='1' wait='60' ver='1.11' to='"
                        + DOMAIN + "'/>";
        String session = http(
                "POST /http-bind",
                "Content-Type: text/xml\r\nContent-Length: " + body.length() + "\r\n",
                body,
                "<body[^>]*>");
        assertFalse(RawClient.attribute(session, "sid").isEmpty());
    }

    private static String http(String request, String headers, String body, String expected) throws IOException {
        NodeProcess node = cluster.node(2);
        try (RawClient browser = new RawClient(
                new DirectTls("http/1.1").createSocket(),
                "127.0.0.1",
                new InetSocketAddress(node.address(), node.sharedPort()))) {
            browser.write(request + " HTTP/1.1\r\nHost: " + DOMAIN + "\r\n" + headers + "\r\n" + body);
            return browser.await(expected);
        }
    }
}
