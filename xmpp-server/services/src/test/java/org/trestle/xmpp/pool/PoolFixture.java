package org.trestle.xmpp.pool;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.cluster.api.Change;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.server.FakeConnector;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.handover.AddressUse;
import org.trestle.xmpp.handover.FakeCallProgram;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.stream.component.ComponentHandshakeResult;

/** Three nodes, the instances of a pool behind connectors, and their users. */
abstract class PoolFixture {
    static final String BRIDGE = "cb1.trestle.test";
    static final String SECRET = "secret-of-cb1";
    static final String CALLS = "urn:trestle:calls:0";
    static final Element JOIN =
            Element.of("x", "http://jabber.org/protocol/muc").build();

    final TestCluster cluster = new TestCluster(3).withReplication();
    final Pools pools = Pools.of(cluster.node(0), cluster.node(0).callBridges, cluster.timers);
    final List<Instance> instances = new ArrayList<>();
    final List<Peer> users = new ArrayList<>();
    private int links;

    /** A program behind a connector, which admits every guest and confirms every join. */
    final class Instance {
        final String name;
        final Peer peer;
        final List<Stanza> received = new ArrayList<>();
        String passcode = "2468";
        boolean answers = true;

        /** If present, the answer to each join, admission and Jingle request. */
        StanzaError.Condition refusal;

        /** If present, it handles all stanzas for the addresses of calls. */
        FakeCallProgram room;

        Instance(String name, int node) throws Exception {
            this(name, node, ProgramState.WORKING);
        }

        Instance(String name, int node, ProgramState program) throws Exception {
            this.name = name;
            peer = connector(name);
            peer.connector.program = program;
            peer.attach(cluster.node(node), SECRET);
            instances.add(this);
        }

        void work() throws Exception {
            List<Stanza> fresh = new ArrayList<>();
            peer.inbox.drainTo(fresh);
            received.addAll(fresh);
            peer.space()
                    .isNonzaHandled(Element.of("received", ConnectorProtocol.NAMESPACE)
                            .attribute("count", String.valueOf(received.size()))
                            .build());
            for (Stanza stanza : answers ? fresh : List.<Stanza>of()) {
                Element admission = stanza.child("join", CALLS);
                if (refusal != null
                        && (admission != null || AddressUse.of(stanza).beginsCall())) {
                    peer.send(StanzaError.of(refusal).error(stanza));
                } else if (room != null && stanza.to().local() != null) {
                    room.handle(stanza);
                } else if (stanza instanceof Iq request && admission != null) {
                    Element call = Element.of("call", CALLS)
                            .attribute("jid", "room-" + admission.attribute("call") + "@" + BRIDGE)
                            .build();
                    peer.send(
                            passcode.equals(admission.attribute("passcode"))
                                    ? request.result(call)
                                    : StanzaError.of(StanzaError.Condition.NOT_AUTHORIZED)
                                            .error(request));
                } else if (stanza instanceof Iq request && request.isRequest()) {
                    peer.send(request.result());
                } else if (stanza instanceof Presence presence) {
                    peer.send(Presence.of(presence.type(), presence.to(), presence.from()));
                }
            }
        }

        List<String> joins() {
            return received.stream()
                    .filter(each -> each instanceof Presence presence && presence.type() == Presence.Type.AVAILABLE)
                    .map(each -> each.to().local() + "/" + each.from().local())
                    .toList();
        }

        List<String> messages() {
            return received.stream()
                    .filter(Message.class::isInstance)
                    .map(each -> each.children().get(0).text())
                    .toList();
        }

        long admissions() {
            return received.stream()
                    .filter(each -> each.child("join", CALLS) != null)
                    .count();
        }

        void stop() throws Exception {
            instances.remove(this);
            peer.isNonzaHandled(ConnectorProtocol.RELEASE);
            peer.closeStream();
            pass(1);
        }
    }

    PoolFixture() throws Exception {}

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    Peer connector(String name) {
        return new FakeConnector(name, name + "-" + links++).connection(cluster.loop(), Jid.of(BRIDGE));
    }

    void assertRefused(Peer peer, String reason) throws Exception {
        String refusal = assertInstanceOf(
                        ComponentHandshakeResult.Refused.class, peer.handshake(cluster.node(0), SECRET))
                .toString();
        assertTrue(refusal.contains(reason), refusal);
    }

    void setPool(boolean isPool) throws Exception {
        TestCluster.await(cluster.node(0).callBridges.setPool("cb1", isPool));
        cluster.settle();
    }

    void startPool(String... names) throws Exception {
        setPool(true);
        for (int i = 0; i < names.length; i++) {
            new Instance(names[i], (i + 1) % 3);
        }
        cluster.settle();
    }

    void shrinkState() throws Exception {
        shrinkState(16 << 20);
    }

    void shrinkState(int bytes) throws Exception {
        Change.Builder smallState = Change.of();
        cluster.nodes.forEach(each -> smallState.put(
                "cluster", "memory/" + each.id, String.valueOf(bytes).getBytes(UTF_8)));
        TestCluster.await(cluster.node(0).tables().commit(smallState.build()));
    }

    void leave(Peer user, String call) throws Exception {
        user.send(Presence.of(Presence.Type.UNAVAILABLE, null, Jid.of(call(call) + "/" + user.jid.local())));
        pass(1);
    }

    /** Removes a user's stanzas, and returns their contents. */
    static String received(Peer user) {
        List<Stanza> all = new ArrayList<>();
        user.inbox.drainTo(all);
        return all.stream().map(Stanza::children).toList().toString();
    }

    static Iq jingle(Jid from, Jid to, String action) {
        return Iq.of(
                Iq.Type.SET,
                from,
                to,
                action,
                Element.of("jingle", "urn:xmpp:jingle:1")
                        .attribute("action", action)
                        .attribute("sid", "s")
                        .build());
    }

    void drain(Instance instance) throws Exception {
        TestCluster.await(pools.drains().set("cb1", instance.name, BridgeDrains.Drain.KEEPS_CALLS));
        cluster.settle();
    }

    PoolReport reportOf(Instance instance) {
        return PoolReport.of(pools, BRIDGE).stream()
                .filter(each -> each.name().equals(instance.name))
                .findFirst()
                .orElseThrow();
    }

    static Jid call(String name) {
        return Jid.of(name + "@" + BRIDGE);
    }

    Instance ownerOf(String call) {
        String name = pools.placements().find(call(call)).instance().name();
        return instances.stream()
                .filter(each -> each.name.equals(name))
                .findFirst()
                .orElseThrow();
    }

    static Element admission(String id, String passcode) {
        return Element.of("join", CALLS)
                .attribute("call", id)
                .attribute("passcode", passcode)
                .build();
    }

    CompletableFuture<Iq> admit(String id, String passcode) {
        return cluster.node(0)
                .internals()
                .ask(DomainJid.of(BRIDGE), admission(id, passcode))
                .toCompletableFuture();
    }

    Peer user(String name) throws Exception {
        Peer user = cluster.node(users.size() % 3).client(name, "desk");
        users.add(user);
        return user;
    }

    void join(Peer user, String call) throws Exception {
        user.send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of(call(call) + "/" + user.jid.local()), JOIN));
        pass(1);
    }

    void pass(int seconds) throws Exception {
        for (int step = 0; step < 2 * seconds; step++) {
            cluster.settle();
            users.forEach(Peer::space);
            for (Instance each : instances) {
                if (!each.peer.isEnded()) {
                    each.work();
                }
            }
            cluster.settle();
            cluster.timers.advance(Duration.ofMillis(500));
        }
        cluster.settle();
    }
}
