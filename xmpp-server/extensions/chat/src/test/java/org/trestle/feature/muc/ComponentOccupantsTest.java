package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.muc.RoomFixture.assertDone;
import static org.trestle.feature.muc.RoomFixture.assertHas;
import static org.trestle.feature.muc.RoomFixture.assertRefused;
import static org.trestle.server.RoomClients.MUC;
import static org.trestle.server.RoomClients.codes;
import static org.trestle.server.RoomClients.in;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.support.PictureFixture;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.RoomClients;
import org.trestle.server.StreamDrainerFixture;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.policy.ClusterWideSetting;
import org.trestle.xmpp.stream.StreamError;

/** Each address of a component is an occupant of its own, although all of them use one connection. */
@Tag("slow")
@Tag("selection")
final class ComponentOccupantsTest extends PictureFixture {
    private static final BareJid ROOM = BareJid.of(RoomClients.ROOM);
    private static final String DOMAIN = "cb1.trestle.test";
    private static final Jid ANN = Jid.of("ann@" + DOMAIN + "/x");
    private static final Jid BEN = Jid.of("ben@" + DOMAIN + "/x");
    private static final Jid CID = Jid.of("cid@" + DOMAIN + "/x");
    private static final String PING = "<ping xmlns='urn:xmpp:ping'/>";

    enum Setup {
        PLAIN,
        CONNECTOR
    }

    private Peer gateway;

    @BeforeEach
    void openRoom() throws Exception {
        send(alice, Presence.of(Presence.Type.AVAILABLE, null, in("alice")));
    }

    private void connect(Setup setup, int node) throws Exception {
        gateway = setup == Setup.PLAIN ? cluster.node(node).component("cb1") : connector(node, false);
    }

    private Peer connector(int node, boolean hasLease) throws Exception {
        return cluster.node(node).connector("cb1", "link", hasLease);
    }

    private void connectAnnAndBen(Setup setup) throws Exception {
        connect(setup, 2);
        gateway.send(join(ANN, "Ann"));
        send(gateway, join(BEN, "Ben"));
        drain(gateway);
        drain(alice);
    }

    private static Presence join(Jid address, String nick) {
        return Presence.of(Presence.Type.AVAILABLE, address, in(nick), RoomClients.x());
    }

    private static Message groupchat(Jid address, String text) {
        return new Message(Message.Type.GROUPCHAT, ROOM, address, "m", null, Peer.body(text));
    }

    private static Iq request(Iq.Type type, Jid from, Jid to, String xml) {
        return Iq.of(type, from, to, "q", Element.parse(xml));
    }

    private static Iq admin(Jid from, String attributes) {
        return request(Iq.Type.SET, from, ROOM, RoomFixture.admin("<item " + attributes + "/>"));
    }

    private static Jid puppet(int number) {
        return Jid.of("user" + number + "@" + DOMAIN + "/x");
    }

    private void joinPuppets(int count) throws Exception {
        IntStream.range(0, count).forEach(number -> gateway.send(join(puppet(number), "p" + number)));
        TestCluster.awaitCondition("all have joined", () -> nicknames().size() == count + 1);
        pass(1);
    }

    private List<String> nicknames() {
        return Rooms.occupants(cluster.node(0).tables, ROOM).stream()
                .map(Occupant::nick)
                .sorted()
                .toList();
    }

    private List<Stanza> drain(Peer peer) throws Exception {
        cluster.settle();
        cluster.settle();
        List<Stanza> all = new ArrayList<>();
        peer.inbox.drainTo(all);
        return all;
    }

    /** Returns what the component receives as a result of a stanza. */
    private List<Stanza> effectsOf(Peer sender, Stanza stanza) throws Exception {
        drain(gateway);
        send(sender, stanza);
        return drain(gateway);
    }

    private static List<String> recipients(List<Stanza> stanzas) {
        return stanzas.stream().map(each -> String.valueOf(each.to())).sorted().toList();
    }

    private static void assertRecipients(List<Stanza> stanzas, Jid... expected) {
        assertEquals(List.of(expected).stream().map(Jid::toString).sorted().toList(), recipients(stanzas));
    }

