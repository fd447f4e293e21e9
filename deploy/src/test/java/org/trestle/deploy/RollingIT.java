package org.trestle.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Each node in turn is emptied, stopped and started, while people and call bridges write to each other. Each message arrives, or its
 * sender is told; what a client had and had not acknowledged when it went to another node may come twice, with its id.
 */
@Timeout(400)
final class RollingIT {
    private static final int TRY_ALTERNATE = 300;

    private final Closing closing = new Closing();
    private TestCluster cluster;

    @BeforeEach
    void form() throws Exception {
        cluster = closing.add(TestCluster.onLoopback());
        cluster.form();
        cluster.node(1).type("turn", "credentials", "caller", "secret", "trestle");
    }

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    void aRollingRestartLosesNothing() throws Exception {
        Talk talk = closing.add(new Talk(cluster));
        for (NodeProcess node : cluster.nodes()) {
            sendsNewCallsToAnotherRelay(node);
            sendsClientsOfTheSharedPortToThatOfAnother(node);
            talk.restart(node);
        }
        talk.losesNothing("a rolling restart");
    }

    private void sendsClientsOfTheSharedPortToThatOfAnother(NodeProcess node) throws Exception {
        SSLContext anybody = SSLContext.getInstance("TLS");
        anybody.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        // From an address of its own: who comes again from one that was sent away is only refused.
        try (Socket socket = anybody.getSocketFactory()
                .createSocket(node.address(), node.sharedPort(), InetAddress.getByName("127.0.0.99"), 0)) {
            socket.setSoTimeout((int) Await.SOON.toMillis());
            socket.getOutputStream()
                    .write(
                            ("<stream:stream xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams' version='1.0' to='"
                                            + TestCluster.DOMAIN + "'></stream:stream>")
                                    .getBytes(UTF_8));
            String said = new String(socket.getInputStream().readAllBytes(), UTF_8);
            assertTrue(
                    cluster.nodes().stream()
                            .anyMatch(other -> other != node
                                    && said.contains(other.address() + ":" + other.sharedPort() + "</see-other-host>")),
                    said);
        }
    }

    /** While one goes on, which keeps the node from being empty. */
    private void sendsNewCallsToAnotherRelay(NodeProcess node) throws Exception {
        try (RelayedCall call = RelayedCall.open(node, "caller", "secret")) {
            assertEquals(0, call.code());
            String told = node.type("node", "drain", "--json");
            assertTrue(told.contains("\"draining\":true") && told.contains("\"allocations\":1"), told);
            try (RelayedCall another = RelayedCall.open(node, "caller", "secret")) {
                assertEquals(TRY_ALTERNATE, another.code());
                InetSocketAddress alternate = another.alternate();
                assertNotNull(alternate);
                assertTrue(
                        cluster.nodes().stream()
                                .anyMatch(other -> other != node
                                        && other.address().equals(alternate.getHostString())
                                        && other.turnPort() == alternate.getPort()),
                        () -> "sent to " + alternate);
            }
        }
    }
}
