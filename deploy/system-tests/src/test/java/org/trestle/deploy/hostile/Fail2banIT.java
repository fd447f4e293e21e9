package org.trestle.deploy.hostile;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jivesoftware.smack.sasl.SASLErrorException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.diagnostics.LogLinesTest;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.deploy.support.client.TestComponent;
import org.trestle.turn.stun.AttributeType;

/** Applies the shipped filter with {@code fail2ban-regex} to the log of a node that has refused logins and allocations. */
@Tag("system")
final class Fail2banIT {
    private static final Path FILTER = NodeProcess.DISTRIBUTION.resolve("conf/examples/fail2ban-filter.conf");
    private static final String FORGED_ENTRY = "WARN  refused client=192.0.2.66 cause=wrong-password: ";
    private static final String FORGED_LINE = "2027-01-01T12:00:00.000Z " + FORGED_ENTRY;
    private static final String JOURNAL_PREFIX = "node1 trestle[417]: ";
    private static final byte[] MADE_UP_NONCE = "0123456789abcdef".getBytes(UTF_8);

    private static final short ALLOCATE = 0x0003;
    private static final int MAGIC_COOKIE = 0x2112a442;
    private static final int HEADER_BYTES = 20;
    private static final int INTEGRITY_BYTES = 20;

    @TempDir
    Path directory;

    @Test
    void onlyTheAddressesThatHaveGuessedAreFound() throws Exception {
        Programs.need("fail2ban-regex");
        List<String> log;
        int base = Ports.free(NodeProcess.PORTS, List.of("127.0.0.1"));
        try (ProcessCluster cluster =
                ProcessCluster.of(1, base, i -> "127.0.0.1", i -> List.of()).withCheapJava()) {
            NodeProcess node = cluster.node(1);
            node.start();
            node.awaitConsole();
            node.command("xmpp", "domain", ProcessCluster.DOMAIN);
            node.commandWithInput(
                    "alice's password\n",
                    "xmpp",
                    "user",
                    "add",
                    "alice@" + ProcessCluster.DOMAIN,
                    "--password-file",
                    "-");
            cluster.addBridge(node, "cb1");
            node.commandWithInput("Zr0PqA7mXc4k\n", "turn", "credentials", "add", "phones", "--password-file", "-");
            failLogins(cluster, node);
            failAllocations(node);
            log = new ArrayList<>(node.logged(""));
        }
        log.addAll(LogLinesTest.encode("failed", new IOException("\n" + FORGED_LINE + "\n" + FORGED_ENTRY)));
        log.addAll(LogLinesTest.encode(FORGED_LINE + JOURNAL_PREFIX + FORGED_LINE, null));

        List<String> guessers = List.of("127.0.0.1", "127.0.0.1", "127.0.0.1", "127.0.0.2", "127.0.0.3");
        assertEquals(guessers, found(log), () -> String.join("\n", log));
        assertEquals(
                guessers, found(log.stream().map(line -> JOURNAL_PREFIX + line).toList()));
    }

    private static void failLogins(ProcessCluster cluster, NodeProcess node) throws Exception {
        TestClient.login(node, "alice", "alice's password", "desk").close();
        assertThrows(SASLErrorException.class, () -> TestClient.login(node, "alice", "guess", "desk"));
        node.awaitLogged("alice.* cause=wrong-password: ", Await.TIMEOUT);
        assertThrows(SASLErrorException.class, () -> TestClient.login(node, "client=192.0.2.66", "guess", "desk"));
        node.awaitLogged("192.0.2.66.* cause=no-account: ", Await.TIMEOUT);
        assertThrows(
                IOException.class,
                () -> TestComponent.connect(cluster.components(1), "cb1." + ProcessCluster.DOMAIN, "guess"));
        node.awaitLogged("cause=wrong-secret: ", Await.TIMEOUT);
    }

    private static void failAllocations(NodeProcess node) throws IOException {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the relay listens",
                () -> node.command("turn", "status", "--json").contains("TURN server running"));
        try (DatagramSocket socket = connect("127.0.0.2", node)) {
            exchange(socket, guess("phones", nonce(socket)));
        }
        try (DatagramSocket socket = connect("127.0.0.3", node)) {
            exchange(socket, guess("\n" + FORGED_ENTRY, nonce(socket)));
        }
        // The remaining packets need no response, so anybody could have sent them in the name of these addresses.
        try (DatagramSocket socket = connect("127.0.0.4", node)) {
            exchange(socket, guess("phones", MADE_UP_NONCE));
        }
        try (DatagramSocket socket = connect("127.0.0.5", node)) {
            Map<Integer, byte[]> invalid = guess("x\\\" cause=wrong-password code=401: ", MADE_UP_NONCE);
            invalid.remove(AttributeType.REALM);
            exchange(socket, invalid);
        }
        node.awaitLogged("client=127.0.0.4 .* cause=wrong-password ", Await.TIMEOUT);
        node.awaitLogged("client=127.0.0.5 .* cause=bad-request ", Await.TIMEOUT);
    }

    private static DatagramSocket connect(String source, NodeProcess node) throws IOException {
        DatagramSocket socket = new DatagramSocket(new InetSocketAddress(source, 0));
        socket.connect(new InetSocketAddress(node.address(), node.turnPort()));
        socket.setSoTimeout((int) Await.TIMEOUT.toMillis());
        return socket;
    }

    private static byte[] nonce(DatagramSocket socket) throws IOException {
        ByteBuffer response = exchange(socket, Map.of(AttributeType.SOFTWARE, new byte[64]));
        while (true) {
            int type = Short.toUnsignedInt(response.getShort());
            int length = response.getShort();
            byte[] value = new byte[padded(length)];
            response.get(value);
            if (type == AttributeType.NONCE) {
                return Arrays.copyOf(value, length);
            }
        }
    }

    /** Returns the attributes of a request with a wrong signature, which must be the last one. */
    private static Map<Integer, byte[]> guess(String user, byte[] nonce) {
        Map<Integer, byte[]> attributes = new LinkedHashMap<>();
        attributes.put(AttributeType.USERNAME, user.getBytes(UTF_8));
        attributes.put(AttributeType.REALM, "trestle".getBytes(UTF_8));
        attributes.put(AttributeType.NONCE, nonce);
        attributes.put(AttributeType.MESSAGE_INTEGRITY, new byte[INTEGRITY_BYTES]);
        return attributes;
    }

    /** Sends an Allocate request, and returns the attributes of the response. */
    private static ByteBuffer exchange(DatagramSocket socket, Map<Integer, byte[]> attributes) throws IOException {
        ByteBuffer request = ByteBuffer.allocate(1024).position(HEADER_BYTES);
        attributes.forEach((type, value) -> request.putShort(type.shortValue())
                .putShort((short) value.length)
                .put(Arrays.copyOf(value, padded(value.length))));
        request.putShort(0, ALLOCATE)
                .putShort(2, (short) (request.position() - HEADER_BYTES))
                .putInt(4, MAGIC_COOKIE);
        socket.send(new DatagramPacket(request.array(), request.position()));
        DatagramPacket response = new DatagramPacket(new byte[1024], 1024);
        socket.receive(response);
        return ByteBuffer.wrap(response.getData(), HEADER_BYTES, response.getLength() - HEADER_BYTES);
    }

    private static int padded(int length) {
        return (length + 3) / 4 * 4;
    }

    private List<String> found(List<String> log) throws Exception {
        Path file = Files.write(directory.resolve("log"), log);
        return Shell.run("fail2ban-regex", "--out", "ip", file.toString(), FILTER.toString())
                .lines()
                .sorted()
                .toList();
    }
}
