package org.trestle.server;

import io.netty.channel.EventLoop;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.protocol.connector.PingHabit;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.protocol.connector.Readiness;
import org.trestle.protocol.connector.StanzaPosition;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.stream.component.ConnectorHandshake;

/**
 * One link of a connector, as the nodes of a {@link TestCluster} see it. It states its readiness when it asks for the lease, reports
 * its program when it has got the lease, and releases the lease when a node asks it to yield.
 */
public final class FakeConnector {
    private final String instance;
    private final String link;
    private final List<Peer> connections = new CopyOnWriteArrayList<>();

    public volatile Readiness readiness = Readiness.RESPONSIVE;

    /** The first report, which the link sends when it has got the lease. */
    public volatile ProgramState program = ProgramState.WORKING;

    public volatile boolean isContested;

    /** Whether the link's handshakes renew a lease. */
    public volatile boolean hasLease;

    public FakeConnector(String instance, String link) {
        this.instance = instance;
        this.link = link;
    }

    /** Returns a new connection of this link, for a component's domain or for a service account. */
    public Peer connection(EventLoop loop, Jid address) {
        return carry(new Peer(loop, address));
    }

    /** Makes a peer a connection of this link. */
    public Peer carry(Peer peer) {
        peer.connector = this;
        connections.add(peer);
        return peer;
    }

    public LeaseRequest leaseRequest() {
        return new LeaseRequest(instance, link, hasLease, false, readiness);
    }

    ConnectorHandshake handshake() {
        return new ConnectorHandshake(link, StanzaPosition.START, isContested);
    }

    /** Called when a node has accepted a handshake or bound a resource. Only a component renews its lease in a handshake. */
    void onAccepted(TestCluster.Node node, Jid address) throws Exception {
        if (!hasLease) {
            hasLease = address instanceof DomainJid;
            report(node, address, program);
        }
    }

    /** Reports the program without an IQ, so the tests need not count its answer among the stanzas of a connection. */
    public void report(TestCluster.Node node, Jid address, ProgramState state) throws Exception {
        PingHabit pings = state == ProgramState.WORKING ? PingHabit.ANSWERS : null;
        TestCluster.await(node.leases().report(address.toString(), link, state, pings, false));
    }

    void onYieldRequested() {
        connections.forEach(Peer::releaseLease);
    }
}
