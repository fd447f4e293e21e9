package org.trestle.deploy.turn;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.RelayedCall;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.deploy.support.client.TestComponent;

/** A node whose relay has used up its files refuses new callers, keeps its calls, and accepts a bridge. */
@Timeout(300)
@Tag("system")
@Tag("selection")
final class RelayOpenFilesIT {
    private static final int LIMIT = 700;
    private static final int INSUFFICIENT_CAPACITY = 508;
    private static final String PASSWORD = "Zr0PqA7mXc4k";

    @TempDir
    Path directory;

    private final TestResources closing = new TestResources();
    private final List<RelayedCall> calls = new ArrayList<>();
    private NodeProcess node;

    @BeforeEach
    void start() throws IOException {
        int base = Ports.free(NodeProcess.PORTS, List.of("127.0.0.1"));
        List<String> limited = List.of("sh", "-c", "ulimit -n " + LIMIT + " && exec \"$@\"", "sh");
        node = new NodeProcess(directory.resolve("n1"), "node1", "127.0.0.1", base, limited);
        // The share of the relay depends on the number of processors.
        node.java(NodeProcess.CHEAP_JAVA + " -XX:ActiveProcessorCount=2");
        node.start();
        node.awaitConsole();
        node.command("xmpp", "domain", ProcessCluster.DOMAIN);
        node.commandWithInput(
                PASSWORD + "\n", "xmpp", "user", "add", "alice@" + ProcessCluster.DOMAIN, "--password-file", "-");
        node.commandWithInput(PASSWORD + "\n", "turn", "credentials", "add", "caller", "--password-file", "-");
        node.awaitLogged("TURN relay on ", Await.TIMEOUT);
    }

    @AfterEach
    void stop() throws Exception {
        closing.close();
        node.kill();
    }

    private RelayedCall call() throws IOException {
        return closing.add(RelayedCall.open(node, "caller", PASSWORD));
    }

    @Test
    void aFullRelayKeepsItsCallsAndLeavesFilesForBridgesAndUsers() throws Exception {
        assertEquals(
                1,
                node.logged("relay has room for 185 allocations .* 206 of the process's 700 open files")
                        .size(),
                node::tail);
        RelayedCall latest = call();
        while (latest.code() == 0 && calls.size() < LIMIT) {
            calls.add(latest);
            latest = call();
        }
        assertEquals(INSUFFICIENT_CAPACITY, latest.code());
        assertEquals(92, calls.size(), "each call over TCP takes two of the 185 files");

        String secret = node.command("xmpp", "callbridge", "add", "cb1").replaceFirst("(?s).*Secret +: (\\S+).*", "$1");
        TestComponent bridge = closing.add(TestComponent.connect(
                new InetSocketAddress(node.address(), node.componentPort()), "cb1." + ProcessCluster.DOMAIN, secret));
        TestClient alice = closing.add(TestClient.login(node, "alice", PASSWORD, "a"));
        bridge.message(alice.jid().toString(), "m1", "beside a full relay");
        alice.awaitBody("beside a full relay");
        assertMediaArrives(calls.getFirst());
        assertMediaArrives(calls.getLast());
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "an alarm about the files",
                () -> node.tryCommand("xmpp", "alarms").text().contains("the open files of the TURN relay"));
    }

    private static void assertMediaArrives(RelayedCall call) throws IOException {
        try (DatagramSocket peer = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            peer.setSoTimeout((int) Await.TIMEOUT.toMillis());
            assertEquals(0, call.bindChannelToLoopback(peer.getLocalPort()));
            byte[] media = {1, 2, 3, 4};
            call.sendOnLatestChannel(media);
            DatagramPacket received = new DatagramPacket(new byte[media.length], media.length);
            peer.receive(received);
            assertArrayEquals(media, received.getData());
        }
    }
}
