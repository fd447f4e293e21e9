package org.trestle.xmpp.handover;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.server.FakeConnector;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.stream.component.ComponentHandshakeResult;

/** Three nodes, and the successive instances of a call bridge behind connectors. */
abstract class BridgeHandoverFixture {
    public static final String BRIDGE = "cb1.trestle.test";
    public static final String SECRET = "secret-of-cb1";
    static final String MUC = "http://jabber.org/protocol/muc";
    static final long TIMEOUT_SECONDS = Handover.TIMEOUT.toSeconds() + 1;

    public final TestCluster cluster = new TestCluster(3).withReplication();
    public Peer bridge;
    private int receivedByBridge;

    BridgeHandoverFixture() throws Exception {}

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    void setHandover(boolean isEnabled) throws Exception {
        TestCluster.await(cluster.node(0).callBridges.setHandover("cb1", isEnabled));
        cluster.settle();
    }

    public Peer instance(String name) {
        return instance(name, name);
    }

    public Peer instance(String name, String link) {
        return new FakeConnector(name, link).connection(cluster.loop(), Jid.of(BRIDGE));
    }

    void addStandby(String name) throws Exception {
        assertInstanceOf(ComponentHandshakeResult.Standby.class, instance(name).handshake(cluster.node(0), SECRET));
    }

    void release() throws Exception {
        atBridge();
        bridge.isNonzaHandled(ConnectorProtocol.RELEASE);
        bridge.closeStream();
        pass(1);
    }

    public void connect(String name, String link, int node) throws Exception {
        cluster.settle(); // What the users have sent so far must find no instance.
        bridge = instance(name, link).attach(cluster.node(node), SECRET);
        receivedByBridge = 0;
    }

    void activate(String name) throws Exception {
        connect(name, name, 0);
        pass(1);
    }

    void takeOver(String name) throws Exception {
        addStandby(name);
        release();
        activate(name);
    }

    /** Returns the bridge's new stanzas, and confirms them as a connector does. */
    List<Stanza> atBridge() throws Exception {
        List<Stanza> all = received(bridge);
        receivedByBridge += all.size();
        bridge.isNonzaHandled(Element.of("received", ConnectorProtocol.NAMESPACE)
                .attribute("count", String.valueOf(receivedByBridge))
                .build());
        return all;
    }

    List<Stanza> received(Peer peer) throws Exception {
        cluster.settle();
        List<Stanza> all = new ArrayList<>();
        peer.inbox.drainTo(all);
        return all;
    }

    /** Runs before each half second that passes. */
    abstract void keepAlive() throws Exception;

    public void pass(long seconds) throws Exception {
        cluster.settle();
        for (int step = 0; step < 2 * seconds; step++) {
            keepAlive();
            cluster.timers.advance(Duration.ofMillis(500));
            cluster.settle();
        }
    }
}
