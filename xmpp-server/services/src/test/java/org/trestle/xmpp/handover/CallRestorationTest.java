package org.trestle.xmpp.handover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.handover.FakeCallProgram.Kind;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** A handover admits nobody, and gives nobody more rights. The users are spread over the nodes, and Ann is on the second. */
@Tag("slow")
@Tag("selection")
final class CallRestorationTest extends BridgeHandoverFixture {
    private static final Jid CALL = Jid.of("call@" + BRIDGE);

    private final Map<String, Peer> users = new LinkedHashMap<>();
    private Kind kind;
    private FakeCallProgram program;
    private boolean isReading = true;
    private int links;
    private int requests;

    CallRestorationTest() throws Exception {}

    @Test
    void theJoinsKeepTheirOrderAcrossNodesAndAQueuedOneComesLast() throws Exception {
        meet(Kind.SIMPLE, "ann", "zoe", "ben", "yan", "cy", "xia");
        release();
        join("newcomer");
        user("xia").message(Message.Type.GROUPCHAT, CALL.toString(), "hello");
        start("b", newProgram());
        assertEquals(List.of("ann", "zoe", "ben", "yan", "cy", "xia", "newcomer"), program.joins);
        assertEquals("moderator", program.roles.get("ann"));
        assertTrue(program.chat.get(0).startsWith("xia to [ann, zoe, ben, yan, cy, xia"), program.chat::toString);
        assertEquals("participants taken back: 6 of 6", report().summary());
    }

    @Test
    void aUserWhoLeavesAndJoinsDuringTheTakeoverIsJoinedOnce() throws Exception {
        meet(Kind.SIMPLE, "ann", "ben");
        release();
        leave("ben");
        join("ben");
        start("b", newProgram());

        assertEquals(List.of("ann", "ben"), program.joins);
    }

    @Test
    void aUserInTheWaitingRoomIsNotJoinedAndIsToldToJoinAgain() throws Exception {
        meet(Kind.WAITING_ROOM, "ann", "stranger");
        kind = Kind.SIMPLE;
        switchTo("b", newProgram());
        pass(6);
        assertEquals(List.of("ann"), program.joins);
        assertReceived("stranger", "join again");
    }

    @Test
    void aUserWhoseJoinIsStillInFlightIsNotToldToJoinAgain() throws Exception {
        meet(Kind.SIMPLE, "ann", "ben");
        leave("ben");
        isReading = false;
        join("ben");
        bridge.inbox.clear();
        cluster.node(2).dropsFrames = frame -> true;
        switchTo("b", newProgram());
        pass(6);

        assertEquals(List.of("ann"), program.joins);
        assertTrue(received(user("ben")).stream().noneMatch(Stanza::isError));
    }

    /** Until then, the new node cannot know that the user has left in between. */
    @Test
    void aJoinIsNotRepeatedBeforeItsSessionHasClaimedItsOwedStanzas() throws Exception {
        meet(Kind.SIMPLE, "ann");
        String stream = user("ann").enable(true, 300);
        release();
        leave("ann");
        join("ann");
        user("ann").safe();
        pass(1);
        cluster.nodes.forEach(node -> node.answers.remove("custody-claim"));
        Peer resumed = new Peer(cluster.loop(), user("ann").jid);
        assertInstanceOf(ResumeResult.Resumed.class, user("ann").resume(cluster.node(2), resumed, stream, 0));
        users.put("ann", resumed);
        start("b", newProgram());

        assertEquals(List.of(), program.joins);
    }

    @Test
    void aParticipantWhomTheSuccessorKeepsWaitingIsRemovedWithTheReason() throws Exception {
        meet(Kind.WAITING_ROOM, "ann");
        program.invited.add("ben");
        join("ben");
        switchTo("b", newProgram());
        assertEquals(1, report().waiting());
        pass(TIMEOUT_SECONDS);
        assertReceived("ben", HandoverOutcome.TIMED_OUT.reason());
        assertEquals(Map.of(HandoverOutcome.TAKEN_BACK, 1, HandoverOutcome.TIMED_OUT, 1), report().outcomes());
    }

