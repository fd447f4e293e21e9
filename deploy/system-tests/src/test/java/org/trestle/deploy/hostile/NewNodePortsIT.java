package org.trestle.deploy.hostile;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.TestClient;

/**
 * Starts a node whose only option is its data directory, and visits every port that it opens from another host, without a
 * credential. A port for which this class has no check fails the test.
 */
@Tag("system")
@Timeout(600)
final class NewNodePortsIT {
    private static final String DOMAIN = "example.com";
    private static final String PASSWORD = "a password that no stranger has";
    private static final int TIMEOUT_MILLIS = 60_000;
    private static final int STUN_HEADER_BYTES = 20;
    private static final String STREAM = "<stream:stream xmlns:stream='http://etherx.jabber.org/streams' ";
    private static final String CLIENT_STREAM = STREAM + "xmlns='jabber:client' version='1.0' to='" + DOMAIN + "'>";

    /** A STUN Allocate request for UDP without credentials (RFC 8656 7.1), padded so that the relay may answer it. */
    private static final byte[] ALLOCATE = HexFormat.of()
            .parseHex("0003004c2112a442" + "01".repeat(12) + "0019000411000000" + "80220040" + "41".repeat(64));

    private final TestResources closing = new TestResources();
    private Namespaces network;

    @TempDir
    private Path scratch;

    @AfterEach
    void cleanUp() {
        closing.close();
    }

    @Test
    void noPortGivesAStrangerAnything() throws Exception {
        Programs.need("ip", "ss", "ssh", "openssl");
        network = closing.add(Namespaces.open());
        startNode();
        visitAll(Set.of("tcp 5290", "tcp 8443"));

        run("xmpp domain " + DOMAIN);
        run("xmpp user add alice --password-file -");
        run("xmpp callbridge add cb1");
        run("user add admin admin --password-file -");
        visitAll(Set.of("tcp 2222", "tcp 5222", "tcp 5223", "tcp 5290", "tcp 8443", "udp 3478"));
        assertEquals("alice@" + DOMAIN, run("xmpp user list").strip());
        assertEquals("admin (admin)", run("user list").strip());
    }

