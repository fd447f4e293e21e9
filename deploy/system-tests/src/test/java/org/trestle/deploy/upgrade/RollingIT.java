package org.trestle.deploy.upgrade;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.RelayedCall;
import org.trestle.deploy.support.client.RestartTraffic;

/**
 * Drains, stops and starts each node in turn while users and call bridges exchange messages. Each message is delivered
 * or returned. A message that a client had not acknowledged when it moved to another node may be duplicated, with the
 * same ID.
 */
@Timeout(400)
@Tag("system")
@Tag("selection")
final class RollingIT {
    private static final int TRY_ALTERNATE = 300;

    private final TestResources closing = new TestResources();
    private ProcessCluster cluster;

    @BeforeEach
    void form() throws Exception {
        cluster = closing.add(ProcessCluster.onLoopback().withDefaultTimeouts().withCheapJavaUnlessShipped());
        cluster.form();
        cluster.node(1).command("turn", "credentials", "caller", "secret", "trestle");
    }

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    void aRollingRestartLosesNothing() throws Exception {
        RestartTraffic talk = closing.add(new RestartTraffic(cluster));
        for (NodeProcess node : cluster.nodes()) {
            sendsNewCallsToAnotherRelay(node);
            refusesClients(node);
            talk.restart(node);
        }
        talk.assertNothingLost("a rolling restart");
    }

    private void refusesClients(NodeProcess node) throws Exception {
        assertThrows(ConnectException.class, () -> new Socket(node.address(), node.clientPort()).close());
        assertThrows(ConnectException.class, () -> new Socket(node.address(), node.componentPort()).close());
        try (Socket shared = new Socket(node.address(), node.sharedPort())) {
            shared.setSoTimeout((int) Await.TIMEOUT.toMillis());
            shared.getOutputStream().write('<');
            assertEquals(-1, shared.getInputStream().read(), "the shared port closes without a stream error");
        }
        AdminSocket.Answer doctor = node.tryCommand("doctor");
        assertNotNull(doctor);
        assertFalse(
                doctor.text().contains("port " + node.clientPort()),
                "no firewall problem is reported: " + doctor.text());
    }

    /** An existing allocation keeps the drain from completing during the check. */
    private void sendsNewCallsToAnotherRelay(NodeProcess node) throws Exception {
        try (RelayedCall call = RelayedCall.open(node, "caller", "secret")) {
            assertEquals(0, call.code());
            String received = node.command("node", "drain", "--json");
            assertTrue(received.contains("\"draining\":true") && received.contains("\"allocations\":1"), received);
            try (RelayedCall another = RelayedCall.open(node, "caller", "secret")) {
                assertEquals(TRY_ALTERNATE, another.code());
                InetSocketAddress alternate = another.alternate();
                assertNotNull(alternate);
                assertTrue(
                        cluster.nodes().stream()
                                .anyMatch(other -> other != node
                                        && other.address().equals(alternate.getHostString())
                                        && other.turnPort() == alternate.getPort()),
                        () -> "redirected to " + alternate);
            }
        }
    }
}
