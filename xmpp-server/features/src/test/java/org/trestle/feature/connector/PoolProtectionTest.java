package org.trestle.feature.connector;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.handover.ProtectedRooms;
import org.trestle.xmpp.placement.AddressHome;

/** A protected room of a pool never opens without its protection, also if it moves while it is empty. */
@Tag("slow")
@Tag("selection")
final class PoolProtectionTest extends PoolFixture {
    private final Peer ann = user("ann");
    private final Peer eve = user("eve");
    private final Peer ben = user("ben");
    private final Instance first;
    private final Instance second;
    private int requests;

    PoolProtectionTest() throws Exception {
        setPool(true);
        first = start("a");
        join(ann, "room");
        second = start("b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"drain", "failure", "failure during the call", "restart"})
    void aPersistentRoomIsRestoredBeforeAnybodyEnters(String cause) throws Exception {
        protect("1");
        if (!cause.endsWith("call")) {
            leave(ann, "room");
        }
        if (cause.equals("drain")) {
            pass(200);
            drain(first);
        } else {
            first.stop();
        }
        Instance next = cause.equals("restart") ? start("a") : second;
        ann.inbox.clear();

        assertAnswer(eve, "sesame", "forbidden");
        assertAnswer(ben, "guess", "not-authorized");
        assertAnswer(ben, "sesame", "participant");
        assertEquals(first.room.config, next.room.config);
        assertEquals(first.room.affiliations, next.room.affiliations);
        assertEquals(Set.of("ben"), next.room.roles.keySet());
        assertEquals("[]", received(ann));
    }

    @Test
    void theChangesOfLaterVisitsAndFromOutsideReachAnOutdatedCopy() throws Exception {
        protect("1");
        leave(ann, "room");
        drain(first);
        pass(5);
        assertAnswer(ann, "sesame", "owner");
        configure("roomsecret", "changed");
        leave(ann, "room");
        pass(200);
        ban("ben");
        TestCluster.await(pools.drains().set("cb1", "a", BridgeDrains.Drain.NONE));
        second.stop();

        assertAnswer(ben, "changed", "forbidden");
        assertAnswer(ann, "sesame", "not-authorized");
        assertEquals(second.room.affiliations, first.room.affiliations);
    }

    @Test
    void aRestartedInstanceWithOutdatedStorageGetsThePasswordAndTheBans() throws Exception {
        protect("1");
        leave(ann, "room");
        first.stop();
        Instance restarted = start("a");
        restarted.room.config.put("persistentroom", "1");
        restarted.room.affiliations.putAll(Map.of("ann", "owner", "eve", "member"));

        assertAnswer(eve, "sesame", "forbidden");
        assertAnswer(ben, "guess", "not-authorized");
        assertAnswer(ben, "sesame", "participant");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anOversizedRequestLeavesNoGapUnlessItIsAccepted(boolean isFromOwner) throws Exception {
        protect("1");
        leave(ann, "room");
        assertAnswer(eve, "sesame", "forbidden");
        first.room.refusesRequests = true;
        ask(isFromOwner ? ann : eve, "admin", "<item><reason>" + "x".repeat(17_000) + "</reason></item>");
        first.stop();

        assertAnswer(ben, "sesame", "participant");
    }

    /** The program answers the ping first, and refuses the destruction. The second ping has the ID that the program saw. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theResultOfAPingDoesNotConfirmAChange(boolean imitatesTag) throws Exception {
        protect("1");
        leave(ann, "room");
        first.answers = false;
        ask(eve, "owner", "<destroy/>");
        Iq change = (Iq) first.received.get(first.received.size() - 1);
        String id = imitatesTag ? change.id() : "q" + requests;
        eve.send(Iq.of(
                Iq.Type.GET,
                null,
                call("room"),
                id,
                Element.of("ping", "urn:xmpp:ping").build()));
        pass(1);
        first.peer.send(((Iq) first.received.get(first.received.size() - 1)).result());
        first.peer.send(StanzaError.of(StanzaError.Condition.FORBIDDEN).error(change));
        pass(1);
        assertEquals(id, eve.expect().id());
        assertEquals("q" + requests, eve.expect().id());
        first.stop();

        assertAnswer(eve, "sesame", "forbidden");
    }

    /** The program accepts each request for the sake of its first item, or because that changes nothing. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "<item nick='x' role='none'/><destroy xmlns='http://jabber.org/protocol/muc#owner'/>",
                "<item nick='x' role='none'/><item jid='eve@trestle.test' affiliation='none'/>",
                "<item nick='x' role='none' jid='eve@trestle.test' affiliation='owner'/>",
                "<item jid='x@trestle.test' affiliation='none'/><item jid='ann@trestle.test' affiliation='outcast'/>",
                "<item nick='x' role='none'/><x xmlns='jabber:x:data' type='submit'><field var='muc#roomconfig_roomsecret'><value>x</value></field></x>"
            })
    void theRecordIgnoresWhatAnAcceptedRequestSmuggles(String content) throws Exception {
        protect("1");
        leave(ann, "room");
        first.answers = false;
        ask(ben, "admin", content);
        first.peer.send(((Iq) first.received.get(first.received.size() - 1)).result());
        pass(1);
        first.stop();

        assertAnswer(eve, "sesame", "forbidden");
        assertEquals(first.room.config, second.room.config);
        assertEquals(first.room.affiliations, second.room.affiliations);
    }

    @Test
    void theIdsOfTheRestorationAreRefusedToUsers() throws Exception {
        eve.send(Iq.of(
                Iq.Type.GET,
                null,
                call("room"),
                "handover-restore-1",
                Element.of("ping", "urn:xmpp:ping").build()));
        pass(1);

        assertTrue(received(eve).contains("reserved for the server"));
    }

    @ParameterizedTest
    @CsvSource({"class, claß, true", "οδοσ, οδος, true", "kapi, kapı, false", "buro, büro, false"})
    void anotherSpellingOfARoomIsRefusedIfProgramsFoldIt(String room, String spelling, boolean isRefused)
            throws Exception {
        join(ann, room);
        join(eve, spelling);

        assertEquals(isRefused, received(eve).contains("jid-malformed"));
    }

    @Test
    void anOversizedRequestThatIsAcceptedClosesTheRoom() throws Exception {
        protect("1");
        configure("roomdesc", "x".repeat(17_000));
        leave(ann, "room");
        first.stop();

        assertAnswer(ben, "sesame", "has not seen all of its settings");
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", ""})
    void aTemporaryRoomEndsWithItsLastParticipant(String persistent) throws Exception {
        protect(persistent);
        leave(ann, "room");
        first.stop();

        assertAnswer(eve, "", "201");
        assertNull(second.room.config.get("roomsecret"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRoomThatCannotBeRestoredStaysClosedUntilItsInstanceIsBack(boolean isAnswered) throws Exception {
        protect("1");
        leave(ann, "room");
        second.room.refusesRequests = true;
        second.room.ignoresRequests = !isAnswered;
        drain(first);
        pass(5);
        join(eve, "room");
        pass(isAnswered ? 3 : 34);
        assertTrue(received(eve).contains("this room is protected"));
        assertEquals(List.of("ann"), second.room.joins);
        assertEquals(Map.of(), second.room.roles);

        TestCluster.await(pools.drains().set("cb1", "a", BridgeDrains.Drain.NONE));
        cluster.settle();
        assertAnswer(ben, "sesame", "participant");
        assertEquals(1, reportOf(first).participants());
    }

    @Test
    void aRoomStaysClosedAfterAFailedHandoverUntilItsOwnerDestroysIt() throws Exception {
        TestCluster.await(cluster.node(0).callBridges.setHandover("cb1", true));
        protect("1");
        second.room.refusesRequests = true;
        first.stop();
        pass(4);
        assertTrue(received(ann).contains("could not be restored"));

        assertAnswer(eve, "", "this room is protected");
        ask(eve, "owner", "<destroy/>");
        assertAnswer(eve, "", "this room is protected");
        ask(ann, "owner", "<destroy/>");
        assertAnswer(ann, "", "201");
    }

    @Test
    void aRoomWithAnIncompleteRecordStaysClosed() throws Exception {
        protect("1");
        configure("roomdesc", "x".repeat(9000));
        ProtectedRooms rooms = new ProtectedRooms(pools, List.of(BRIDGE));
        assertEquals(List.of(call("room")), rooms.all());
        assertEquals(List.of(), rooms.dependingOn("a"));
        configure("roomname", "x".repeat(9000));
        assertEquals(List.of(call("room")), rooms.dependingOn("a"));
        assertEquals(List.of(), rooms.dependingOn("b"));
        leave(ann, "room");
        first.stop();

        assertAnswer(eve, "", "has not seen all of its settings");
    }

    @Test
    void aLateConfirmationFromAnotherInstanceDoesNotReplaceTheRecord() throws Exception {
        protect("1");
        leave(ann, "room");
        first.stop();
        second.room.handle(Presence.of(Presence.Type.AVAILABLE, ben.jid, Jid.of(call("room") + "/ben"), JOIN));
        second.room.remove("ben");
        pass(1);

        assertAnswer(eve, "sesame", "forbidden");
    }

    @Test
    void persistentRoomsLimitTheirCreatorAndAreNeverForgotten() throws Exception {
        protect("1");
        leave(ann, "room");
        pass(40);
        AddressHome home = pools.homes().find(call("room"));
        TestCluster.await(pools.homes().putIfIdle(home.afterCall("a", home.protection(), 17 << 20, home.used())));
        pass(7);

        join(ann, "another");
        assertTrue(received(ann).contains("cannot remember another room"));
        assertAnswer(ann, "sesame", "owner");
    }

    @Test
    void aUsedUpShareRefusesOnlyFurtherPersistentRooms() throws Exception {
        shrinkState();
        protect("");
        leave(ann, "room");
        pass(40);
        first.room = null;
        second.room = null;
        int accepted = 0;
        for (int i = 0; i < 32; i++) {
            eve.send(new Message(Message.Type.CHAT, call("own" + i), null, "m", null, Payload.of(JOIN)));
            accepted += submit(eve, "own" + i, "1", 15_000) ? 1 : 0;
        }
        assertTrue(accepted > 20 && accepted < 30, accepted + " rooms");

        join(eve, "temporary");
        assertTrue(submit(eve, "temporary", "0", 1));
        assertTrue(submit(eve, "own0", "1", 15_001));
        assertTrue(submit(ben, "first", "1", 1) && submit(ben, "second", "1", 1));

        // The answer to another request with its ID does not confirm a refused one.
        assertFalse(submit(eve, "refused", "1", 1));
        eve.send(Iq.of(Iq.Type.GET, null, call("refused"), "q" + requests, JOIN));
        pass(1);
        assertEquals(
                AddressHome.Protection.NONE, pools.homes().find(call("refused")).protection());
    }

    @Test
    void persistentRoomsBeyondTheBudgetDisplaceNothingAndCannotGrow() throws Exception {
        protect("");
        leave(ann, "room");
        pass(40);
        first.room = null;
        second.room = null;
        assertTrue(submit(eve, "own", "1", 1));
        pass(40);
        AddressHome home = pools.homes().find(call("own"));
        TestCluster.await(pools.homes().putIfIdle(home.afterCall("a", home.protection(), 17 << 20, home.used())));
        pass(7);

        assertNotNull(pools.homes().find(call("room")));
        assertFalse(submit(eve, "own", "1", 2));
        assertTrue(submit(ben, "first", "1", 1));
        join(ben, "call");
        assertNotNull(pools.placements().find(call("call")));
    }

    /** Returns whether the form is accepted. */
    private boolean submit(Peer sender, String room, String persistent, int chars) throws Exception {
        sender.inbox.clear();
        Element query = Element.parse("""
                <query xmlns='http://jabber.org/protocol/muc#owner'><x xmlns='jabber:x:data' type='submit'>
                <field var='muc#roomconfig_persistentroom'><value>%s</value></field>
                <field var='muc#roomconfig_roomdesc'><value>%s</value></field></x></query>""".formatted(persistent, "x".repeat(chars)));
        sender.send(Iq.of(Iq.Type.SET, null, call(room), "q" + ++requests, query));
        pass(1);
        return !sender.next().isError();
    }

    private Instance start(String name) throws Exception {
        Instance instance = new Instance(name, 1);
        instance.room = new FakeCallProgram(FakeCallProgram.Kind.STANDARD, call("room"), instance.peer::send);
        pass(4);
        return instance;
    }

    private void protect(String persistent) throws Exception {
        if (!persistent.isEmpty()) {
            configure("persistentroom", persistent);
        }
        configure("roomsecret", "sesame");
        ban("eve");
    }

    private void ban(String name) throws Exception {
        ask(ann, "admin", "<item jid='" + name + "@" + TestCluster.DOMAIN + "' affiliation='outcast'/>");
    }

    private void configure(String field, String value) throws Exception {
        ask(ann, "owner", """
                <x xmlns='jabber:x:data' type='submit'>
                <field var='FORM_TYPE'><value>http://jabber.org/protocol/muc#roomconfig</value></field>
                <field var='muc#roomconfig_%s'><value>%s</value></field></x>""".formatted(field, value));
    }

    private void ask(Peer sender, String namespace, String content) throws Exception {
        Element query =
                Element.parse("<query xmlns='" + FakeCallProgram.MUC + "#" + namespace + "'>" + content + "</query>");
        sender.send(Iq.of(Iq.Type.SET, null, call("room"), "q" + ++requests, query));
        pass(1);
    }

    private void assertAnswer(Peer user, String password, String expected) throws Exception {
        user.inbox.clear();
        user.send(Presence.of(
                Presence.Type.AVAILABLE,
                null,
                Jid.of(call("room") + "/" + user.jid.local()),
                Element.of("x", FakeCallProgram.MUC).child("password", password).build()));
        pass(6);
        String answer = received(user);
        assertTrue(answer.contains(expected), answer);
    }
}
