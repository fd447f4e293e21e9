package org.trestle.xmpp.pool;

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
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.feature.connector.ConnectorAlarmSources;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.handover.FakeCallProgram;
import org.trestle.xmpp.handover.ProtectedRooms;
import org.trestle.xmpp.handover.ProtectedRooms.Dependent;
import org.trestle.xmpp.placement.AddressHome;

/** A protected room of a pool never opens without its protection, and waits for its home if no other instance gets all of it. */
@Tag("slow")
@Tag("selection")
final class PoolProtectionTest extends PoolFixture {
    private final Peer ann = user("ann");
    private final Peer eve = user("eve");
    private final Peer ben = user("ben");
    private final ProtectedRooms rooms = new ProtectedRooms(pools, List.of(BRIDGE));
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

    /** The record is older than the home's storage after a restore, or after a change in the program's own interface. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRestartedHomeThatHasTheRoomDecidesAlone(boolean hasGaps) throws Exception {
        protect("1");
        if (hasGaps) {
            leaveGap();
        }
        leave(ann, "room");
        first.stop();
        first.room.config.put("roomsecret", "changed");
        restart(first);

        assertAnswer(ben, "sesame", "not-authorized");
        assertAnswer(ben, "changed", "participant");
    }

    @Test
    void aHomeThatHasLostTheRoomOpensAlthoughItRefusesTheRecord() throws Exception {
        protect("1");
        leave(ann, "room");
        first.stop();
        start("a").room.refusesRequests = true;

        assertAnswer(ben, "", "201");
    }

    @ParameterizedTest
    @CsvSource({"outcast, forbidden", "none, registration-required"})
    void aChangeByNicknameMovesWithItsCall(String affiliation, String refusal) throws Exception {
        setHandover();
        configure("roomname", "daily");
        for (String name : List.of("ben", "eve")) {
            affiliate(ann, name, "member");
        }
        configure("membersonly", "1");
        join(ben, "room");
        join(eve, "room");
        ask(ann, "admin", "<item nick='eve' affiliation='" + affiliation + "'/>");
        first.stop();
        pass(5);

        assertEquals(Set.of("ann", "ben"), second.room.roles.keySet());
        assertAnswer(eve, "", refusal);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anInvitedMemberMovesWithTheRoom(boolean isAnnounced) throws Exception {
        protect("1");
        configure("membersonly", "1");
        first.room.announcesChanges = isAnnounced;
        invite("ben");
        leave(ann, "room");
        first.stop();

        assertAnswer(ben, "sesame", "affiliation='member'");
    }

    @Test
    void aNewOwnerStaysOneIfTheInstanceFailsBeforeItsPresence() throws Exception {
        setHandover();
        protect("1");
        assertAnswer(ben, "sesame", "participant");
        first.answers = false;
        affiliate(ann, "ben", "owner");
        first.peer.send(((Iq) first.received.get(first.received.size() - 1)).result());
        first.answers = true;
        leave(ann, "room");
        first.stop();
        pass(3);

        assertEquals("owner", second.room.affiliations.get("ben"));
    }

    @Test
    void onlyTheAnnouncementsOfTheHomeChangeTheRecord() throws Exception {
        protect("1");
        String promotion = "<item affiliation='owner' jid='" + eve.jid.bare() + "'/>";
        first.room.tell(ann.jid, "<item affiliation='admin' jid='cy@" + TestCluster.DOMAIN + "'/>");
        first.room.tell(ann.jid, promotion + "<decline/>");
        first.room.tell(ann.jid, promotion, "<invite/>");
        invite("ben");
        leave(ann, "room");
        pass(40);
        second.room.tell(ann.jid, promotion);
        pass(1);
        first.stop();

        assertAnswer(eve, "sesame", "forbidden");
        assertEquals(Map.of("ann", "owner", "cy", "admin", "eve", "outcast"), second.room.affiliations);
    }

    /** The owner of the copy on the second instance is neither the creator nor the present owner. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anOldCopyGetsTheRoomFromItsFormerOwner(boolean isDuringCall) throws Exception {
        setHandover();
        protect("1");
        affiliate(ann, "ben", "owner");
        affiliate(ben, "ann", "outcast");
        second.room.config.putAll(first.room.config);
        second.room.affiliations.putAll(first.room.affiliations);
        affiliate(ben, "ann", "owner");
        affiliate(ben, "eve", "owner");
        affiliate(eve, "ann", "outcast");
        affiliate(eve, "ben", "outcast");
        if (isDuringCall) {
            assertAnswer(eve, "sesame", "owner");
        }
        first.stop();
        pass(5);

        assertEquals(isDuringCall ? Set.of("eve") : Set.of(), second.room.roles.keySet());
        assertAnswer(ben, "sesame", "forbidden");
        assertEquals(first.room.affiliations, second.room.affiliations);
    }

    @ParameterizedTest
    @ValueSource(strings = {"after the call", "during a long call"})
    void aTemporaryRoomWithAGapDoesNotWaitForItsHome(String failure) throws Exception {
        protect("");
        leaveGap();
        if (failure.startsWith("after")) {
            leave(ann, "room");
        }
        pass(failure.startsWith("after") ? 5 : 31);
        first.stop();

        assertEquals(List.of(), rooms.all());
        assertAnswer(eve, "", "201");
    }

    @Test
    void aGapKeepsTheDeclarationOfATemporaryRoom() throws Exception {
        protect("0");
        leaveGap();

        assertEquals(List.of(), rooms.all());
    }

    @Test
    void aRoomThatIsPersistentByDefaultStaysProtected() throws Exception {
        first.room.config.put("persistentroom", "1");
        protect("");
        leave(ann, "room");
        pass(40);

        assertEquals(
                AddressHome.Protection.PERSISTENT,
                pools.homes().find(call("room")).protection());
    }

    @Test
    void anAddressWhoseHomeSaysNothingOfItsLifetimeOpensThereAgain() throws Exception {
        first.room.answersQueries = false;
        protect("");
        leaveGap();
        leave(ann, "room");
        pass(40);
        first.stop();
        assertAnswer(eve, "", "waits for the instance");

        start("a");
        assertAnswer(eve, "", "201");
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void aLargeRoomsMembersAreSentOnlyToACopyThatLacksOne(boolean isInCall, boolean isCurrent) throws Exception {
        setHandover();
        configure("persistentroom", "1");
        for (int number = 0; number < 32; number++) {
            affiliate(ann, "member" + number, "member");
        }
        if (!isInCall) {
            leave(ann, "room");
        }
        second.room.config.putAll(first.room.config);
        second.room.affiliations.putAll(first.room.affiliations);
        if (!isCurrent) {
            second.room.affiliations.put("member7", "admin");
        }
        first.stop();

        assertAnswer(ben, "", "participant");
        assertEquals(first.room.affiliations, second.room.affiliations);
        assertEquals(
                !isCurrent,
                second.received.stream().anyMatch(each -> each.content().xml().contains("member9")));
    }

    @Test
    void aCallWithAGapContinuesOnItsRestartedHome() throws Exception {
        setHandover();
        second.stop();
        configure("persistentroom", "1");
        leaveGap();
        first.stop();

        assertEquals(Set.of("ann"), restart(first).room.roles.keySet());
    }

    @Test
    void anAlarmNamesAWaitingRoomUntilItIsReleased() throws Exception {
        AlarmTracker.Source alarms = ConnectorAlarmSources.waitingRooms(pools, cluster.node(0).callBridges);
        protect("1");
        leaveGap();
        leave(ann, "room");
        assertEquals(List.of(), alarms.now());
        first.stop();
        pass(5);
        assertEquals(List.of(), alarms.now());
        pass(15);
        Alarm alarm = alarms.now().get(0);
        assertEquals(BRIDGE + " a", alarm.about());
        assertTrue(alarm.toString().contains(call("room").toString()), alarm::toString);

        assertTrue(TestCluster.await(rooms.release(call("room"))));
        assertAnswer(eve, "", "201");
        assertEquals(List.of(), alarms.now());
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

    @ParameterizedTest
    @ValueSource(ints = {0, 40})
    void aRoomWaitsAfterAFailedHandoverAndOpensWhenItsHomeReturns(int seconds) throws Exception {
        setHandover();
        protect("1");
        second.room.refusesRequests = true;
        first.stop();
        pass(4);
        assertTrue(received(ann).contains("could not be restored"));

        assertAnswer(eve, "", "this room is protected");
        ask(ann, "owner", "<destroy/>");
        assertAnswer(ann, "", "this room is protected");
        assertEquals(List.of(new Dependent(call("room"), "a", true)), rooms.waiting());

        pass(seconds);
        restart(first);
        assertAnswer(eve, "sesame", "forbidden");
        assertAnswer(ben, "sesame", "participant");
        assertEquals(List.of(), rooms.waiting());
    }

    @Test
    void theFirstJoinAfterAFailedHandoverFindsTheHomeThatHasReturned() throws Exception {
        setHandover();
        protect("1");
        leaveGap();
        first.stop();
        pass(4);
        restart(first);

        assertAnswer(ben, "sesame", "participant");
    }

    /** The home returns before the failed handover has dismissed the user who still waits for an answer. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aJoinThatTheHomeHasLeftUnansweredDoesNotKeepItsRoomClosed(int seconds) throws Exception {
        setHandover();
        protect("1");
        leaveGap();
        first.answers = false;
        join(user("cy"), "room");
        first.stop();
        restart(first, seconds);

        assertAnswer(ben, "sesame", "participant");
    }

    @Test
    void aRoomWithAnIncompleteRecordWaitsForItsHome() throws Exception {
        protect("1");
        configure("roomdesc", "x".repeat(9000));
        assertEquals(List.of(call("room")), rooms.all());
        configure("roomname", "x".repeat(9000));
        leave(ann, "room");
        assertEquals(List.of(), rooms.waiting());
        first.stop();
        assertEquals(List.of(new Dependent(call("room"), "a", true)), rooms.waiting());

        assertAnswer(eve, "", "has not seen all of its settings");
    }

    @ParameterizedTest
    @ValueSource(strings = {"admitted", "refused", "in a long call"})
    void anOlderRoomWithoutAKnownOwnerWaitsForItsHome(String traffic) throws Exception {
        storeOlderRoom(first);
        assertAnswer(
                traffic.equals("refused") ? eve : ben,
                "sesame",
                traffic.equals("refused") ? "forbidden" : "participant");
        if (traffic.equals("admitted")) {
            leave(ben, "room");
        }
        pass(traffic.endsWith("call") ? 31 : 5);
        first.stop();

        assertAnswer(eve, "", "waits for the instance");
        assertEquals(List.of(), second.room.joins);
        assertEquals(List.of(new Dependent(call("room"), "a", true)), rooms.waiting());

        restart(first);
        assertAnswer(eve, "sesame", "forbidden");
        assertAnswer(ben, "sesame", "participant");
    }

    @Test
    void anOlderRoomWithoutAKnownOwnerMovesWithSharedStorage() throws Exception {
        storeOlderRoom(first);
        second.room.config.putAll(first.room.config);
        second.room.affiliations.putAll(first.room.affiliations);
        assertAnswer(ben, "sesame", "participant");
        leave(ben, "room");
        pass(5);
        first.stop();

        assertAnswer(eve, "sesame", "forbidden");
        assertAnswer(ben, "sesame", "participant");
    }

    @Test
    void anAddressWithoutAKnownOwnerMovesUnlessItsHomeReportsAPersistentRoom() throws Exception {
        storeOlderRoom(first);
        first.room.answersQueries = false;
        assertAnswer(ben, "sesame", "participant");
        leave(ben, "room");
        pass(5);
        first.stop();

        assertAnswer(ben, "", "201");
    }

    /** Replaces the room with one that only the program knows. The address keeps its home. */
    private void storeOlderRoom(Instance home) throws Exception {
        leave(ann, "room");
        pass(40);
        TestCluster.await(rooms.release(call("room")));
        drain(second);
        home.room.config.putAll(Map.of("persistentroom", "1", "roomsecret", "sesame"));
        home.room.affiliations.putAll(Map.of("ann", "owner", "eve", "outcast"));
        ann.send(new Message(Message.Type.CHAT, call("room"), null, "m", null, Peer.body("hello")));
        pass(1);
        TestCluster.await(pools.drains().set("cb1", second.name, BridgeDrains.Drain.NONE));
        cluster.settle();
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

    private Instance restart(Instance stopped) throws Exception {
        return restart(stopped, 4);
    }

    /** Starts an instance again with its storage, and lets some time pass. */
    private Instance restart(Instance stopped, int seconds) throws Exception {
        Instance next = new Instance(stopped.name, 1);
        next.room = new FakeCallProgram(FakeCallProgram.Kind.STANDARD, call("room"), next.peer::send);
        next.room.config.putAll(stopped.room.config);
        next.room.affiliations.putAll(stopped.room.affiliations);
        pass(seconds);
        return next;
    }

    private void setHandover() throws Exception {
        TestCluster.await(cluster.node(0).callBridges.setHandover("cb1", true));
    }

    private void leaveGap() throws Exception {
        configure("roomdesc", "x".repeat(17_000));
    }

    private void invite(String name) throws Exception {
        Element invitation = Element.parse(
                "<x xmlns='%s#user'><invite to='%s@%s'/></x>".formatted(FakeCallProgram.MUC, name, TestCluster.DOMAIN));
        ann.send(new Message(Message.Type.NORMAL, call("room"), null, "i", null, Payload.of(invitation)));
        pass(1);
    }

    private void protect(String persistent) throws Exception {
        if (!persistent.isEmpty()) {
            configure("persistentroom", persistent);
        }
        configure("roomsecret", "sesame");
        ban("eve");
    }

    private void ban(String name) throws Exception {
        affiliate(ann, name, "outcast");
    }

    private void affiliate(Peer sender, String name, String affiliation) throws Exception {
        ask(sender, "admin", "<item jid='" + name + "@" + TestCluster.DOMAIN + "' affiliation='" + affiliation + "'/>");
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
