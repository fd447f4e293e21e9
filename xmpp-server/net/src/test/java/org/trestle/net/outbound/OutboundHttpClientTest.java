package org.trestle.net.outbound;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.net.RemoteServerTrustManager;
import org.trestle.net.outbound.OutboundHttpClient.Request;

final class OutboundHttpClientTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final InetSocketAddress ANY_PORT = new InetSocketAddress("127.0.0.1", 0);

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<HttpServer> servers = new ArrayList<>();

    @AfterEach
    void stop() {
        servers.forEach(server -> server.stop(0));
        threads.shutdownNow();
    }

    private int serve(HttpServer server) {
        server.createContext("/", OutboundHttpClientTest::answer);
        server.start();
        servers.add(server);
        return server.getAddress().getPort();
    }

    private static void answer(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        exchange.getResponseHeaders().add("Location", "/");
        exchange.sendResponseHeaders(path.equals("/moved") ? 302 : 200, 0);
        exchange.getResponseBody()
                .write((path.equals("/large")
                                ? "x".repeat(2048)
                                : exchange.getRequestURI().toString())
                        .getBytes(StandardCharsets.UTF_8));
        exchange.getResponseBody().flush();
        if (!path.equals("/stalled")) {
            exchange.close();
        }
    }

    private static String get(OutboundHttpClient client, String url) {
        try {
            OutboundHttpClient.Response response = client.exchange(Request.get(URI.create(url)));
            return response.status() + " " + new String(response.bytes(), StandardCharsets.UTF_8);
        } catch (IOException failure) {
            return String.valueOf(failure.getMessage());
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void limitsSizeAndTimeAndFollowsNoRedirect() throws Exception {
        String server = "http://127.0.0.1:" + serve(HttpServer.create(ANY_PORT, 0));
        OutboundHttpClient client = new OutboundHttpClient(OutboundHttpDefaults::trust, TIMEOUT, 1024);
        assertEquals("200 /?a=b", get(client, server + "?a=b"));
        assertEquals("302 /moved", get(client, server + "/moved"));
        assertEquals("the answer exceeds 1 KiB", get(client, server + "/large"));
        assertEquals(
                "the server did not respond within 1 s",
                get(
                        new OutboundHttpClient(OutboundHttpDefaults::trust, Duration.ofSeconds(1), 1024),
                        server + "/stalled"));
        assertEquals(
                "200 ",
                get(
                        new OutboundHttpClient(OutboundHttpDefaults::trust, TIMEOUT, OutboundHttpClient.IGNORE_BODY),
                        server + "/stalled"));
    }

    @Test
    void plainHttpGoesToTheProxyWhichResolvesTheName() throws Exception {
        OutboundProxySelector proxy =
                new OutboundProxySelector("http://127.0.0.1:" + serve(HttpServer.create(ANY_PORT, 0)), List.of());
        assertEquals(
                "200 http://web_hook.test/a",
                get(
                        new OutboundHttpClient(OutboundHttpDefaults::trust, TIMEOUT, 1024, () -> proxy),
                        "http://web_hook.test/a"));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void httpsIsTunnelledAndVerifiedAgainstPrivateRoots() throws Exception {
        HttpsServer server = HttpsServer.create(ANY_PORT, 0);
        String root = useNewCertificate(server, "id.test");
        int port = serve(server);
        try (ServerSocket listener = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            threads.execute(() -> tunnel(listener, port));
            OutboundProxySelector proxy =
                    new OutboundProxySelector("http://127.0.0.1:" + listener.getLocalPort(), List.of());
            SSLContext trust = RemoteServerTrustManager.contextWithFurtherRoots(root, "");
            OutboundHttpClient client = new OutboundHttpClient(() -> trust, TIMEOUT, 1024, () -> proxy);

            assertEquals("200 /keys", get(client, "https://id.test/keys"));
            assertTrue(get(client, "https://other.test/").startsWith("its certificate is for CN=id.test"));
            assertTrue(get(client, "https://refused.test/")
                    .contains("refused to connect to refused.test:443 with HTTP status 403"));
            assertTrue(get(
                            new OutboundHttpClient(OutboundHttpDefaults::trust, TIMEOUT, 1024, () -> proxy),
                            "https://id.test/")
                    .endsWith("not trusted here: add its CA to trestle.outbound.bundle"));
        }
    }

    @Test
    void listedAndLocalServersBypassTheProxy() {
        OutboundProxySelector selector =
                new OutboundProxySelector("http://proxy.test:3128", List.of("corp.test", "10.0.0.0/8"));
        for (String url : List.of(
                "https://corp.test",
                "https://ID.corp.test",
                "http://10.1.2.3",
                "http://localhost:1",
                "http://[::1]",
                "socket://far.test:5269")) {
            assertEquals(List.of(Proxy.NO_PROXY), selector.select(URI.create(url)), url);
        }
        assertEquals(
                Proxy.Type.HTTP,
                selector.select(URI.create("https://notcorp.test")).get(0).type());
        assertThrows(
                IllegalArgumentException.class,
                () -> new OutboundProxySelector("http://user:secret@proxy.test:3128", List.of()));
    }

    /** Acts as a proxy that connects every tunnel to the test's server. */
    private void tunnel(ServerSocket listener, int port) {
        while (!listener.isClosed()) {
            try (Socket client = listener.accept();
                    Socket server = new Socket(InetAddress.getLoopbackAddress(), port)) {
                BufferedReader in =
                        new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.US_ASCII));
                boolean refused = in.lines()
                        .takeWhile(line -> !line.isEmpty())
                        .toList()
                        .get(0)
                        .equals("CONNECT refused.test:443 HTTP/1.1");
                client.getOutputStream()
                        .write(("HTTP/1.1 " + (refused ? 403 : 200) + " X\r\n\r\n")
                                .getBytes(StandardCharsets.US_ASCII));
                Future<?> responses =
                        threads.submit(() -> server.getInputStream().transferTo(client.getOutputStream()));
                client.getInputStream().transferTo(server.getOutputStream());
                responses.cancel(true);
            } catch (IOException closed) {
                // The client has reset the connection, or the test has ended.
            }
        }
    }

    /** Returns the self-signed certificate in PEM format. */
    private static String useNewCertificate(HttpsServer server, String name) throws Exception {
        KeyPair keys = KeyPairGenerator.getInstance("EC").generateKeyPair();
        X500Name subject = new X500Name("CN=" + name);
        Certificate certificate = new JcaX509CertificateConverter()
                .getCertificate(new JcaX509v3CertificateBuilder(
                                subject,
                                BigInteger.ONE,
                                Date.from(Instant.EPOCH),
                                Date.from(Instant.now().plus(Duration.ofDays(1))),
                                subject,
                                keys.getPublic())
                        .build(new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate())));
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setKeyEntry("server", keys.getPrivate(), new char[0], new Certificate[] {certificate});
        KeyManagerFactory managers = KeyManagerFactory.getInstance("SunX509");
        managers.init(store, new char[0]);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(managers.getKeyManagers(), null, null);
        server.setHttpsConfigurator(new HttpsConfigurator(context));
        return "-----BEGIN CERTIFICATE-----\n" + Base64.getMimeEncoder().encodeToString(certificate.getEncoded())
                + "\n-----END CERTIFICATE-----\n";
    }
}