    private static Stanza onlyFor(Jid recipient, List<Stanza> stanzas) {
        assertRecipients(stanzas, recipient);
        return stanzas.get(0);
    }

    @ParameterizedTest
    @EnumSource
    void eachAddressSpeaksAndListensUnderItsOwnNickname(Setup setup) throws Exception {
        connectAnnAndBen(setup);
        assertEquals(List.of("Ann", "Ben", "alice"), nicknames());
        assertRecipients(effectsOf(gateway, groupchat(ANN, "same")), ANN, BEN);
        assertRecipients(effectsOf(gateway, groupchat(BEN, "same")), ANN, BEN);
        List<Stanza> heard = drain(alice);
        assertEquals(
                List.of(in("Ann"), in("Ben")), heard.stream().map(Stanza::from).toList());
        assertNotEquals(occupantId(heard.get(0)), occupantId(heard.get(1)));

        onlyFor(
                BEN,
                effectsOf(alice, new Message(Message.Type.CHAT, in("Ben"), null, null, null, Peer.body("secret"))));
        Stanza whisper = onlyFor(
                ANN, effectsOf(gateway, new Message(Message.Type.CHAT, in("Ann"), BEN, null, null, Peer.body("hi"))));
        assertEquals(in("Ben"), whisper.from());

        assertRefused(Condition.NOT_ACCEPTABLE, onlyFor(CID, effectsOf(gateway, groupchat(CID, "intruder"))));
        assertRefused(Condition.CONFLICT, onlyFor(CID, effectsOf(gateway, join(CID, "Ben"))));
        List<Stanza> history = effectsOf(gateway, join(CID, "Cid")).stream()
                .filter(each -> each.content().xml().contains("same"))
                .toList();
        assertRecipients(history, CID, CID);
    }

    private static String occupantId(Stanza stanza) {
        return String.valueOf(Objects.requireNonNull(stanza.child("occupant-id", "urn:xmpp:occupant-id:0"))
                .attribute("id"));
    }

    @ParameterizedTest
    @EnumSource
    void presenceAndErrorsAffectOnlyTheirAddress(Setup setup) throws Exception {
        connectAnnAndBen(setup);
        send(gateway, join(CID, "Cid"));
        List<Stanza> renamed = effectsOf(gateway, Presence.of(Presence.Type.AVAILABLE, BEN, in("Benno")));
        assertRecipients(
                renamed.stream().filter(each -> codes(each).contains("110")).toList(), BEN, BEN);
        assertEquals(List.of("Ann", "Benno", "Cid", "alice"), nicknames());

        send(gateway, Presence.of(Presence.Type.UNAVAILABLE, Jid.of(DOMAIN), in("Ann")));
        send(gateway, Presence.of(Presence.Type.UNAVAILABLE, BEN, in("Benno")));
        send(
                gateway,
                Objects.requireNonNull(
                        StanzaError.of(Condition.GONE).error(groupchat(ROOM, "").withTo(CID))));
        assertEquals(List.of("Ann", "alice"), nicknames());
    }

    @ParameterizedTest
    @EnumSource
    void requestsAreForwardedBetweenAddresses(Setup setup) throws Exception {
        connectAnnAndBen(setup);
        assertDone(onlyFor(BEN, effectsOf(gateway, request(Iq.Type.GET, BEN, in("Ben"), PING))));
        assertRefused(
                Condition.NOT_ACCEPTABLE, onlyFor(CID, effectsOf(gateway, request(Iq.Type.GET, CID, in("Ben"), PING))));

        Iq ping = (Iq) onlyFor(BEN, effectsOf(gateway, request(Iq.Type.GET, ANN, in("Ben"), PING)));
        assertEquals(in("Ann"), ping.from());
        assertEquals(in("Ben"), onlyFor(ANN, effectsOf(gateway, ping.result())).from());

        Iq vCard = (Iq) onlyFor(
                BEN.bare(), effectsOf(gateway, request(Iq.Type.GET, ANN, in("Ben"), "<vCard xmlns='vcard-temp'/>")));
        Stanza card = onlyFor(ANN, effectsOf(gateway, vCard.result()));
        assertEquals(in("Ben"), card.from());
        assertEquals("q", card.id());
    }

