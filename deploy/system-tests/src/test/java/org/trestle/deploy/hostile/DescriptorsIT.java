package org.trestle.deploy.hostile;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.turn.probe.AllocationProbe;
import org.trestle.turn.probe.ProbeLogin;
import org.trestle.turn.probe.ProbeTarget;

/**
 * A node that runs out of file descriptors keeps serving its clients, logs the problem, does not spin, and recovers.
 */
@Timeout(600)
@Tag("system")
final class DescriptorsIT {
    private static final String EXHAUSTED = "cannot accept connections on .*:%d:";
    private static final String TAKEN_AGAIN = "accepting connections again on .*:%d$";

    /** The node's descriptor limit. An idle node uses less than half of it. */
    private static final int LIMIT = 500;

    /** The number of connections beyond the limit. */
    private static final int BEYOND = 20;

    /** The connections per source address, which must stay below the limit on unauthenticated connections. */
    private static final int FROM_ONE_ADDRESS = 80;

    private static final ProbeLogin CALLER = new ProbeLogin("caller", "Zr0PqA7mXc4k");

    private final TestResources closing = new TestResources();
    private Path directory;
    private NodeProcess node;

    @BeforeEach
    void start() throws IOException {
        directory = Files.createTempDirectory("trestle-it-");
        int base = Ports.free(NodeProcess.PORTS, List.of("127.0.0.1"));
        List<String> limited = List.of("sh", "-c", "ulimit -n " + LIMIT + " && exec \"$@\"", "sh");
        node = new NodeProcess(directory.resolve("n1"), "node1", "127.0.0.1", base, limited);
        node.start();
        node.awaitConsole();
        node.command("xmpp", "domain", ProcessCluster.DOMAIN);
        for (String name : List.of("alice", "bob", "carol")) {
            node.commandWithInput(
                    name + "'s\n", "xmpp", "user", "add", name + "@" + ProcessCluster.DOMAIN, "--password-file", "-");
        }
        node.commandWithInput(
                CALLER.password() + "\n", "turn", "credentials", "add", CALLER.username(), "--password-file", "-");
    }

    @AfterEach
    void stop() throws Exception {
        closing.close();
        node.kill();
        ProcessCluster.delete(directory);
    }

    @Test
    void connectedClientsAreServedWhenDescriptorsRunOut() throws Exception {
        TestClient alice = closing.add(TestClient.login(node, "alice", "alice's", "a"));
        TestClient bob = closing.add(TestClient.login(node, "bob", "bob's", "b"));
        exchange(alice, bob, "before");
        // The first archived message makes the store create its files in the background. This read waits for that.
        node.command("xmpp", "store", "usage", alice.bare().toString());
        int enough = LIMIT - descriptors() + BEYOND;
        List<Socket> silent = new ArrayList<>();
        for (int i = 0; i < enough; i++) {
            Socket socket = closing.add(new Socket());
            silent.add(socket);
            socket.bind(new InetSocketAddress("127.0.1." + (1 + i / FROM_ONE_ADDRESS), 0));
            socket.connect(new InetSocketAddress(node.address(), node.clientPort()));
        }
        node.awaitLogged(EXHAUSTED.formatted(node.clientPort()), Await.TIMEOUT);

        exchange(alice, bob, "while nothing can be opened");
        AllocationProbe.Result allocation = new AllocationProbe(new SecureRandom())
                .run(
                        new ProbeTarget(
                                "node1",
                                new InetSocketAddress(node.address(), node.turnPort()),
                                ProbeTarget.Protocol.UDP),
                        CALLER);
        // A file may just have become free.
        assertTrue(allocation.code() == 508 || allocation.allocated(), allocation::message);
        assertEquals(List.of(), node.logged("selector loop|restart pending"));
        String received = node.tryCommand("xmpp", "doctor").text();
        assertTrue(
                received.startsWith("FAILURE: this node has ") && received.contains(" file descriptors in use"),
                received);
        awaitIdleCpu();
        assertTrue(node.alive());

        for (Socket socket : silent) {
            socket.close();
        }
        TestClient carol = closing.add(TestClient.login(node, "carol", "carol's", "c"));
        exchange(carol, bob, "afterwards");
        node.awaitLogged(TAKEN_AGAIN.formatted(node.clientPort()), Await.TIMEOUT);
        exchange(alice, bob, "still");
        // On a slow host the idle connections have timed out by now, and each newly accepted one can exhaust the
        // descriptors again.
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "every descriptor shortage has ended:\n" + node.tail(),
                () -> logged(EXHAUSTED) == logged(TAKEN_AGAIN));
        assertTrue(logged(EXHAUSTED) <= 2 * BEYOND, () -> "each shortage is logged once:\n" + node.tail());
    }

    private int logged(String words) {
        return node.logged(words.formatted(node.clientPort())).size();
    }

    private static void exchange(TestClient from, TestClient to, String body) throws Exception {
        from.message(to.jid(), body + " from " + from.jid());
        to.awaitBody(body + " from " + from.jid());
        to.message(from.jid(), body + " back");
        from.awaitBody(body + " back");
    }

    private int descriptors() throws IOException {
        try (Stream<Path> files = Files.list(Path.of("/proc", Long.toString(node.pid()), "fd"))) {
            return (int) files.count();
        }
    }

    /** Waits for a second in which the node uses less than half a core. A spinning node never has one. */
    private void awaitIdleCpu() {
        long[] last = {System.nanoTime(), cpu().toNanos()};
        Await.untilTrue(Await.TIMEOUT, () -> "a second in which " + node.name() + " is quiet", () -> {
            long passed = System.nanoTime() - last[0];
            if (passed < Duration.ofSeconds(1).toNanos()) {
                return false;
            }
            long used = cpu().toNanos() - last[1];
            last[0] += passed;
            last[1] += used;
            return used < passed / 2;
        });
    }

    private Duration cpu() {
        return ProcessHandle.of(node.pid())
                .flatMap(process -> process.info().totalCpuDuration())
                .orElseThrow();
    }
}