    private void startNode() throws IOException {
        Path config = Files.writeString(scratch.resolve("trestle.conf"), "trestle.data = data");
        Path log = scratch.resolve("log");
        List<String> command = new ArrayList<>(network.wrapper(1));
        command.addAll(List.of(NodeProcess.DISTRIBUTION + "/bin/trestle", "run", "--config", config.toString()));
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        builder.environment().put("TRESTLE_JAVA_OPTS", NodeProcess.CHEAP_JAVA);
        Process node = builder.start();
        closing.add(() -> node.destroyForcibly().waitFor());
        Await.untilTrue(
                Await.TIMEOUT.multipliedBy(3), () -> read(log), () -> read(log).contains("READY"));
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException unreadable) {
            return unreadable.toString();
        }
    }

    private String run(String line) {
        AdminSocket.Answer answer = AdminSocket.execute(scratch.resolve("data"), PASSWORD + "\n", line.split(" "));
        assertTrue(answer != null && answer.succeeded(), line + ": " + answer);
        return answer.text();
    }

    private Set<String> openPorts() {
        Set<String> ports = new TreeSet<>();
        List<String> command = new ArrayList<>(network.wrapper(1));
        command.addAll(List.of("ss", "-Hlntu"));
        try {
            Pattern.compile("(?m)^(\\w+) +\\S+ +\\d+ +\\d+ +\\S+:(\\d+) ")
                    .matcher(Shell.run(command.toArray(String[]::new)))
                    .results()
                    .forEach(socket -> ports.add(socket.group(1) + " " + socket.group(2)));
        } catch (IOException | InterruptedException failure) {
            throw new AssertionError(failure);
        }
        return ports;
    }

    private void visitAll(Set<String> awaited) throws Exception {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> awaited + " among " + openPorts(),
                () -> openPorts().containsAll(awaited));
        for (String port : openPorts()) {
            switch (port) {
                case "tcp 2222" -> visitSsh();
                case "tcp 3478" -> visitRelay(plain(3478));
                case "udp 3478" -> visitRelayOverUdp();
                case "tcp 5349" -> visitRelay(tls(5349, DOMAIN));
                case "udp 5349" -> visitRelayOverDtls();
                case "tcp 5222" -> visitClientPort();
                case "tcp 5223" -> visitComponentPort();
                case "tcp 5290" -> visitClusterPort();
                case "tcp 8443" -> visitHttps();
                default -> fail("the node opens " + port + "; add a check that it gives a stranger nothing");
            }
        }
    }

    private void visitClientPort() throws Exception {
        String features = exchange(plain(5222), CLIENT_STREAM, "</stream:features>|</stream:stream>");
        assertFalse(features.contains("mechanism"), features);
        String sasl = "<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism=";
        for (String request : List.of(
                sasl + "'ANONYMOUS'/>",
                sasl + "'EXTERNAL'>=</auth>",
                sasl + "'PLAIN'>" + base64("\0alice\0alice") + "</auth>",
                "<iq type='set' id='q'><query xmlns='jabber:iq:register'><username>eve</username><password>" + PASSWORD
                        + "</password></query></iq>",
                "<iq type='get' id='q' to='alice@" + DOMAIN + "'><vCard xmlns='vcard-temp'/></iq>",
                "<message to='alice@" + DOMAIN + "'><body>hello</body></message>")) {
            assertRefused(exchange(tls(5222, DOMAIN), CLIENT_STREAM + request, "</failure>|</iq>|</stream:stream>"));
        }
    }

    private void visitComponentPort() throws Exception {
        String header = STREAM + "xmlns='jabber:component:accept' to='cb1." + DOMAIN + "'>";
        for (String request : List.of(
                "<handshake/>",
                "<handshake>" + "0".repeat(40) + "</handshake>",
                "<message from='cb1." + DOMAIN + "' to='alice@" + DOMAIN + "'/>")) {
            assertRefused(exchange(plain(5223), header + request, "</stream:stream>"));
            assertRefused(exchange(tls(5223, DOMAIN), header + request, "</stream:stream>"));
        }
    }

    private static void assertRefused(String answer) {
        assertTrue(answer.matches("(?s).*(<failure|<stream:error|type='error').*"), answer);
        assertFalse(answer.matches("(?s).*(<success|<handshake|type='result').*"), answer);
    }

    /** The server names are those of a member, and of nodes that join with an invitation or with a trusted certificate. */
    private void visitClusterPort() throws Exception {
        for (String name : List.of(DOMAIN, "trestle-guest", "trestle-trust")) {
            try (Socket socket = tls(5290, name)) {
                assertEquals(-1, socket.getInputStream().read(), name);
            } catch (SocketTimeoutException admitted) {
                fail("the cluster port keeps a connection for " + name);
            } catch (IOException refused) {
                System.out.println(name + ": " + refused.getMessage());
            }
        }
    }

    private void visitHttps() throws Exception {
        String document = http("GET /api/openapi.json", "", "");
        List<String> requests = new ArrayList<>(List.of("GET /metrics", "GET /api/relays"));
        Matcher described = Pattern.compile("\"(/api/v[12]/[^\"]*)\":\\{\"(get|post|put|delete)\"")
                .matcher(document);
        while (described.find()) {
            requests.add(described.group(2).toUpperCase(Locale.ROOT) + " "
                    + described.group(1).replaceAll("\\{[^}]*}", "1"));
        }
        assertTrue(requests.contains("POST /api/v2/user/add"), document);
        for (String request : requests) {
            assertStatus("401", request, http(request, "X-Forwarded-For: 127.0.0.1\r\n", ""));
        }
        String guess = "Authorization: Basic " + base64("admin:admin") + "\r\n";
        assertStatus("401", "a guess", http("GET /api/v2/xmpp/user/list", guess, ""));
        assertStatus("401", "a login", http("POST /api/login", "", "user=admin&password=admin"));
        assertStatus("404|503", "a call", http("POST /api/join", "", "call=1"));
        assertStatus("404|410", "a link", http("POST /api/invite/accept", "", "token=1&username=eve&password=1"));
        assertStatus("40[134]", "an upload", http("PUT /upload/1/file", "", "content"));
    }

    private static void assertStatus(String expected, String request, String response) {
        assertTrue(response.matches("(?s)HTTP/1\\.1 (" + expected + ") .*"), request + ": " + response);
    }

    private String http(String request, String headers, String form) throws Exception {
        try (Socket socket = tls(8443, DOMAIN)) {
            socket.getOutputStream()
                    .write((request + " HTTP/1.1\r\nHost: " + DOMAIN + "\r\nConnection: close\r\nX-Trestle: 1\r\n"
                                    + headers
                                    + "Content-Type: application/x-www-form-urlencoded\r\nContent-Length: "
                                    + form.length() + "\r\n\r\n" + form)
                            .getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    private void visitSsh() throws Exception {
        Path guess = Files.writeString(scratch.resolve("askpass"), "#!/bin/sh\necho admin\n");
        Files.setPosixFilePermissions(guess, PosixFilePermissions.fromString("rwx------"));
        Shell.Result result = Shell.tryRun(("env SSH_ASKPASS_REQUIRE=force SSH_ASKPASS=" + guess
                        + " ssh -F /dev/null -p 2222 -o UserKnownHostsFile=/dev/null -o StrictHostKeyChecking=no"
                        + " -o PubkeyAuthentication=no -o NumberOfPasswordPrompts=1 admin@" + network.address(1)
                        + " user list")
                .split(" "));
        assertTrue(result.exit() != 0 && result.text().contains("Permission denied"), result.text());
    }

    private void visitRelay(Socket connection) throws IOException {
        try (Socket socket = connection) {
            allocate(socket.getOutputStream(), socket.getInputStream());
        }
    }

    private static void allocate(OutputStream out, InputStream in) throws IOException {
        out.write(ALLOCATE);
        out.flush();
        ByteBuffer header = ByteBuffer.wrap(in.readNBytes(STUN_HEADER_BYTES));
        byte[] attributes = in.readNBytes(header.getShort(2));
        assertUnauthorized(ByteBuffer.allocate(STUN_HEADER_BYTES + attributes.length)
                .put(header)
                .put(attributes)
                .array());
    }

    private void visitRelayOverUdp() throws IOException {
        try (DatagramSocket socket = datagrams(3478)) {
            socket.send(new DatagramPacket(ALLOCATE, ALLOCATE.length));
            assertUnauthorized(receive(socket));
        }
    }

    private void visitRelayOverDtls() throws Exception {
        Process client = new ProcessBuilder(
                        "openssl", "s_client", "-dtls1_2", "-quiet", "-connect", network.address(1) + ":5349")
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        closing.add(client::destroyForcibly);
        allocate(client.getOutputStream(), client.getInputStream());
    }

    /** Expects an Allocate error response with the ERROR-CODE 401. */
    private static void assertUnauthorized(byte[] response) {
        String hex = HexFormat.of().formatHex(response);
        assertTrue(hex.matches("0113.*0009....00000401.*"), hex);
    }

    private DatagramSocket datagrams(int port) throws IOException {
        DatagramSocket socket = new DatagramSocket();
        socket.setSoTimeout(TIMEOUT_MILLIS);
        socket.connect(new InetSocketAddress(network.address(1), port));
        return socket;
    }

    private static byte[] receive(DatagramSocket socket) throws IOException {
        DatagramPacket packet = new DatagramPacket(new byte[4096], 4096);
        socket.receive(packet);
        return Arrays.copyOf(packet.getData(), packet.getLength());
    }

    /** Sends a request, and returns what arrives until the pattern {@code end} or the end of the connection. */
    private static String exchange(Socket connection, String request, String end) throws IOException {
        try (Socket socket = connection) {
            socket.getOutputStream().write(request.getBytes(UTF_8));
            StringBuilder answer = new StringBuilder();
            Pattern last = Pattern.compile(end);
            byte[] buffer = new byte[8192];
            int count = 0;
            while (count >= 0 && !last.matcher(answer).find()) {
                count = socket.getInputStream().read(buffer);
                answer.append(new String(buffer, 0, Math.max(0, count), UTF_8));
            }
            return answer.toString();
        }
    }

    private Socket plain(int port) throws IOException {
        Socket socket = new Socket(network.address(1), port);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        socket.setTcpNoDelay(true);
        return socket;
    }

    private Socket tls(int port, String serverName) throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[] {new TestClient.AnyCertificate()}, null);
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket(plain(port), serverName, port, true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setServerNames(List.of(new SNIHostName(serverName)));
        socket.setSSLParameters(parameters);
        return socket;
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }
}
