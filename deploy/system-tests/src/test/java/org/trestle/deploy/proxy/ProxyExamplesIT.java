package org.trestle.deploy.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.DirectTls;
import org.trestle.deploy.support.client.RawClient;

/**
 * Runs each example configuration with the real proxy in front of one node. The proxy connects from 127.0.0.1, and each client
 * from a loopback address of its own, which the node must report and must not trust.
 */
@TestInstance(Lifecycle.PER_CLASS)
@Timeout(300)
@Tag("system")
final class ProxyExamplesIT {
    private static final String DOMAIN = "example.com";
    private static final String PASSWORD = "green tea 42";
    private static final String AUTH = RawClient.plainAuth("ann", PASSWORD);
    private static final String FORGED_HEADERS = "X-Forwarded-For: 127.0.0.1\r\nForwarded: for=127.0.0.1\r\n"
            + "X-Real-IP: 127.0.0.1\r\nX-Forwarded-Host: forged.example\r\nX-Forwarded-Port: 1\r\n";

    private final TestResources closing = new TestResources();
    private Path directory;
    private NodeProcess node;
    private int webPort;

    @BeforeAll
    void startNode() throws Exception {
        Programs.needInCi("openssl");
        directory = Files.createTempDirectory("trestle-it-");
        closing.add(() -> ProcessCluster.delete(directory));
        Path key = directory.resolve("privkey.pem");
        Path certificate = directory.resolve("fullchain.pem");
        Shell.run(("openssl req -x509 -newkey rsa:2048 -nodes -days 90 -subj /CN=" + DOMAIN
                        + " -addext subjectAltName=DNS:" + DOMAIN + " -keyout " + key + " -out " + certificate)
                .split(" "));
        Files.copy(certificate, directory.resolve("nodes-ca.pem"));
        Files.writeString(directory.resolve("combined.pem"), Files.readString(certificate) + Files.readString(key));

        int base = Ports.free(NodeProcess.PORTS + 1, List.of("127.0.0.1"));
        webPort = base + NodeProcess.PORTS;
        node = new NodeProcess(directory.resolve("n"), "node", "127.0.0.1", base, List.of());
        node.configure("""
                trestle {
                  domain = %s
                  listen.web = %d
                  tls { key = "%s", certificate = "%s" }
                  components.plain-networks = []
                  web { proxies = ["127.0.0.1/32"], client-header = x-forwarded-for }
                  proxy-protocol { client = ["127.0.0.1/32"], component = ["127.0.0.1/32"] }
                }
                """.formatted(DOMAIN, webPort, key, certificate));
        node.start();
        closing.add(node::kill);
        node.awaitConsole();
        Await.untilTrue(Await.TIMEOUT, () -> "the node listens: " + node.tail(), node::listens);
        node.commandWithInput(PASSWORD + "\n", "xmpp", "user", "add", "ann@" + DOMAIN, "--password-file", "-");
    }

    @AfterAll
    void stop() {
        closing.close();
    }

    @Test
    void nginx() throws Exception {
        check("nginx", "127.0.1.", true);
    }

    @Test
    void haproxy() throws Exception {
        check("haproxy", "127.0.2.", true);
    }

    @Test
    void traefik() throws Exception {
        check("traefik", "127.0.3.", true);
    }

    @Test
    void caddy() throws Exception {
        check("caddy", "127.0.4.", false);
    }

    private void check(String program, String clients, boolean relaysTcp) throws Exception {
        Programs.needInCi(program);
        try (ExampleProxy proxy = new ExampleProxy(program, directory, node, webPort)) {
            Await.untilTrue(Await.TIMEOUT, () -> program + " is ready: " + proxy.log(), () -> isReady(proxy));
            checkHttp(proxy, clients + 1);
            checkWebSocket(proxy, clients + 2);
            checkBosh(proxy, clients + 3);
            checkUpload(proxy, clients + 6);
            if (relaysTcp) {
                checkClientPort(proxy, clients + 4);
                checkComponentPort(proxy, clients + 5);
            }
        }
        assertEquals(List.of(), node.logged("PROXY protocol|forwarding headers|internal error"));
    }

    private static boolean isReady(ExampleProxy proxy) {
        proxy.assertRunning();
        try (RawClient client = https(proxy, "127.0.0.1")) {
            return request(proxy, client, "GET /health/ready", "", "").equals("200");
        } catch (IOException notYet) {
            return false;
        }
    }

    private static void checkHttp(ExampleProxy proxy, String source) throws IOException {
        try (RawClient client = https(proxy, source)) {
            assertEquals("401", request(proxy, client, "GET /metrics", "", ""));
            assertEquals(source, client.await("[0-9.]+(?=/32)"));
        }
        try (RawClient client = https(proxy, "127.0.0.1")) {
            assertEquals("401", request(proxy, client, "GET /metrics", "", ""));
        }
        try (RawClient client = https(proxy, source)) {
            assertEquals("200", request(proxy, client, "GET /.well-known/host-meta", "", ""));
            assertEquals(DOMAIN + ":" + proxy.webPort(), client.await("(?<=wss://)[^/]+(?=/)"));
        }
    }

