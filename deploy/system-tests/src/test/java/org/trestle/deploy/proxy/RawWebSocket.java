package org.trestle.deploy.proxy;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.trestle.deploy.support.client.RawClient;

/** Speaks XMPP over WebSocket (RFC 7395) on a {@link RawClient}. */
final class RawWebSocket {
    /** The headers that turn an HTTP request into the opening handshake. */
    static final String UPGRADE = "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
            + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Protocol: xmpp\r\n";

    static final String BIND =
            "<iq xmlns='jabber:client' type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>";

    private RawWebSocket() {}

    /** Authenticates and binds a resource, after the opening handshake. */
    static void login(RawClient client, String domain, String user, String password) throws IOException {
        String open = "<open xmlns='urn:ietf:params:xml:ns:xmpp-framing' version='1.0' to='" + domain + "'/>";
        exchangeFrame(client, open, "</stream:features>");
        exchangeFrame(client, RawClient.plainAuth(user, password), "<success");
        exchangeFrame(client, open, "</stream:features>");
        exchangeFrame(client, BIND, "</jid>");
    }

    /** Sends a text frame whose mask is zero (RFC 6455 5.2). */
    static void exchangeFrame(RawClient client, String xml, String expected) throws IOException {
        sendFrame(client, xml);
        client.await(expected);
    }

    static void sendFrame(RawClient client, String xml) throws IOException {
        byte[] payload = xml.getBytes(StandardCharsets.UTF_8);
        assertTrue(payload.length < 126, "the frame needs an extended length");
        client.write(ByteBuffer.allocate(6 + payload.length)
                .put((byte) 0x81)
                .put((byte) (0x80 | payload.length))
                .putInt(0)
                .put(payload)
                .array());
    }
}
