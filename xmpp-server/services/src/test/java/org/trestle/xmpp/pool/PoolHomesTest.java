package org.trestle.xmpp.pool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** An address of a pool stays on one instance, however its calls begin. */
@Tag("slow")
@Tag("selection")
final class PoolHomesTest extends PoolFixture {
    private static final Element CUSTOM =
            Element.of("dial", "urn:example:phone").build();

    private int probes;

    PoolHomesTest() throws Exception {}

    @ParameterizedTest
    @ValueSource(strings = {"get", "set", "jingle", "message", "presence"})
    void anAddressBelongsToTheInstanceThatFirstSendsFromIt(String kind) throws Exception {
        startPool("a", "b", "c");
        Peer ann = user("ann");
        Instance sender = instances.get(1);
        for (int i = 0; i < 4; i++) {
            sender.peer.send(stanza(kind, call("n" + i), ann.jid));
            assertEquals(call("n" + i), ann.next().from());
            assertEquals(sender, reached(ann, call("n" + i)));
            join(ann, "n" + i);
            assertEquals(sender, ownerOf("n" + i));
            ann.inbox.clear();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"get", "set", "jingle", "message", "presence"})
    void anAddressStaysWithTheInstanceThatHasAcceptedIt(String kind) throws Exception {
        startPool("a");
        Peer ann = user("ann");
        join(ann, "load");
        ann.send(stanza(kind, null, call("n")));
        pass(1);
        new Instance("b", 2);

        join(user("ben"), "n");
        assertEquals("a", ownerOf("n").name);
    }

    @Test
    void anIdleAddressOutlastsADrainAndARestartOfItsInstance() throws Exception {
        startPool("a", "b");
        Peer ann = user("ann");
        join(ann, "call");
        Instance home = ownerOf("call");
        leave(ann, "call");
        drain(home);
        pass(5);
        assertNull(pools.placements().find(call("call")));
        home.stop();
        Instance restarted = new Instance(home.name, 1);
        TestCluster.await(pools.drains().set("cb1", home.name, BridgeDrains.Drain.NONE));
        restarted.peer.send(jingle(call("load"), ann.jid, "session-initiate"));
        pass(4);

        join(ann, "call");
        assertEquals(restarted, ownerOf("call"));
    }

    @Test
    void anAddressWithoutARecordIgnoresTheOtherInstances() throws Exception {
        startPool("z");
        for (String name : List.of("a", "b", "c")) {
            pass(1);
            new Instance(name, 2);
            pass(4);
            assertEquals("z", reached(user(name), Jid.of(BRIDGE)).name);
        }
        instances.get(1).stop();
        assertEquals("z", reached(users.get(0), Jid.of(BRIDGE)).name);
    }

