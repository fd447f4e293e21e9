package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.trestle.server.RoomClients.MUC;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.store.BatchedRoomDeleter;
import org.trestle.feature.muc.store.ReservedNicknames;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.RoomClients;
import org.trestle.server.TestCluster;

/** Two requests that are decided from the same state of a room must end as they do in one of their two serial orders. */
final class RoomSerializabilityTest {
    private record Request(String name, int node, Peer sender, Consumer<Peer> send) {}

    private TestCluster cluster;
    private Peer owner;
    private Peer bob;
    private Peer carol;
    private Peer bobsPhone;
    private String room = "";
    private int rooms;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(3).withReplication();
        owner = cluster.node(0).client("alice", "desk");
        bob = cluster.node(1).client("bob", "desk");
        carol = cluster.node(2).client("carol", "desk");
        bobsPhone = cluster.node(2).client("bob", "phone");
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void whileTheOwnerIsAlone() throws Exception {
        assertSerializable(
                List.of(),
                leave(owner),
                configure("membersonly", "1"),
                configure("moderatedroom", "1"),
                affiliateBob("outcast"),
                affiliateBob("admin"),
                iq(owner, "<query xmlns='" + MUC + "#owner'><destroy/></query>"),
                join(bob, "bob"),
                join(carol, "bob"),
                join(carol, "b ob"),
                register(carol, "bob"));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void whileAnotherUserIsPresent() throws Exception {
        assertSerializable(
                List.of(join(bob, "bob")),
                leave(owner),
                role(owner, "bob", "none"),
                role(owner, "bob", "visitor"),
                affiliateBob("outcast"),
                leave(bob),
                join(bob, "robert"),
                register(bob, "rob"),
                join(bobsPhone, "bob"),
                register(carol, "rob"));
    }

    @Test
    void whileTwoSessionsShareANickname() throws Exception {
        assertSerializable(
                List.of(join(bob, "bob"), join(bobsPhone, "bob"), leave(owner)),
                leave(bob),
                join(bob, "robert"),
                leave(bobsPhone),
                join(bobsPhone, "robert"));
    }

    @Test
    void whileOnePlaceIsFree() throws Exception {
        assertSerializable(List.of(configure("maxusers", "2")), join(bob, "bob"), join(carol, "carol"));
    }

    @Test
    void whileAModeratorActs() throws Exception {
        assertSerializable(
                List.of(join(bob, "bob"), join(carol, "carol"), role(owner, "bob", "moderator")),
                role(owner, "bob", "participant"),
                role(owner, "carol", "moderator"),
                role(bob, "carol", "none"),
                leave(carol));
    }

    @Test
    void independentRequestsAreCommittedOnce() throws Exception {
        open(List.of());
        for (List<Request> requests : List.of(
                List.of(join(bob, "User 10"), join(carol, "User 1"), join(bobsPhone, "Боб")),
                List.of(leave(carol), affiliateBob("admin")),
                List.of(join(carol, "carol"), leave(bob), leave(bobsPhone)))) {
            int entries = cluster.log().size();
            concurrently(requests);
            assertEquals(requests.size(), cluster.log().size() - entries, requests::toString);
        }
    }

    /** A moderator who admits everybody from a lobby writes the room once per person, while the first ones are joining. */
    @Test
    void aJoinSucceedsWhileTheAffiliationsOfOthersKeepChanging() throws Exception {
        joinWhile(this::addMember);

        assertEquals("[]", awaitErrors(bob));
        assertEquals("bob PARTICIPANT true", withState(new TreeMap<>()).get(bob.jid.toString()));
    }

    @Test
    void aBanTakesEffectOnAJoinThatHasStoppedCheckingTheRoom() throws Exception {
        joinWhile(conflicts -> conflicts < 4 ? addMember(conflicts) : affiliateBob("outcast"));
        cluster.timers.advance(Duration.ofSeconds(2));

        RoomFixture.upTo(bob, each -> each.content().xml().contains("code='301'"));
        cluster.settle();
        assertFalse(withState(new TreeMap<>()).containsKey(bob.jid.toString()));
    }

    private Request addMember(int number) {
        return iq(owner, RoomFixture.admin("<item jid='user" + number + "@example.org' affiliation='member'/>"));
    }

    /** Lets one request overtake each attempt to commit a join. */
    private void joinWhile(IntFunction<Request> overtaking) throws Exception {
        open(List.of());
        TestCluster.Node node = cluster.node(1);
        cluster.log().stall(node.id);
        join(bob, "bob").send.accept(bob);
        cluster.settle();
        for (int conflicts = 0; cluster.log().held(node.id) > 0; conflicts++) {
            serially(List.of(overtaking.apply(conflicts)));
            cluster.log().releaseFirst(node.id);
            cluster.settle();
        }
        cluster.log().release(node.id);
    }

    private void assertSerializable(List<Request> setup, Request... requests) throws Exception {
        List<String> anomalies = new ArrayList<>();
        for (Request one : requests) {
            for (Request other : requests) {
                if (one.node < other.node) {
                    List<List<Request>> orders = List.of(List.of(one, other), List.of(other, one));
                    List<Map<String, String>> serial = new ArrayList<>();
                    for (List<Request> order : orders) {
                        open(setup);
                        serial.add(withState(serially(order)));
                    }
                    for (List<Request> order : orders) {
                        open(setup);
                        Map<String, String> result = withState(concurrently(order));
                        if (!serial.contains(result)) {
                            anomalies.add(result + " is none of " + serial);
                        }
                    }
                }
            }
        }
        assertEquals("", String.join("\n", anomalies));
    }

    private void open(List<Request> setup) throws Exception {
        room = "room" + ++rooms + "@conference.trestle.test";
        serially(List.of(join(owner, "alice"), configure("roomname", "first")));
        serially(setup).forEach((request, errors) -> assertEquals("[]", errors, request));
    }

    private Map<String, String> serially(List<Request> requests) throws Exception {
        Map<String, String> errors = new TreeMap<>();
        for (Request each : requests) {
            each.send.accept(each.sender);
            errors.put(each.name, awaitErrors(each.sender));
        }
        return errors;
    }

    /** Lets all requests be decided before the first one is committed. */
    private Map<String, String> concurrently(List<Request> requests) throws Exception {
        List<TestCluster.Node> nodes = requests.stream()
                .map(each -> cluster.node(each.node))
                .distinct()
                .toList();
        nodes.forEach(node -> cluster.log().stall(node.id));
        requests.forEach(each -> each.send.accept(each.sender));
        cluster.settle();
        nodes.forEach(node -> cluster.log().release(node.id));
        Map<String, String> errors = new TreeMap<>();
        for (Request each : requests) {
            errors.put(each.name, awaitErrors(each.sender));
        }
        return errors;
    }

    /** The reply to a query follows the sender's earlier changes. */
    private String awaitErrors(Peer sender) throws Exception {
        sender.send(Iq.of(Iq.Type.GET, null, Jid.of(room), "done", Element.parse(RoomFixture.INFO)));
        return RoomFixture.upTo(sender, each -> "done".equals(each.id())).stream()
                .filter(each -> each.isError() && !"done".equals(each.id()))
                .map(each -> each.content().xml())
                .toList()
                .toString();
    }

    private Map<String, String> withState(Map<String, String> result) {
        Tables tables = cluster.node(0).tables;
        Row row = tables.get(Room.TABLE, room);
        if (row != null) {
            Room state = Room.decode(row);
            result.put("room", state.config() + " " + new TreeMap<>(state.affiliations()) + " " + state.locked());
            tables.rows(ReservedNicknames.TABLE, room + "/")
                    .forEach(each -> result.put(
                            each.key().substring(room.length()), new String(each.value(), StandardCharsets.UTF_8)));
        }
        BatchedRoomDeleter.occupants(tables, room)
                .forEach(each ->
                        result.put(each.jid().toString(), each.nick() + " " + each.role() + " " + each.primary()));
        return result;
    }

    private Request request(Peer sender, String name, Supplier<Stanza> stanza) {
        return new Request(
                sender.jid + " " + name,
                sender == owner ? 0 : sender == bob ? 1 : 2,
                sender,
                peer -> peer.send(stanza.get()));
    }

    private Request join(Peer sender, String nick) {
        return request(
                sender,
                "joins as " + nick,
                () -> Presence.of(Presence.Type.AVAILABLE, null, Jid.of(room + "/" + nick), RoomClients.x()));
    }

    private Request leave(Peer sender) {
        return request(sender, "leaves", () -> Presence.of(Presence.Type.UNAVAILABLE, null, Jid.of(room + "/any")));
    }

    private Request iq(Peer sender, String xml) {
        return request(sender, xml, () -> Iq.of(Iq.Type.SET, null, Jid.of(room), "set", Element.parse(xml)));
    }

    private Request configure(String name, String value) {
        return iq(
                owner,
                "<query xmlns='" + MUC + "#owner'><x xmlns='jabber:x:data' type='submit'>"
                        + RoomClients.field(name, value) + "</x></query>");
    }

    private Request affiliateBob(String affiliation) {
        return iq(owner, RoomFixture.admin("<item jid='bob@trestle.test' affiliation='" + affiliation + "'/>"));
    }

    private Request role(Peer sender, String nick, String role) {
        return iq(sender, RoomFixture.admin("<item nick='" + nick + "' role='" + role + "'/>"));
    }

    private Request register(Peer sender, String nick) {
        return iq(
                sender,
                "<query xmlns='jabber:iq:register'><x xmlns='jabber:x:data' type='submit'><field var='muc#register_roomnick'><value>"
                        + nick + "</value></field></x></query>");
    }
}
