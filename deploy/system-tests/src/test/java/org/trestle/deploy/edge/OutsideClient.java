package org.trestle.deploy.edge;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.client.DirectTls;
import org.trestle.deploy.support.client.RawClient;

/** Connects from one source address to one host, with XMPP or HTTP. It accepts any certificate. */
record OutsideClient(String source, String host) {
    static final int HTTPS_PORT = 443;
    static final int CLIENT_PORT = 5222;
    static final int TURN_PORT = 3478;

    private static final DirectTls XMPP = new DirectTls("xmpp-client");
    private static final DirectTls HTTP = new DirectTls("http/1.1");
    private static final String BIND = "<iq xmlns='jabber:client' type='set' id='bind'>"
            + "<bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>%s</resource></bind></iq>";

    /** The credentials for one relay (XEP-0215). */
    record RelayLogin(String username, String password) {}

    RawClient plain(int port) throws IOException {
        return new RawClient(new Socket(), source, new InetSocketAddress(host, port));
    }

    /** Logs in with direct TLS. */
    RawClient login(int port, String user) throws IOException {
        RawClient client = new RawClient(tlsSocket(XMPP, DmzSite.DOMAIN), source, new InetSocketAddress(host, port));
        client.login(DmzSite.DOMAIN, user, DmzSite.PASSWORD);
        return client;
    }

    /** Returns the server's answer to a request for external services (XEP-0215). */
    static String services(RawClient client) throws IOException {
        client.write("<iq type='get' id='services' to='" + DmzSite.DOMAIN
                + "'><services xmlns='urn:xmpp:extdisco:2'/></iq>");
        return client.await("<services.*</services>");
    }

    /** Logs in and returns the credentials that the server issues for the relay at {@code relay}. */
    RelayLogin relayLogin(String user, String relay) throws IOException {
        try (RawClient client = login(CLIENT_PORT, user)) {
            String services = services(client);
            String service = Pattern.compile("<service [^>]*>")
                    .matcher(services)
                    .results()
                    .map(MatchResult::group)
                    .filter(each -> RawClient.attribute(each, "host").equals(relay) && each.contains("password="))
                    .findFirst()
                    .orElseThrow(() -> new AssertionError(relay + " is not among " + services));
            return new RelayLogin(RawClient.attribute(service, "username"), RawClient.attribute(service, "password"));
        }
    }

    /** Opens a TLS connection for HTTP, with a server name (SNI). */
    SSLSocket tls(int port, String serverName) throws IOException {
        // A resumed TLS session would repeat its original server name, so other names get a new session cache.
        DirectTls http = serverName.equals(DmzSite.PUBLIC_NAME) ? HTTP : new DirectTls("http/1.1");
        SSLSocket socket = tlsSocket(http, serverName);
        socket.bind(new InetSocketAddress(source, 0));
        socket.connect(new InetSocketAddress(host, port), (int) Await.TIMEOUT.toMillis());
        socket.setSoTimeout((int) Await.TIMEOUT.toMillis());
        return socket;
    }

    private static SSLSocket tlsSocket(DirectTls protocol, String serverName) throws IOException {
        SSLSocket socket = (SSLSocket) protocol.createSocket();
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setServerNames(List.of(new SNIHostName(serverName)));
        socket.setSSLParameters(parameters);
        socket.setTcpNoDelay(true);
        return socket;
    }

    /**
     * Sends a request for the public name, and returns the complete response.
     *
     * @param headers additional header lines, each with its line end
     */
    String https(int port, String methodAndPath, String headers, String body) throws IOException {
        try (SSLSocket socket = tls(port, DmzSite.PUBLIC_NAME)) {
            socket.getOutputStream().write(request(methodAndPath, headers, body).getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    static String request(String methodAndPath, String headers, String body) {
        return "%s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\nContent-Length: %d\r\n%s\r\n%s"
                .formatted(methodAndPath, DmzSite.PUBLIC_NAME, body.getBytes(UTF_8).length, headers, body);
    }

    /** Logs in over WebSocket (RFC 7395) and binds a resource. */
    RawClient webSocketLogin(String user, String resource, String headers) throws IOException {
        RawClient client =
                new RawClient(tlsSocket(HTTP, DmzSite.PUBLIC_NAME), source, new InetSocketAddress(host, HTTPS_PORT));
        client.write(upgradeRequest(headers));
        client.await("(?s)^HTTP/1.1 101 .*?\r\n\r\n");
        String open = "<open xmlns='urn:ietf:params:xml:ns:xmpp-framing' version='1.0' to='" + DmzSite.DOMAIN + "'/>";
        exchangeFrame(client, open, "PLAIN");
        exchangeFrame(client, auth(user), "<success");
        exchangeFrame(client, open, "xmpp-bind");
        exchangeFrame(client, BIND.formatted(resource), "</jid>");
        return client;
    }

    static String upgradeRequest(String headers) {
        return "GET /xmpp-websocket HTTP/1.1\r\nHost: " + DmzSite.PUBLIC_NAME
                + "\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
                + "Sec-WebSocket-Protocol: xmpp\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n" + headers + "\r\n";
    }

    /** Sends a text frame whose masking key is zero (RFC 6455 5.2), and waits for the expected answer. */
    private static void exchangeFrame(RawClient client, String text, String expected) throws IOException {
        byte[] payload = text.getBytes(UTF_8);
        boolean extended = payload.length > 125;
        ByteBuffer frame =
                ByteBuffer.allocate((extended ? 8 : 6) + payload.length).put((byte) 0x81);
        if (extended) {
            frame.put((byte) (0x80 | 126)).putShort((short) payload.length);
        } else {
            frame.put((byte) (0x80 | payload.length));
        }
        client.write(frame.putInt(0).put(payload).array());
        client.await(expected);
    }

    /** Logs in over BOSH (XEP-0206), with a new connection for each request. Returns the response to the resource binding. */
    String boshLogin(String user, String resource) throws IOException {
        String to = " to='" + DmzSite.DOMAIN + "'";
        String created = bosh(1, to + " wait='30' hold='1' ver='1.11' xmpp:version='1.0'", "");
        String session = " sid='" + RawClient.attribute(created, "sid") + "'";
        bosh(2, session, auth(user));
        bosh(3, session + to + " xmpp:restart='true'", "");
        return bosh(4, session, BIND.formatted(resource));
    }

    private String bosh(int request, String attributes, String payload) throws IOException {
        return https(
                HTTPS_PORT,
                "POST /http-bind",
                "Content-Type: text/xml; charset=utf-8\r\n",
                "<body xmlns='http://jabber.org/protocol/httpbind' xmlns:xmpp='urn:xmpp:xbosh' rid='%d'%s>%s</body>"
                        .formatted(request, attributes, payload));
    }

    private static String auth(String user) {
        return RawClient.plainAuth(user, DmzSite.PASSWORD);
    }
}