    private void checkWebSocket(ExampleProxy proxy, String source) throws IOException {
        try (RawClient client = https(proxy, source)) {
            assertEquals("101", request(proxy, client, "GET /xmpp-websocket", RawWebSocket.UPGRADE, ""));
            RawWebSocket.login(client, DOMAIN, "ann", PASSWORD);
            assertSessionFrom(source);
        }
    }

    private void checkBosh(ExampleProxy proxy, String source) throws IOException {
        String to = "to='" + DOMAIN + "' xmpp:version='1.0'";
        String sid = bosh(proxy, source, "rid='1' wait='50' hold='1' ver='1.6' " + to, "", " sid='[^']+'");
        bosh(proxy, source, "rid='2'" + sid, AUTH, "<success");
        bosh(proxy, source, "rid='3' xmpp:restart='true' " + to + sid, "", "</stream:features>");
        bosh(proxy, source, "rid='4'" + sid, RawWebSocket.BIND, "</jid>");
        assertSessionFrom(source);
    }

    private static String bosh(ExampleProxy proxy, String source, String attributes, String content, String expected)
            throws IOException {
        String body = "<body xmlns='http://jabber.org/protocol/httpbind' xmlns:xmpp='urn:xmpp:xbosh' " + attributes
                + ">" + content + "</body>";
        try (RawClient client = https(proxy, source)) {
            assertEquals(
                    "200",
                    request(proxy, client, "POST /http-bind", "Content-Length: " + body.length() + "\r\n", body));
            return client.await(expected);
        }
    }

    /** Uploads a file that is larger than the proxy's limit for other requests, and downloads its end. */
    private void checkUpload(ExampleProxy proxy, String source) throws IOException {
        int size = 33 << 20;
        String slot;
        InetSocketAddress port = new InetSocketAddress("127.0.0.1", node.sharedPort());
        try (RawClient client = new RawClient(new DirectTls("xmpp-client").createSocket(), source, port)) {
            client.login(DOMAIN, "ann", PASSWORD);
            client.write("<iq type='get' id='u' to='upload." + DOMAIN
                    + "'><request xmlns='urn:xmpp:http:upload:0' filename='a b+c' size='" + size + "'/></iq>");
            slot = client.await("<slot.*</slot>");
        }
        String target = URI.create(RawClient.attribute(slot, "url")).getRawPath();
        try (RawClient client = https(proxy, source)) {
            String authorization = "Authorization: " + slot.replaceFirst(".*>(Bearer \\w+)<.*", "$1")
                    + "\r\nContent-Length: " + size + "\r\n";
            assertEquals("201", request(proxy, client, "PUT " + target, authorization, "x".repeat(size - 3) + "end"));
        }
        try (RawClient client = https(proxy, source)) {
            assertEquals("206", request(proxy, client, "GET " + target, "Range: bytes=-4\r\n", ""));
            client.await("xend");
        }
    }

    private void checkClientPort(ExampleProxy proxy, String source) throws IOException {
        InetSocketAddress port = new InetSocketAddress("127.0.0.1", proxy.clientPort());
        try (RawClient client = new RawClient(new DirectTls("xmpp-client").createSocket(), source, port)) {
            client.login(DOMAIN, "ann", PASSWORD);
            assertSessionFrom(source);
        }
        try (RawClient client = new RawClient(new Socket(), source, port)) {
            client.openStream(DOMAIN);
            client.write("<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>");
            client.await("<proceed");
        }
    }

    /** A component on the node's own host could connect without TLS. */
    private void checkComponentPort(ExampleProxy proxy, String source) throws IOException {
        try (RawClient component =
                new RawClient(new Socket(), source, new InetSocketAddress("127.0.0.1", proxy.componentPort()))) {
            component.write(
                    "<stream:stream xmlns='jabber:component:accept' xmlns:stream='http://etherx.jabber.org/streams'>");
            component.await("must use TLS");
        }
        node.awaitLogged(source.replace(".", "\\.") + "\\b.*tls-required", Await.TIMEOUT);
    }

    private void assertSessionFrom(String source) {
        String sessions = node.command("xmpp", "sessions", "--json");
        assertTrue(sessions.contains('"' + source + '"'), source + " is not in " + sessions);
    }

    private static RawClient https(ExampleProxy proxy, String source) throws IOException {
        SSLSocket socket = (SSLSocket) new DirectTls("http/1.1").createSocket();
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setServerNames(List.of(new SNIHostName(DOMAIN)));
        socket.setSSLParameters(parameters);
        return new RawClient(socket, source, new InetSocketAddress("127.0.0.1", proxy.webPort()));
    }

    /** Sends a request with forged forwarding headers, and returns the status code. */
    private static String request(ExampleProxy proxy, RawClient client, String line, String headers, String body)
            throws IOException {
        client.write(line + " HTTP/1.1\r\nHost: " + DOMAIN + ":" + proxy.webPort() + "\r\n" + FORGED_HEADERS + headers
                + "\r\n" + body);
        return client.await("(?<=HTTP/1\\.1 )\\d{3}");
    }
}