    @Test
    void theCallWaitsForAModeratorWhoseNodeHasFailed() throws Exception {
        meet(Kind.SIMPLE, "ann", "ben");
        String stream = user("ann").enable(true, 300);
        pass(1);
        cluster.kill(cluster.node(1));
        switchTo("b", newProgram());
        Peer stranger = cluster.node(2).client("stranger", "desk");
        users.put("stranger", stranger);
        join("stranger");
        pass(6);
        assertEquals(List.of(), program.joins);
        assertReceived("stranger", "being handed over");
        cluster.declareLost(cluster.node(1));
        Peer resumed = new Peer(cluster.loop(), user("ann").jid);
        assertInstanceOf(ResumeResult.Resumed.class, user("ann").resume(cluster.node(2), resumed, stream, 0));
        users.put("ann", resumed);
        pass(3);
        assertEquals(Map.of("ann", "moderator", "ben", "participant"), program.roles);
    }

    @Test
    void aRefusedModeratorEndsTheCall() throws Exception {
        meet(Kind.SIMPLE, "ann", "ben");
        FakeCallProgram next = newProgram();
        next.refused.add("ann");
        switchTo("b", next);
        assertEquals(List.of("ann"), program.joins);
        assertReceived("ben", HandoverOutcome.NO_MODERATOR.reason());
        assertEquals(Map.of(HandoverOutcome.REFUSED, 1, HandoverOutcome.NO_MODERATOR, 1), report().outcomes());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theOldestParticipantSucceedsAModeratorWhoHasLeft(boolean hasClosedStream) throws Exception {
        meet(Kind.SIMPLE, "ann", "ben", "cy");
        release();
        if (hasClosedStream) {
            users.remove("ann").closeStream();
        } else {
            leave("ann");
        }
        start("b", newProgram());
        assertEquals(Map.of("ben", "moderator", "cy", "participant"), program.roles);
        assertEquals(Map.of(HandoverOutcome.TAKEN_BACK, 1, HandoverOutcome.PROMOTED, 1), report().outcomes());
    }

    @Test
    void theConfigurationTheAffiliationsAndTheRolesAreRestored() throws Exception {
        meet(Kind.STANDARD, "ann", "ben", "cy", "eve");
        affiliate("ann", "ben", "member");
        affiliate("ann", "cy", "member");
        affiliate("ann", "absent", "member");
        affiliate("ann", "eve", "outcast");
        affiliate("ben", "ben", "owner");
        ask("ann", "admin", "<item nick='ben' role='moderator'/>");
        ask("ann", "admin", "<item nick='cy' role='visitor'/>");
        configure("ann", "roomsecret", "set later");
        configure("ann", "membersonly", "1");
        for (String name : List.of("b", "c")) {
            FakeCallProgram former = program;
            switchTo(name, newProgram());
            assertEquals(former.config, program.config);
            assertEquals(former.affiliations, program.affiliations);
            assertEquals(Map.of("ann", "moderator", "ben", "moderator", "cy", "visitor"), program.roles);
            assertEquals("participants taken back: 3 of 3", report().summary());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aBanReachesTheBridgeOnlyAfterItsSendersNodeHasRecordedIt(boolean isFromComponent) throws Exception {
        meet(Kind.STANDARD, "ann", "eve");
        program.affiliations.put("bot", "owner");
        Peer sender = isFromComponent ? cluster.node(1).component("cb2") : user("ann");
        users.put("sender", sender);
        cluster.log().stall(cluster.node(1).self());
        Element ban = Element.parse("<query xmlns='" + MUC + "#admin'><item jid='eve@" + TestCluster.DOMAIN
                + "' affiliation='outcast'/></query>");
        sender.send(Iq.of(Iq.Type.SET, isFromComponent ? Jid.of("bot@" + sender.jid) : null, CALL, "ban", ban));
        pass(1);
        assertNull(program.affiliations.get("eve"));
        cluster.log().release(cluster.node(1).self());
        pass(1);
        switchTo("b", newProgram());
        assertEquals("outcast", program.affiliations.get("eve"));
    }

    /** The bridge accepts the owner from its own configuration, but the cluster has never seen that role. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aBanThatCannotBeRecordedIsRefused(boolean isRateExceeded) throws Exception {
        meet(Kind.STANDARD, "ann", "eve");
        program.affiliations.put("boss", "owner");
        program.ignoresRequests = true;
        Element query = Element.parse("<query xmlns='" + MUC + "#admin'/>");
        for (int i = 0; i < (isRateExceeded ? 700 : 200); i++) {
            user(isRateExceeded ? "boss" : "stranger").send(Iq.of(Iq.Type.SET, null, CALL, "filler" + i, query));
        }
        cluster.settle();
        user("boss").drained();
        Element ban = Element.parse("<query xmlns='" + MUC + "#admin'><item jid='eve@" + TestCluster.DOMAIN
                + "' affiliation='outcast'/></query>");
        user("boss").send(Iq.of(Iq.Type.SET, null, CALL, "ban", ban));
        cluster.settle();
        assertReceived("boss", isRateExceeded ? "too many changes" : "unanswered requests");
        assertTrue(atBridge().stream().noneMatch(each -> "ban".equals(each.id())));

        program.ignoresRequests = false;
        pass(200);
        affiliate("boss", "eve", "outcast");
        switchTo("b", newProgram());
        assertEquals("outcast", program.affiliations.get("eve"));
        assertEquals(Set.of("ann"), program.roles.keySet());
    }

    @Test
    void theFirstParticipantDoesNotInheritTheRoomOfAnAbsentOwner() throws Exception {
        meet(Kind.STANDARD, "ann", "ben", "cy");
        leave("ann");
        switchTo("b", newProgram());
        assertEquals(Map.of("ann", "owner", "ben", "none"), program.affiliations);
        assertEquals(Map.of("ben", "participant", "cy", "participant"), program.roles);
    }

    @ParameterizedTest
    @ValueSource(strings = {"moderator", "participant"})
    void theRolesAreRestoredAlthoughTheOwnerHasLeft(String role) throws Exception {
        meet(Kind.STANDARD, "ann", "ben", "cy");
        ask("ann", "admin", "<item nick='ben' role='" + role + "'/>");
        ask("ann", "admin", "<item nick='cy' role='visitor'/>");
        leave("ann");
        switchTo("b", newProgram());
        pass(6);
        assertEquals(Map.of("ben", role, "cy", "visitor"), program.roles);
        assertEquals("participants taken back: 2 of 2", report().summary());
    }

    @Test
    void aCallContinuesOnAnInstanceThatHasStoredAnEarlierPassword() throws Exception {
        meet(Kind.STANDARD, "ann", "ben");
        configure("ann", "persistentroom", "1");
        configure("ann", "roomsecret", "old");
        FakeCallProgram first = program;
        switchTo("b", newProgram());
        configure("ann", "roomsecret", "new");
        first.roles.clear();
        switchTo("a", first);
        assertEquals("participants taken back: 2 of 2", report().summary());
    }

    @Test
    void aRoomThatWasNeverUnlockedStaysLocked() throws Exception {
        meet(Kind.STANDARD);
        join("ann");
        switchTo("b", newProgram());
        assertEquals(Set.of("ann"), program.roles.keySet());
        assertTrue(program.isLocked);
    }

    @Test
    void aPasswordThatAllJoinsHadIsKept() throws Exception {
        meet(Kind.STANDARD);
        user("ann")
                .send(Presence.of(
                        Presence.Type.AVAILABLE,
                        null,
                        seat("ann"),
                        Element.parse("<x xmlns='" + MUC + "'><password>open</password></x>")));
        pass(1);
        switchTo("b", newProgram());
        assertEquals("open", program.config.get("roomsecret"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCallWhoseSettingsAreNotAcceptedEnds(boolean isAnswered) throws Exception {
        meet(Kind.STANDARD, "ann", "ben");
        configure("ann", "roomsecret", "open");
        FakeCallProgram next = newProgram();
        next.refusesRequests = true;
        next.ignoresRequests = !isAnswered;
        switchTo("b", next);
        pass(isAnswered ? 0 : TIMEOUT_SECONDS);
        assertEquals(List.of("ann"), program.joins);
        assertEquals(Map.of(), program.roles);
        assertReceived("ann", isAnswered ? HandoverOutcome.NOT_RESTORED.reason() : "the call was ended");
        assertEquals(0, report().takenBack());
        assertEquals(2, report().total());
    }

    @Test
    void aRoomWhoseEarlierSettingsAreUnknownEndsIfTheSuccessorLacksIt() throws Exception {
        meet(Kind.STANDARD);
        program.config.put("persistentroom", "1");
        join("ann");
        join("ben");
        switchTo("b", newProgram());
        assertEquals(Map.of(), program.roles);
        assertReceived("ben", HandoverOutcome.NOT_RESTORED.reason());
    }

    @Test
    void aNewRoomDoesNotGetTheSettingsOfAnEarlierOne() throws Exception {
        meet(Kind.STANDARD, "ann");
        configure("ann", "roomsecret", "old");
        leave("ann");
        join("ben");
        switchTo("b", newProgram());
        assertEquals(Map.of("ben", "owner"), program.affiliations);
        assertNull(program.config.get("roomsecret"));
    }

    @Test
    void aSecondTakeoverDuringTheRestorationGivesNobodyMoreRights() throws Exception {
        meet(Kind.STANDARD, "ann", "ben", "cy");
        configure("ann", "roomsecret", "open");
        leave("ann");
        FakeCallProgram hanging = newProgram();
        hanging.ignoresRequests = true;
        switchTo("b", hanging);
        assertEquals(Map.of("ben", "owner"), program.affiliations);
        switchTo("c", newProgram());
        assertEquals(Map.of("ann", "owner", "ben", "none"), program.affiliations);
        assertEquals("open", program.config.get("roomsecret"));
        assertEquals("participants taken back: 2 of 2", report().summary());
    }

    @Test
    void anotherNodeContinuesIfTheSuccessorsNodeFails() throws Exception {
        meet(Kind.STANDARD, "ann", "ben");
        configure("ann", "roomsecret", "open");
        FakeCallProgram next = newProgram();
        next.ignoresRequests = true;
        switchTo("b", next);
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        next.ignoresRequests = false;
        connect("b", "b" + links, 2);
        pass(3);
        assertEquals(Map.of("ann", "moderator", "ben", "participant"), program.roles);
        assertEquals("open", program.config.get("roomsecret"));
    }

    @Test
    void anInstanceThatReturnsGetsTheDeparturesAndTheBansOfItsAbsence() throws Exception {
        meet(Kind.STANDARD, "ann", "ben", "left", "kicked", "banned", "offline");
        FakeCallProgram first = program;
        switchTo("b", newProgram());
        leave("left");
        program.remove("kicked", "307");
        affiliate("ann", "banned", "outcast");
        users.remove("offline").closeStream();
        leave("ann");
        pass(200);
        release();
        user("ben").message(Message.Type.GROUPCHAT, CALL.toString(), "confidential");
        start("a", first);
        assertEquals(List.of("ben to [ben]"), first.chat);
        assertEquals("outcast", first.affiliations.get("banned"));
    }

    @Test
    void anInstanceThatReturnsDoesNotTakeANewRoomForItsOldOne() throws Exception {
        meet(Kind.STANDARD, "ann", "ben");
        FakeCallProgram first = program;
        switchTo("b", newProgram());
        leave("ann");
        leave("ben");
        join("ben");
        received(user("ben"));
        switchTo("a", first);
        assertEquals(Map.of("ben", "owner"), first.affiliations);
        assertEquals(
                List.of(Presence.Type.AVAILABLE),
                received(user("ben")).stream()
                        .map(each -> ((Presence) each).type())
                        .toList());
    }

    @Test
    void theDeparturesOfAnEndedCallAreKeptUntilTheInstanceHasReturned() throws Exception {
        meet(Kind.SIMPLE, "ann", "ben");
        FakeCallProgram first = program;
        release();
        pass(200);
        start("a", first);
        assertEquals(Map.of(), first.roles);
        assertFalse(cluster.node(0).tables().rows(CallRecordStore.TABLE).isEmpty());
        leave("ann"); // A seat also stays while its user has presence in the call.
        leave("ben");
        pass(160);
        assertEquals(List.of(), cluster.node(0).tables().rows(CallRecordStore.TABLE));
    }

    @Test
    void aCallWithoutARecordEndsAndIsCounted() throws Exception {
        meet(Kind.SIMPLE, "ann");
        Tables tables = cluster.node(0).tables();
        Change.Builder deletion = Change.of();
        tables.rows(CallRecordStore.TABLE).forEach(row -> deletion.delete(CallRecordStore.TABLE, row.key()));
        TestCluster.await(tables.commit(deletion.build()));
        join("ben");
        switchTo("b", newProgram());
        assertEquals(List.of(), program.joins);
        assertReceived("ann", HandoverOutcome.NOT_REPEATABLE.reason());
        assertEquals(2, report().total());
    }

    private void meet(Kind ofProgram, String... names) throws Exception {
        kind = ofProgram;
        setHandover(true);
        start("a", newProgram());
        for (String name : names) {
            join(name);
            if (program.isLocked) {
                ask(name, "owner", "<x xmlns='jabber:x:data' type='submit'/>");
            }
        }
    }

    private FakeCallProgram newProgram() {
        return new FakeCallProgram(kind, CALL, stanza -> bridge.send(stanza));
    }

    private void start(String instance, FakeCallProgram next) throws Exception {
        program = next;
        connect(instance, instance + ++links, 0);
        isReading = true;
        pass(4);
    }

    private void switchTo(String instance, FakeCallProgram next) throws Exception {
        release();
        start(instance, next);
    }

    @Override
    void release() throws Exception {
        isReading = false;
        super.release();
    }

    @Override
    void keepAlive() throws Exception {
        users.values().forEach(Peer::space);
        bridge.space();
        if (isReading) {
            cluster.settle();
            if (!bridge.inbox.isEmpty()) {
                atBridge().forEach(program::handle);
                cluster.settle();
            }
        }
    }

    private Peer user(String name) throws Exception {
        if (!users.containsKey(name)) {
            users.put(name, cluster.node((users.size() + 1) % 3).client(name, "desk"));
        }
        return users.get(name);
    }

    private static Jid seat(String name) {
        return Jid.of(CALL + "/" + name);
    }

    private void join(String name) throws Exception {
        user(name)
                .send(Presence.of(
                        Presence.Type.AVAILABLE,
                        null,
                        seat(name),
                        Element.of("x", MUC).build()));
        pass(1);
    }

    private void leave(String name) throws Exception {
        user(name).send(Presence.of(Presence.Type.UNAVAILABLE, null, seat(name)));
        pass(1);
    }

    private void affiliate(String sender, String name, String affiliation) throws Exception {
        ask(sender, "admin", "<item jid='" + name + "@" + TestCluster.DOMAIN + "' affiliation='" + affiliation + "'/>");
    }

    private void configure(String sender, String field, String value) throws Exception {
        ask(sender, "owner", """
                <x xmlns='jabber:x:data' type='submit'>
                <field var='FORM_TYPE'><value>http://jabber.org/protocol/muc#roomconfig</value></field>
                <field var='muc#roomconfig_%s'><value>%s</value></field></x>""".formatted(field, value));
    }

    private void ask(String sender, String namespace, String content) throws Exception {
        Element query = Element.parse("<query xmlns='" + MUC + "#" + namespace + "'>" + content + "</query>");
        user(sender).send(Iq.of(Iq.Type.SET, null, CALL, "q" + ++requests, query));
        pass(1);
    }

    private void assertReceived(String name, String text) throws Exception {
        String all = received(user(name)).stream()
                .map(Stanza::children)
                .map(String::valueOf)
                .collect(Collectors.joining("\n"))
                .replace("&apos;", "'");
        assertTrue(all.contains(text), all);
    }

    private HandoverReport report() {
        return HandoverReports.of(
                cluster.node(2).tables(),
                BRIDGE,
                new ConnectorLeases(cluster.node(2), cluster.timers).of(BRIDGE).holder());
    }
}
