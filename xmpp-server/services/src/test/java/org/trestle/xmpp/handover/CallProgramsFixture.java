package org.trestle.xmpp.handover;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.placement.Pools;

/** Three nodes, and instances of a call bridge that each have a program with one call. */
public abstract class CallProgramsFixture extends BridgeHandoverFixture {
    public static final Jid CALL = Jid.of("call@" + BRIDGE);

    public final Pools pools = Pools.of(cluster.node(0), cluster.node(0).callBridges, cluster.timers);
    public final Map<String, Instance> instances = new LinkedHashMap<>();

    /** The other connections that must stay alive. */
    final List<Peer> peers = new ArrayList<>();

    final class Instance {
        final Peer peer;
        final FakeCallProgram program;
        private int count;

        Instance(Peer peer, FakeCallProgram.Kind kind) {
            this.peer = peer;
            program = new FakeCallProgram(kind, CALL, peer::send);
        }

        void work() throws Exception {
            List<Stanza> fresh = received(peer);
            count += fresh.size();
            peer.space()
                    .isNonzaHandled(Element.of("received", ConnectorProtocol.NAMESPACE)
                            .attribute("count", String.valueOf(count))
                            .build());
            for (Stanza stanza : fresh) {
                if (stanza instanceof Iq iq && iq.child("ping", "urn:xmpp:ping") != null) {
                    peer.send(iq.result());
                } else {
                    program.handle(stanza);
                }
            }
        }
    }

    public CallProgramsFixture() throws Exception {}

    public Instance start(String name, FakeCallProgram.Kind kind) throws Exception {
        Instance started = new Instance(instance(name).attach(cluster.node(0), SECRET), kind);
        instances.put(name, started);
        pass(1);
        return started;
    }

    public void exit(String name) throws Exception {
        Peer peer = instances.remove(name).peer;
        peer.isNonzaHandled(ConnectorProtocol.RELEASE);
        peer.closeStream();
        pass(1);
    }

    public void makePool() throws Exception {
        TestCluster.await(cluster.node(0).callBridges.setPool("cb1", true));
        pass(2);
    }

    public void drain(String name, BridgeDrains.Drain drain) throws Exception {
        TestCluster.await(pools.drains().set("cb1", name, drain));
        cluster.settle();
    }

    @Override
    void keepAlive() throws Exception {
        peers.forEach(Peer::space);
        for (Instance each : instances.values()) {
            each.work();
        }
        cluster.settle();
    }
}