    @ParameterizedTest
    @EnumSource
    void rightsAndSanctionsBelongToOneAddress(Setup setup) throws Exception {
        connectAnnAndBen(setup);
        send(alice, admin(alice.jid, "jid='" + ANN.bare() + "' affiliation='admin'"));
        send(alice, admin(alice.jid, "jid='" + BEN.bare() + "' affiliation='member'"));
        send(
                alice,
                request(
                        Iq.Type.SET,
                        alice.jid,
                        ROOM,
                        "<query xmlns='" + MUC + "#owner'><x xmlns='jabber:x:data' type='submit'>"
                                + RoomClients.field("membersonly", "1") + "</x></query>"));

        assertRefused(Condition.REGISTRATION_REQUIRED, onlyFor(CID, effectsOf(gateway, join(CID, "Cid"))));
        assertRefused(
                Condition.FORBIDDEN,
                onlyFor(CID, effectsOf(gateway, request(Iq.Type.SET, CID, ROOM, "<query xmlns='urn:xmpp:mam:2'/>"))));
        assertRefused(Condition.FORBIDDEN, onlyFor(BEN, effectsOf(gateway, admin(BEN, "nick='Ann' role='none'"))));
        Element invitation = Element.parse("<x xmlns='" + MUC + "#user'><invite to='" + CID + "'/></x>");
        assertRefused(
                Condition.NOT_ACCEPTABLE,
                onlyFor(CID, effectsOf(gateway, Message.of(Message.Type.NORMAL, CID, ROOM, invitation))));
        assertHas("<invite ", onlyFor(CID, effectsOf(gateway, Message.of(Message.Type.NORMAL, ANN, ROOM, invitation))));
        send(gateway, join(CID, "Cid"));

        send(gateway, admin(ANN, "nick='Ben' role='none'"));
        assertEquals(List.of("Ann", "Cid", "alice"), nicknames());
        assertTrue(codes(onlyFor(BEN, effectsOf(gateway, Presence.of(Presence.Type.AVAILABLE, BEN, in("Ben")))))
                .contains("307"));
        send(alice, admin(alice.jid, "jid='" + CID.bare() + "' affiliation='outcast'"));
        assertRefused(Condition.FORBIDDEN, onlyFor(CID, effectsOf(gateway, join(CID, "Cid"))));
        onlyFor(ANN, effectsOf(alice, groupchat(alice.jid, "members only")));
    }

    @ParameterizedTest
    @EnumSource
    void resourcesOfOneAddressShareANickname(Setup setup) throws Exception {
        connectAnnAndBen(setup);
        Jid phone = Jid.of("ann@" + DOMAIN + "/phone");
        send(gateway, join(phone, "Ann"));
        assertRecipients(
                effectsOf(gateway, new Message(Message.Type.CHAT, in("Ann"), BEN, null, null, Peer.body("both"))),
                ANN,
                phone);
        Iq ping = (Iq) onlyFor(BEN, effectsOf(gateway, request(Iq.Type.GET, phone, in("Ben"), PING)));
        onlyFor(phone, effectsOf(gateway, ping.result()));

        send(gateway, Presence.of(Presence.Type.UNAVAILABLE, ANN, in("Ann")));
        assertRecipients(effectsOf(alice, groupchat(alice.jid, "still here")), BEN, phone);
    }

    @Test
    void theErrorForALateMessageGoesToItsAddress() throws Exception {
        connectAnnAndBen(Setup.PLAIN);
        cluster.log().stall(cluster.node(2).id);
        send(gateway, groupchat(BEN, "too late"));
        alice.send(admin(alice.jid, "nick='Ben' role='none'"));
        TestCluster.awaitCondition("Ben is kicked", () -> !nicknames().contains("Ben"));
        cluster.log().release(cluster.node(2).id);
        onlyFor(BEN, drain(gateway).stream().filter(Stanza::isError).toList());
    }

