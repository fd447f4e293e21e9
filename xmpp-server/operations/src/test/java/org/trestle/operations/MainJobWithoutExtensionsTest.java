package org.trestle.operations;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.operations.backup.BackupTerminal;
import org.trestle.server.Wire;

/** Shows that the main job needs no extension. None is on the class path of this module. */
@Tag("slow")
@Tag("selection")
final class MainJobWithoutExtensionsTest {
    private static final String SM = "xmlns='urn:xmpp:sm:3'";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private final BackupTerminal terminal = new BackupTerminal();
    private final List<NodeWithoutExtensions> nodes = new ArrayList<>();

    @TempDir
    Path directory;

    @AfterEach
    void stopNodes() throws IOException {
        Wire.closeAll();
        nodes.parallelStream().forEach(NodeWithoutExtensions::close);
        nodes.clear();
    }

    @Test
    void aClusterFailsOverRelaysAndIsRestored() throws Exception {
        assertNull(getClass().getResource("/org/trestle/feature/chat/ChatCapability.class"));
        NodeWithoutExtensions first = start("first");
        run(first, "xmpp cluster initialize");
        NodeWithoutExtensions second = join(start("second"), first);
        NodeWithoutExtensions third = join(start("third"), first);
        run(first, "xmpp user add alice@example.com");
        String secret = field("secret", run(first, "xmpp callbridge add cb1 --json"));

        until(() -> run(first, "turn relays").contains("third"));
        run(first, "turn probe first third");

        Wire client = logIn(first);
        String session = client.send("<enable " + SM + " resume='true'/>")
                .until("<enabled[^>]* id=['\"]([^'\"]+)")
                .group(1);
        Wire bridge = connectBridge(first, secret);
        exchange(client, bridge, "before");

        first.fail();
        client.abort();
        bridge.abort();
        until(() -> second.acceptsClients()
                && third.acceptsClients()
                && second.cluster.directory().active("cb1.example.com") == null);
        bridge = connectBridge(second, secret);
        client = new Wire(third.clients()).authenticate("alice", BackupTerminal.PASSPHRASE);
        client.send("<resume " + SM + " h='1' previd='" + session + "'/>").until("<resumed ");
        exchange(client, bridge, "after");

        run(second, "backup snapshot all");
        stopNodes();
        NodeWithoutExtensions restored = start("restored");
        BackupTerminal.assertContains("1 user, 1 call bridge", run(restored, "backup restore all.bak --as second"));
        until(restored::acceptsClients);
        exchange(logIn(restored), connectBridge(restored, secret), "restored");
    }

    private NodeWithoutExtensions start(String name) throws Exception {
        nodes.add(new NodeWithoutExtensions(directory, name));
        return nodes.getLast();
    }

    private NodeWithoutExtensions join(NodeWithoutExtensions node, NodeWithoutExtensions member) throws Exception {
        String token = field("token", run(member, "xmpp cluster invite --json"));
        run(node, "xmpp cluster join " + member.clusterAddress() + " " + token);
        until(node::acceptsClients);
        return node;
    }

    private String run(NodeWithoutExtensions node, String line) throws IOException {
        return terminal.run(node.commands, 0, line);
    }

    private static String field(String name, String json) {
        return Pattern.compile("\"" + name + "\":\"([^\"]+)")
                .matcher(json)
                .results()
                .findFirst()
                .orElseThrow(() -> new AssertionError(json))
                .group(1);
    }

    private static Wire logIn(NodeWithoutExtensions node) throws IOException {
        Wire client = new Wire(node.clients()).authenticate("alice", BackupTerminal.PASSPHRASE);
        client.send(
                        "<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>desk</resource></bind></iq>")
                .until("alice@example.com/desk");
        return client;
    }

    private static Wire connectBridge(NodeWithoutExtensions node, String secret) throws Exception {
        Wire bridge = Wire.component(node.components(), "cb1", secret, "example.com");
        bridge.until("<handshake");
        return bridge;
    }

    /** Sends a request from the client to the bridge, and its result back. */
    private static void exchange(Wire client, Wire bridge, String id) throws IOException {
        client.send("<iq type='get' id='" + id + "' to='cb1.example.com'><query xmlns='urn:example:call'/></iq>");
        bridge.until("id=." + id + ".");
        bridge.send("<iq type='result' id='" + id + "' from='cb1.example.com' to='alice@example.com/desk'/>");
        BackupTerminal.assertContains(
                "result", client.until("<iq [^>]*id=." + id + "[^>]*>").group());
    }

    private static void until(Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.call()) {
            assertTrue(System.nanoTime() - deadline < 0, "the condition did not come true in time");
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }
}
