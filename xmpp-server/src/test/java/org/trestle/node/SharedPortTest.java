package org.trestle.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.sasl.SaslConnectionProperties;
import org.trestle.net.ServerIdentity;
import org.trestle.net.port.ProtocolDetectionLimits;
import org.trestle.server.Wire;
import org.trestle.turn.probe.ProbeTarget.Protocol;
import org.trestle.xmpp.stream.StreamCounters;

/** Tests how the shared port assigns connections to XMPP or the TURN relay. */
@EnabledOnOs(OS.LINUX)
@Timeout(240)
@Tag("slow")
@Tag("selection")
final class SharedPortTest extends SharedPortHarness {

    @Test
    void servesXmppSelectedByAlpn() throws Exception {
        open();
        try (Wire client = client().with(CLIENT)) {
            client.startTls("xmpp-client");
            assertEquals("xmpp-client", client.applicationProtocol());
            assertEquals(xmppIdentity.chain().get(0), client.serverCertificate());
            echoes(client);
            SaslConnectionProperties channel = present(host.mechanisms.channel);
            assertTrue(channel.secured());
            assertEquals(List.of(CLIENT.certificate()), channel.certificates());
            assertTrue(channel.bindings().types().contains("tls-server-end-point"));
        }
        assertEquals(1, count("xmpp"));
        assertEquals(1, streams.endpoint().counters().total(StreamCounters.Event.AUTHENTICATED));
    }

    @Test
    void servesXmppOverTlsWithoutAlpn() throws Exception {
        open();
        try (Wire client = client()) {
            client.startTls();
            assertEquals("", client.applicationProtocol());
            assertEquals(xmppIdentity.chain().get(0), client.serverCertificate());
            echoes(client);
        }
    }

    @Test
    void servesXmppThatStartsTlsLater() throws Exception {
        open();
        try (Wire client = client()) {
            assertTrue(client.send(Wire.OPEN).upTo("</stream:features>").contains("<required/>"));
            client.send("<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>").upTo("<proceed");
            client.upTo("/>");
            client.startTls();
            echoes(client);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {" ", "\n", "\u00ef\u00bb\u00bf", "<?xml version='1.0'?>"})
    void xmppMayBeginWithWhitespaceOrByteOrderMark(String before) throws Exception {
        open();
        try (Socket socket = socket()) {
            socket.getOutputStream().write(before.getBytes(ISO_8859_1));
            socket.getOutputStream().write(Wire.OPEN.getBytes(US_ASCII));
            String answer = new String(socket.getInputStream().readNBytes(40), US_ASCII);
            assertTrue(answer.contains("<stream:stream"), answer);
        }
        assertEquals(1, count("xmpp"));
    }

    @Test
    void relaysOverTlsWithoutAlpn() throws Exception {
        open();
        relays(Protocol.TLS);
        assertEquals(2, count("turn"));
    }

    @Test
    void relaysWithoutTls() throws Exception {
        open();
        relays(Protocol.TCP);
        assertEquals(2, count("turn"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"stun.turn", "stun.nat-discovery"})
    void servesTurnSelectedByAlpn(String protocol) throws Exception {
        open();
        try (Wire client = client().withServerName("turn.example.com")) {
            client.startTls("http/1.1", protocol);
            assertEquals(protocol, client.applicationProtocol());
            assertEquals(turnIdentity.chain().get(0), client.serverCertificate());
            assertEquals("127.0.0.1", binding(client.socket()).getAddress().getHostAddress());
        }
    }

    @Test
    void theClientsOrderDecidesBetweenProtocols() throws Exception {
        open();
        try (Wire client = client()) {
            client.startTls("stun.turn", "xmpp-client");
            assertEquals("stun.turn", client.applicationProtocol());
        }
        try (Wire client = client()) {
            client.startTls("h2", "xmpp-client", "stun.turn");
            assertEquals("xmpp-client", client.applicationProtocol());
        }
    }

    @Test
    void otherProtocolsGetATlsAlert() throws Exception {
        open();
        try (Wire client = client()) {
            SSLException refused = assertThrows(SSLException.class, () -> client.startTls("h2", "h3"));
            assertTrue(String.valueOf(refused.getMessage()).contains("no_application_protocol"), refused::toString);
        }
        assertEquals(1, count("no-protocol"));
    }

    @Test
    void withoutAlpnSniChoosesCertificateAndFirstBytesChooseService() throws Exception {
        open();
        try (Wire client = client().withServerName("turn.example.com")) {
            client.startTls();
            assertEquals(turnIdentity.chain().get(0), client.serverCertificate());
            binding(client.socket());
        }
        try (Wire client = client().withServerName("example.com")) {
            client.startTls();
            assertEquals(xmppIdentity.chain().get(0), client.serverCertificate());
            binding(client.socket());
        }
        try (Wire client =
                client().withServerName("127.0.0.1")) { // a client that connects by address sends no SNI name
            client.startTls();
            assertEquals(turnIdentity.chain().get(0), client.serverCertificate());
        }
        try (Wire client = client().withServerName("elsewhere.example.org")) {
            client.startTls();
            assertEquals(xmppIdentity.chain().get(0), client.serverCertificate());
        }
    }

    @Test
    void stoppedServiceRefusesConnections() throws Exception {
        open();
        relayRuns = false;
        xmppRuns = false;
        Socket turn = socket();
        turn.getOutputStream().write(BINDING);
        assertCloses(turn);
        try (Wire client = client().withServerName("turn.example.com")) {
            client.startTls("stun.turn");
            assertEquals("", client.rest());
        }
        assertEquals(2, count("no-relay"));
        Socket xmpp = socket();
        xmpp.getOutputStream().write(Wire.OPEN.getBytes(US_ASCII));
        assertCloses(xmpp);
        assertEquals(1, count("no-xmpp"));
        relayRuns = true;
        xmppRuns = true;
        try (Socket again = socket()) {
            binding(again);
        }
    }

    @Test
    void readsClientAddressFromProxyHeader() throws Exception {
        open(from -> true, new ProtocolDetectionLimits(1_000, 100, LONG));
        for (boolean slowly : new boolean[] {false, true}) {
            try (Socket socket = socket()) {
                for (byte[] part : slowly ? pieces(PROXY_HEADER) : List.of(PROXY_HEADER)) {
                    socket.getOutputStream().write(part);
                    socket.getOutputStream().flush();
                }
                assertEquals(new InetSocketAddress("192.0.2.1", 3333), binding(socket));
            }
        }
        try (Wire client = client()) {
            client.socket().getOutputStream().write(PROXY_HEADER);
            client.startTls("xmpp-client");
            echoes(client);
            assertEquals(
                    new InetSocketAddress("192.0.2.1", 3333),
                    present(host.stream).peer());
        }
        Socket without = socket();
        without.getOutputStream().write(BINDING);
        assertCloses(without);
        assertEquals(1, count("proxy-refused"));
    }

    @Test
    void renewedCertificateAppliesToNewConnections() throws Exception {
        open();
        ServerIdentity renewed = identity("renewed", "example.com");
        try (Wire before = client()) {
            before.startTls("xmpp-client");
            xmppKeys.replace(renewed, Map.of());
            echoes(before);
            try (Wire after = client()) {
                after.startTls("xmpp-client");
                assertEquals(renewed.chain().get(0), after.serverCertificate());
            }
        } finally {
            xmppKeys.replace(xmppIdentity, Map.of());
        }
    }

    private static List<byte[]> pieces(byte[] whole) {
        return List.of(Arrays.copyOf(whole, 5), Arrays.copyOfRange(whole, 5, whole.length));
    }
}