    @ParameterizedTest
    @ValueSource(strings = {"drain", "node failure", "broken connection"})
    void allAddressesLeaveWithAPlainConnectionAndAreToldSo(String fault) throws Exception {
        connectAnnAndBen(Setup.PLAIN);
        Jid phone = Jid.of("ann@" + DOMAIN + "/phone");
        send(gateway, join(phone, "Ann"));
        pass(31);
        assertEquals(List.of("Ann", "Ben", "alice"), nicknames());
        drain(alice);
        switch (fault) {
            case "drain" -> cluster.node(2).drain(StreamDrainerFixture.OTHERS);
            case "node failure" -> loseNode(2);
            default -> gateway.breakConnection();
        }
        pass(25);
        assertEquals(
                List.of(in("Ann"), in("Ben")),
                drain(alice).stream().map(Stanza::from).toList());
        assertEquals(List.of("alice"), nicknames());
        connect(Setup.PLAIN, 1);
        pass(4);
        assertRecipients(drain(gateway), ANN, BEN, phone);
    }

    @Test
    void aSlowReturnToTheRoomsIsNotInterruptedByNotices() throws Exception {
        connect(Setup.PLAIN, 2);
        joinPuppets(5);
        gateway.breakConnection();
        pass(2);
        connect(Setup.PLAIN, 1);
        for (int number = 0; number < 5; number++) {
            send(gateway, join(puppet(number), "p" + number));
            pass(1);
        }
        assertEquals(List.of(), received(gateway, Presence.Type.UNAVAILABLE));
    }

    @Test
    void theEndOfAConnectionLeavesTheOccupantsOfAnother() throws Exception {
        connectAnnAndBen(Setup.PLAIN);
        Peer first = gateway;
        connect(Setup.PLAIN, 1);
        Jid phone = Jid.of("ann@" + DOMAIN + "/phone");
        send(gateway, join(phone, "Ann"));
        first.breakConnection();
        pass(2);
        assertEquals(List.of("Ann", "alice"), nicknames());
        onlyFor(phone, effectsOf(alice, groupchat(alice.jid, "still here")));
    }

    @Test
    void aConnectorKeepsItsAddressesUntilItsLeaseEnds() throws Exception {
        connectAnnAndBen(Setup.CONNECTOR);
        loseNode(2);
        send(alice, groupchat(alice.jid, "meanwhile"));
        gateway = connector(1, true);
        assertRecipients(
                drain(gateway).stream()
                        .filter(each -> each.content().xml().contains("meanwhile"))
                        .toList(),
                ANN,
                BEN);
        pass(31);
        assertRecipients(effectsOf(gateway, groupchat(BEN, "back")), ANN, BEN);

        gateway.isNonzaHandled(ConnectorProtocol.RELEASE);
        gateway.closeStream();
        pass(2);
        assertEquals(List.of("alice"), nicknames());
    }

    /** A connector discards a stanza by its position, whichever node sends it. */
    @Test
    void aRestartedNodeSendsAConnectorTheSameStanzasInTheSameOrder() throws Exception {
        connectAnnAndBen(Setup.CONNECTOR);
        send(gateway, Presence.of(Presence.Type.AVAILABLE, ANN, in("Ann")));
        cluster.addNode();
        List<Stanza> fromOldNode = effectsOf(gateway, join(CID, "Cid"));
        List<Stanza> fromNewNode = drain(connector(3, true));
        assertEquals(routes(fromOldNode), routes(fromNewNode));
    }

    private static List<String> routes(List<Stanza> stanzas) {
        return stanzas.stream().map(each -> each.from() + " > " + each.to()).toList();
    }