    @ParameterizedTest
    @ValueSource(strings = {"user", "bridge", "presence", "stream"})
    void aJingleCallNeitherMovesNorExpiresUntilItIsEndedBy(String end) throws Exception {
        TestCluster.await(cluster.node(0).callBridges.setHandover("cb1", true));
        startPool("a", "b");
        Peer ann = user("ann");
        ann.send(jingle(null, call("n"), "session-initiate"));
        pass(1);
        Instance owner = ownerOf("n");
        TestCluster.await(pools.drains().set("cb1", owner.name, BridgeDrains.Drain.MOVES_CALLS));
        pass(end.equals("user") ? 100 : 6);
        assertEquals(owner, reached(ann, call("n")));
        assertEquals(1, reportOf(owner).participants());

        switch (end) {
            case "user" -> ann.send(jingle(null, call("n"), "session-terminate"));
            case "bridge" -> owner.peer.send(jingle(call("n"), ann.jid, "session-terminate"));
            case "presence" -> leave(ann, "n");
            default -> users.remove(0).closeStream();
        }
        pass(4);
        assertEquals(PoolReport.State.DRAINED, reportOf(owner).state());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCallerCannotEstablishItsOwnJingleCall(boolean isResult) throws Exception {
        startPool("a");
        Instance only = instances.get(0);
        only.answers = false;
        Peer ann = user("ann");
        Iq offer = jingle(null, call("n"), "session-initiate");
        ann.send(offer);
        ann.send(
                isResult
                        ? Iq.of(Iq.Type.RESULT, null, call("n"), offer.id(), CUSTOM)
                        : jingle(null, call("n"), "session-accept"));
        pass(1);
        drain(only);
        pass(85);
        assertEquals(PoolReport.State.DRAINED, reportOf(only).state());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCallThatAWorkingGatewayRefusesMovesNoAddress(boolean isJingle) throws Exception {
        startPool("a", "b");
        Peer ann = user("ann");
        ann.send(jingle(null, call("n"), "session-initiate"));
        pass(1);
        Instance home = ownerOf("n");
        ann.send(jingle(null, call("n"), "session-terminate"));
        pass(1);
        home.refusal = StanzaError.Condition.SERVICE_UNAVAILABLE;
        Peer eve = user("eve");
        for (int i = 0; i < 2; i++) {
            eve.send(
                    isJingle
                            ? jingle(null, call("n"), "session-initiate")
                            : Presence.of(Presence.Type.AVAILABLE, null, Jid.of(call("n") + "/eve"), JOIN));
            pass(2);
        }
        assertEquals(home, ownerOf("n"));
    }

    @Test
    void aDrainWaitsUntilAnExchangeInAnUnknownProtocolIsSilent() throws Exception {
        startPool("a", "b");
        Peer ann = user("ann");
        ann.send(stanza("set", null, call("n")));
        pass(1);
        Instance owner = ownerOf("n");
        drain(owner);
        for (int i = 0; i < 3; i++) {
            pass(28);
            ann.send(stanza("set", null, call("n")));
            assertEquals(owner, reached(ann, call("n")));
        }
        pass(80);
        assertEquals(PoolReport.State.DRAINED, reportOf(owner).state());
    }

    @Test
    void theFailureOfItsInstanceTerminatesAJingleCall() throws Exception {
        startPool("a", "b");
        Peer ann = user("ann");
        instances.get(0).peer.send(jingle(call("n"), ann.jid, "session-initiate"));
        ann.send(((Iq) ann.next()).result());
        pass(1);
        instances.get(0).stop();

        Iq termination = (Iq) ann.next();
        assertEquals("session-terminate", termination.children().get(0).attribute("action"));
        ann.send(termination.result());
        pass(2);
        assertEquals(List.of(), instances.get(0).received);
    }

    @Test
    void anotherInstanceCanCallFromAnAddressOnlyWhenItsCallHasEnded() throws Exception {
        startPool("a", "b");
        Peer ann = user("ann");
        instances.get(0).peer.send(jingle(call("n"), ann.jid, "session-initiate"));
        ann.send(((Iq) ann.next()).result());
        instances.get(1).peer.send(jingle(call("n"), ann.jid, "session-initiate"));
        pass(4);
        assertEquals("[]", received(ann));
        assertEquals("a", reached(ann, call("n")).name);

        ann.send(jingle(null, call("n"), "session-terminate"));
        cluster.settle();
        instances.get(0).work();
        cluster.settle();
        ann.inbox.clear();
        instances.get(1).peer.send(jingle(call("n"), ann.jid, "session-initiate"));
        pass(4);
        assertEquals(call("n"), ann.next().from());
        assertEquals("b", reached(ann, call("n")).name);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void madeUpAddressesDisplaceNothing(boolean areAccepted) throws Exception {
        shrinkState();
        startPool("a");
        reached(user("ann"), call("real"));
        instances.get(0).answers = areAccepted;
        for (int account = 0; account < 4; account++) {
            Peer flooder = user("flooder" + account);
            for (int i = 0; i < 400; i++) {
                flooder.send(stanza("get", null, call("x".repeat(200) + account + "-" + i)));
            }
            pass(4);
        }
        int homes = pools.homes().all().size();
        assertTrue(homes > 200 && homes < 1200, () -> homes + " homes");
        assertNotNull(pools.homes().find(call("real")));
        reached(users.get(0), call("later"));
        assertNotNull(pools.homes().find(call("later")));

        setPool(false);
        pass(7);
        assertEquals(List.of(), pools.homes().all());
    }

    private static Stanza stanza(String kind, Jid from, Jid to) {
        return switch (kind) {
            case "get" -> Iq.of(Iq.Type.GET, from, to, kind, CUSTOM);
            case "set" -> Iq.of(Iq.Type.SET, from, to, kind, CUSTOM);
            case "jingle" -> jingle(from, to, "session-initiate");
            case "message" -> new Message(Message.Type.CHAT, to, from, kind, null, Payload.of(CUSTOM));
            default -> Presence.of(Presence.Type.AVAILABLE, from, to);
        };
    }

    /** Returns the instance that gets a user's query. */
    private Instance reached(Peer user, Jid address) throws Exception {
        String id = "probe" + probes++;
        user.send(Iq.of(Iq.Type.GET, null, address, id, CUSTOM));
        pass(1);
        return instances.stream()
                .filter(each -> each.received.stream().anyMatch(stanza -> id.equals(stanza.id())))
                .findFirst()
                .orElseThrow();
    }
}
