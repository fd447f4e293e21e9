package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.embedded.EmbeddedChannel;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.http.WebSocketHandshakeException;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.feature.support.BoshWire;
import org.trestle.feature.support.WebWire;
import org.trestle.net.peer.ConnectionPeer;

/** A draining or fenced node refuses in ways that make proxies and clients try the next node. */
@Tag("slow")
final class ConnectionAcceptanceSwitchTest extends WebServers {
    private static final String ENABLE = "<enable xmlns='urn:xmpp:sm:3' resume='true'/>";
    private static final String ENABLED = "<enabled xmlns='urn:xmpp:sm:3' id='([^']+)'[^>]*>";
    private static final String BODY = "<body xmlns='http://jabber.org/protocol/httpbind' rid='1' ";

    private void awaitPorts() throws Exception {
        servers.get(0).updatePorts().toCompletableFuture().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private int boshStatus(String attributes) throws Exception {
        return new BoshWire(port(0))
                .post(BODY + attributes + "/>")
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .statusCode();
    }

    private void assertRefuses() throws Exception {
        assertEquals(503, boshStatus("to='trestle.test' wait='1' hold='1'"));
        awaitPorts();
        assertFalse(servers.get(0).isReady());
        assertThrows(ConnectException.class, () -> new Wire(clients(0)));
        assertThrows(ConnectException.class, () -> new Wire(components(0)));
        Throwable upgrade = assertThrows(ExecutionException.class, () -> new WebWire(port(0)))
                .getCause();
        assertEquals(
                503,
                assertInstanceOf(WebSocketHandshakeException.class, upgrade)
                        .getResponse()
                        .statusCode());
        assertEquals(503, boshStatus("sid='of-another-node'"));
        assertFalse(
                servers.get(0).adopt(new EmbeddedChannel(), ConnectionPeer.direct(clients(0))), "on the shared port");
    }

    private void assertAccepts() throws Exception {
        awaitPorts();
        assertTrue(servers.get(0).isReady());
        Wire.client(clients(0), "alice", "tcp").close();
        WebWire.client(port(0), "alice", "web").close();
        BoshWire.client(port(0), "alice", "bosh");
        try (Wire bridge = Wire.component(components(0), "cb1", "secret-of-cb1")) {
            bridge.until("<handshake/>");
        }
    }

    @Test
    void aDrainingNodeRefusesUntilTheDrainIsCancelled() throws Exception {
        servers.get(0).drainNode(StreamDrainerFixture.OTHERS);
        assertRefuses();
        servers.get(0).drainNode(null);
        assertAccepts();
    }

    @Test
    void aFencedNodeRefusesUntilItHasAQuorum() throws Exception {
        cluster.node(0).serve(false);
        assertRefuses();
        cluster.node(0).serve(true);
        assertAccepts();
    }

    @Test
    void aStoppingNodeRefuses() throws Exception {
        servers.get(0).transferSessions();
        assertRefuses();
    }

    @Test
    void aNodeThatStartsWithoutAQuorumKeepsItsPortsClosed() throws Exception {
        cluster.node(1).serve(false);
        XmppServer starting = open(cluster.node(1), 0);
        servers.add(starting);
        assertThrows(ConnectException.class, () -> new Wire(starting.clients().get(0)));
    }

    @Test
    void aFencedNodeSendsNoStreamErrorToAClientThatIsAboutToResume() throws Exception {
        try (Wire resuming = Wire.authenticated(clients(0), "alice")) {
            cluster.node(0).serve(false);
            assertEquals("", resuming.rest());
        }
    }

    @Test
    void sessionsOfAllTransportsResumeElsewhereAfterADrain() throws Exception {
        cluster.withReplication();
        try (Wire tcp = Wire.client(clients(0), "alice", "tcp");
                WebWire web = WebWire.client(port(0), "alice", "web")) {
            BoshWire bosh = BoshWire.client(port(0), "alice", "bosh");
            List<String> ids = List.of(
                    tcp.send(ENABLE).until(ENABLED).group(1),
                    web.send(ENABLE).until(ENABLED).group(1),
                    bosh.until(bosh.send(ENABLE), "<enabled ").replaceAll(".*" + ENABLED + ".*", "$1"));

            servers.get(0).drainNode(StreamDrainerFixture.OTHERS);
            assertEquals("", tcp.rest());
            for (String id : ids) {
                try (Wire elsewhere = Wire.authenticated(clients(1), "alice")) {
                    elsewhere
                            .send("<resume xmlns='urn:xmpp:sm:3' previd='" + id + "' h='0'/>")
                            .until("<resumed ");
                }
            }
        }
    }

    @Test
    void aBoshSessionThatIsStillHereIsServedWhileNewOnesAreRefused() throws Exception {
        BoshWire bosh = BoshWire.client(port(0), "alice", "bosh");
        servers.get(0).transferSessions();
        assertRefuses();
        bosh.until(bosh.send("<iq xmlns='jabber:client' type='get' id='p1'><ping xmlns='urn:xmpp:ping'/></iq>"), "p1");
    }

    @Test
    void aPortThatWasTakenInTheMeantimeRaisesAnAlarm() throws Exception {
        InetSocketAddress address = clients(0);
        cluster.node(0).serve(false);
        awaitPorts();
        try (ServerSocket intruder = new ServerSocket()) {
            intruder.bind(address);
            cluster.node(0).serve(true);
            Throwable cause =
                    assertThrows(ExecutionException.class, this::awaitPorts).getCause();
            assertTrue(String.valueOf(cause).contains("cannot listen for clients"), String.valueOf(cause));
            assertFalse(servers.get(0).isReady());
            assertEquals(1, failing());
        }
        assertAccepts();
        assertEquals(0, failing());
    }

    private double failing() {
        return cluster.node(0)
                .registry
                .get(BackgroundTaskHealth.FAILING_METER)
                .tag(BackgroundTaskHealth.TAG, "xmpp-ports")
                .gauge()
                .value();
    }
}