    @Test
    void theResentStanzasOfSeveralAddressesTakeEffectOnce() throws Exception {
        for (int node = 2; node > 0; node--) {
            gateway = connector(node, node == 1);
            gateway.send(Iq.of(
                    Iq.Type.SET,
                    null,
                    null,
                    "s",
                    Element.parse("<sequence xmlns='urn:trestle:sequence:0' name='link' count='0'/>")));
            List.of(
                            join(ANN, "Ann"),
                            join(BEN, "Ben"),
                            groupchat(ANN, "one"),
                            groupchat(BEN, "two"),
                            Presence.of(Presence.Type.UNAVAILABLE, BEN, in("Ben")))
                    .forEach(gateway::send);
            pass(2);
        }
        List<Stanza> seen = drain(alice);
        assertEquals(List.of("one", "two"), RoomFixture.bodies(seen));
        assertEquals(
                3, seen.stream().filter(each -> in("Ben").equals(each.from())).count());
        assertEquals(List.of("Ann", "alice"), nicknames());
    }

    @Test
    void onlyTheFirstAddressMayEnterAFullRoom() throws Exception {
        TestCluster.await(ClusterWideSetting.ROOM_OCCUPANTS.set(cluster.node(0).tables, 1));
        connect(Setup.PLAIN, 2);
        send(gateway, join(ANN, "Ann"));
        assertRefused(Condition.SERVICE_UNAVAILABLE, onlyFor(BEN, effectsOf(gateway, join(BEN, "Ben"))));
        assertEquals(List.of("Ann", "alice"), nicknames());
    }

    @Test
    void manyAddressesLeaveInFewLogEntriesAndEndTheirRoom() throws Exception {
        connect(Setup.PLAIN, 2);
        gateway.ignoresPresence = true;
        joinPuppets(200);
        send(alice, Presence.of(Presence.Type.UNAVAILABLE, null, in("alice")));
        long before = cluster.log().size();
        gateway.breakConnection();
        pass(3);
        assertEquals(List.of(), cluster.node(0).tables.rows(Room.TABLE));
        assertEquals(List.of(), nicknames());
        assertTrue(cluster.log().size() - before < 30, () -> (cluster.log().size() - before) + " entries");
    }

    @ParameterizedTest
    @EnumSource
    void theCopiesOfALargeMessageWaitInOrderForASlowComponent(Setup setup) throws Exception {
        connect(setup, 2);
        joinPuppets(40);
        gateway.writable(false);
        String text = "x".repeat(200_000);
        List<Stanza> all = new ArrayList<>(effectsOf(alice, groupchat(alice.jid, text)));
        alice.chat(ANN, "direct");
        pass(1);
        assertFalse(gateway.isEnded());
        gateway.writable(true);
        all.addAll(drain(gateway));
        assertEquals(41, all.size());
        assertEquals(ANN, all.get(40).to());
    }

    @Test
    void aComponentThatNeverReadsItsCopiesIsDisconnected() throws Exception {
        connect(Setup.PLAIN, 2);
        joinPuppets(2);
        gateway.writable(false);
        alice.ignoresPresence = true;
        Presence large =
                presence(Presence.Type.AVAILABLE, in("p0"), "x".repeat(60_000)).withFrom(puppet(0));
        for (int i = 0; i < 400; i++) {
            gateway.send(large);
        }
        assertEquals(
                StreamError.Condition.RESOURCE_CONSTRAINT,
                Objects.requireNonNull(gateway.ended()).condition());
    }

    /** A connector sends over its older connection, and receives over the newer one. */
    @ParameterizedTest
    @EnumSource
    void joinsWaitUntilTheComponentHasReadTheirOutput(Setup setup) throws Exception {
        connect(setup, 2);
        joinPuppets(20);
        Peer receiver = setup == Setup.PLAIN ? gateway : connector(1, true);
        drain(receiver);
        receiver.writable(false);
        send(gateway, join(ANN, "Ann"));
        send(gateway, join(BEN, "Ben"));
        gateway.send(join(CID, "Cid"));
        assertEquals(22, nicknames().size());
        cluster.timers.advance(Duration.ofMillis(500)); // This is the longest wait of one presence.
        TestCluster.awaitCondition("Ben has joined", () -> nicknames().contains("Ben"));
        cluster.settle();
        assertEquals(23, nicknames().size());
        receiver.writable(true);
        TestCluster.awaitCondition("Cid has joined", () -> nicknames().contains("Cid"));
    }
}
