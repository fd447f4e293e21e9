package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.protocol.connector.StanzaPosition;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.c2s.BindResult;
import org.trestle.xmpp.stream.component.ComponentHandshakeResult;
import org.trestle.xmpp.stream.component.ConnectorHandshake;

/** Checks how leases treat other kinds of connection, and their limits. The simulation checks their timing. */
final class ConnectorLeaseTest {
    private static final String BRIDGE = "cb1.trestle.test";
    private static final String SECRET = "secret-of-cb1";

    private final TestCluster cluster = new TestCluster(2).withReplication();
    private final TestCluster.Node node = cluster.node(0);

    ConnectorLeaseTest() throws Exception {}

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private Peer releasedConnector(String link) {
        Peer peer = new Peer(cluster.loop(), Jid.of(BRIDGE));
        peer.usesConnector = true;
        peer.connectorHandshake = new ConnectorHandshake(link, StanzaPosition.START);
        return peer;
    }

    private Peer instance(String name, boolean isRenewal) {
        Peer peer = releasedConnector(name);
        peer.leaseRequest = new LeaseRequest(name, name, isRenewal);
        return peer;
    }

    private void assertWaits(Peer peer) throws Exception {
        assertInstanceOf(ComponentHandshakeResult.Standby.class, peer.handshake(node, SECRET));
    }

    private void assertRefused(StreamError.Condition expected, Peer peer) throws Exception {
        assertEquals(
                expected,
                assertInstanceOf(ComponentHandshakeResult.Refused.class, peer.handshake(node, SECRET))
                        .error()
                        .condition());
    }

    @Test
    void anInstanceWaitsForAConnectorThatKnowsNoLeases() throws Exception {
        releasedConnector("old").attach(node, SECRET);
        assertWaits(instance("new", false));
        releasedConnector("old").attach(cluster.node(1), SECRET);
    }

    @Test
    void aLeaseExcludesOtherConnectorsButTheNewestDirectConnectionReceives() throws Exception {
        instance("new", false).attach(node, SECRET);
        assertRefused(StreamError.Condition.RESOURCE_CONSTRAINT, releasedConnector("old"));
        Peer direct = node.component("cb1");
        node.client("alice", "desk").message(Message.Type.CHAT, BRIDGE, "hello");
        direct.expectMessage("hello");
    }

    @Test
    void aLeaseThatTheClusterDoesNotKnowIsNotRenewed() throws Exception {
        assertRefused(StreamError.Condition.CONFLICT, instance("restored", true));
    }

    /** The command "switch" would take a difference for the failure of the successor. */
    @Test
    void theResultOfASwitchHasTheStoredHistory() throws Exception {
        instance("active", false).attach(node, SECRET);
        assertWaits(instance("standby", false));
        cluster.timers.advance(Duration.ofNanos(1));
        ConnectorLeases leases = new ConnectorLeases(node, cluster.timers);
        assertEquals(
                TestCluster.await(leases.switchTo(BRIDGE, "standby")).history(),
                leases.of(BRIDGE).history());
    }

    @Test
    void standbysAreLimited() throws Exception {
        instance("active", false).attach(node, SECRET);
        for (int i = 0; i < 32; i++) {
            assertWaits(instance("standby" + i, false));
        }
        assertRefused(StreamError.Condition.RESOURCE_CONSTRAINT, instance("surplus", false));
        assertWaits(instance("standby0", false));
    }

    @Test
    void removingABridgeEndsItsLeaseAndRefusesItsStandby() throws Exception {
        instance("active", false).attach(node, SECRET);
        assertWaits(instance("standby", false));
        CompletableFuture<String> ended = new CompletableFuture<>();
        new ConnectorLeases(node, cluster.timers).onEnded((address, session) -> ended.complete(address));
        TestCluster.await(node.callBridges.del("cb1"));
        cluster.timers.advance(Duration.ofMillis(1));
        assertEquals(BRIDGE, TestCluster.await(ended));
        assertRefused(StreamError.Condition.NOT_AUTHORIZED, instance("standby", false));
    }

    @Test
    void aDirectLoginDoesNotReplaceTheHolderOfAServiceAccount() throws Exception {
        new Conference(cluster);
        BareJid account = BareJid.of("jvb@auth." + Conference.DOMAIN);
        Peer holder = new Peer(cluster.loop(), account);
        holder.leaseRequest = new LeaseRequest("host", "link", false);
        assertInstanceOf(BindResult.Bound.class, holder.bind(node, "one"));
        assertInstanceOf(BindResult.Refused.class, new Peer(cluster.loop(), account).bind(node, "one"));
        assertInstanceOf(BindResult.Bound.class, new Peer(cluster.loop(), account).bind(node, "two"));
    }
}
