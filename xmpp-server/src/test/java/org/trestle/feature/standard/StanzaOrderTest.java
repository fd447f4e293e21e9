package org.trestle.feature.standard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.server.TestCluster.await;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.feature.federation.FederatedNetwork;
import org.trestle.feature.federation.FederatedNetwork.Site;
import org.trestle.server.ServerInternals;
import org.trestle.server.TestCluster;
import org.trestle.server.Wire;

/**
 * Sends every pair of kinds of stanza in one write, and checks that the receiver gets them in that order. The receiver's
 * node is cut off from the log and from the bus meanwhile, and gets one of the two back first, as the seed decides.
 */
@Tag("slow")
@Tag("selection")
final class StanzaOrderTest {
    private static final long SEED = Long.getLong("trestle.seed", 40);
    private static final String MUC = "http://jabber.org/protocol/muc";
    private static final String PUBSUB = "http://jabber.org/protocol/pubsub";
    private static final String PASSWORD = "a password that is good";

    /** A kind of stanza. MARK in its XML reaches the receiver. */
    private enum Kind {
        ARCHIVED("<message FROM type='chat' to='FULL'><body>MARK</body></message>"),
        CHAT_STATE("<message FROM type='chat' to='FULL'><composing xmlns='urn:test'>MARK</composing></message>"),
        IQ("<iq FROM type='result' id='MARK' to='FULL'/>"),
        DIRECTED_PRESENCE("<presence FROM to='FULL'><status>MARK</status></presence>"),
        /** The receiver never answers, so requests and their withdrawals alternate. */
        SUBSCRIPTION("<presence FROM type='SUBSCRIPTION' to='BARE'><status>MARK</status></presence>"),
        /** The priority changes every time, which needs a commit. */
        BROADCAST_PRESENCE("<presence><priority>PRIORITY</priority><status>MARK</status></presence>"),
        PUBLISHED_ITEM("<iq FROM type='set' id='p' to='pubsub.a.test'><pubsub xmlns='" + PUBSUB
                + "'><publish node='NAME'><item id='i'><x xmlns='urn:test'>MARK</x></item></publish></pubsub></iq>"),
        ROOM_MESSAGE("<message FROM type='groupchat' to='ROOM'><body>MARK</body></message>"),
        ROOM_SUBJECT("<message FROM type='groupchat' to='ROOM'><subject>MARK</subject></message>"),
        ROOM_PRESENCE("<presence FROM to='ROOM/sender'><status>MARK</status></presence>"),
        ROOM_ROLE("<iq FROM type='set' id='r' to='ROOM'><query xmlns='" + MUC
                + "#admin'><item nick='receiver' role='ROLE'><reason>MARK</reason></item></query></iq>"),
        PRIVATE_MESSAGE("<message FROM type='chat' to='ROOM/receiver'><body>MARK</body></message>"),
        PRIVATE_IQ("<iq FROM type='result' id='MARK' to='ROOM/receiver'/>"),
        INVITATION("<message FROM to='ROOM'><x xmlns='" + MUC
                + "#user'><invite to='FULL'><reason>MARK</reason></invite></x></message>");

        private final String xml;

        Kind(String xml) {
            this.xml = xml;
        }

        boolean isForRoom() {
            return xml.contains("ROOM");
        }
    }

    /** @param from the attribute with which a component names the sender; empty for a client */
    private record Party(Wire wire, String full, String from) {
        String bare() {
            return full.substring(0, full.indexOf('/'));
        }

        Wire send(String xml) throws Exception {
            return wire.send(xml.replace("FROM", from));
        }
    }

    private static FederatedNetwork network;
    private static Site home;
    private static Site remote;

    private final Random random = new Random(SEED);
    private final int[] uses = new int[Kind.values().length];
    private int marks;
    private String name;

    @BeforeAll
    static void start() throws Exception {
        network = new FederatedNetwork();
        home = network.site("a.test", 2);
        remote = network.site("b.test", 1);
    }

    @AfterAll
    static void stop() throws Exception {
        Wire.closeAll();
        network.close();
    }

    @Test
    void betweenClientsOnDifferentNodes() throws Exception {
        Party sender = client(home, 0, "ann");
        Party receiver = client(home, 1, "ben");
        meet("nodes", sender, receiver);
        subscribeToPresence(sender, receiver);
        subscribeToItems(sender, receiver);
        checkAllPairs(sender, receiver, List.of(Kind.values()), 1);
    }

    @Test
    void betweenClientsOnOneNode() throws Exception {
        Party sender = client(home, 0, "cat");
        Party receiver = client(home, 0, "dan");
        meet("node", sender, receiver);
        subscribeToPresence(sender, receiver);
        subscribeToItems(sender, receiver);
        checkAllPairs(sender, receiver, List.of(Kind.values()), -1);
    }

    @Test
    void fromAClientToAComponent() throws Exception {
        Party sender = client(home, 0, "eve");
        Party receiver = component(1, "cb1");
        meet("to-component", sender, receiver);
        subscribeToPresence(sender, receiver);
        checkAllPairs(sender, receiver, allExcept(Kind.PUBLISHED_ITEM), 1);
    }

    @Test
    void fromAComponentToAClient() throws Exception {
        Party sender = component(0, "cb2");
        Party receiver = client(home, 1, "fay");
        meet("from-component", sender, receiver);
        checkAllPairs(sender, receiver, allExcept(Kind.PUBLISHED_ITEM, Kind.BROADCAST_PRESENCE), 1);
    }

    /** Rooms and accounts have different domains, and therefore different streams, which XMPP does not order. */
    @Test
    void toAndFromAnotherServer() throws Exception {
        Party local = client(home, 1, "gus");
        Party other = client(remote, 0, "hal");
        List<Kind> forRooms = Stream.of(Kind.values()).filter(Kind::isForRoom).toList();
        List<Kind> forAccounts = new ArrayList<>(allExcept(Kind.PUBLISHED_ITEM));
        forAccounts.removeAll(forRooms);

        meet("to-server", local, other);
        subscribeToPresence(local, other);
        checkAllPairs(local, other, forRooms, 0);
        checkAllPairs(local, other, forAccounts, 0);

        Party sender = client(remote, 0, "ida");
        meet("from-server", local, sender);
        local.send(("<iq type='set' id='owner' to='ROOM'><query xmlns='" + MUC + "#admin'><item jid='ida@b.test'"
                                + " affiliation='owner'/></query></iq><presence type='unavailable' to='ROOM/sender'/>")
                        .replace("ROOM", room()))
                .until("<presence[^>]*type=.unavailable");
        Party receiver = client(home, 1, "joe");
        sender.send("<presence to='" + room() + "/sender'/>").until("code=.303.*code=.110");
        join(receiver, "receiver");
        subscribeToPresence(sender, receiver);
        uses[Kind.SUBSCRIPTION.ordinal()] = 0;
        uses[Kind.ROOM_ROLE.ordinal()] = 0;
        checkAllPairs(sender, receiver, forRooms, 1);
        checkAllPairs(sender, receiver, forAccounts, 1);
    }

    private static List<Kind> allExcept(Kind... excluded) {
        List<Kind> kinds = new ArrayList<>(List.of(Kind.values()));
        kinds.removeAll(List.of(excluded));
        return kinds;
    }

    private static Party client(Site site, int node, String user) throws Exception {
        await(site.cluster.node(0).accounts.add(user + "@" + site.domain, PASSWORD, false));
        Wire wire = site.available(node, user);
        // A client gets subscription stanzas only after it has asked for its roster.
        wire.send("<iq type='get' id='roster'><query xmlns='jabber:iq:roster'/></iq>")
                .until("id=.roster");
        return new Party(wire, user + "@" + site.domain + "/r", "");
    }

    private static Party component(int node, String label) throws Exception {
        Wire wire = Wire.component(
                ServerInternals.componentAddress(home.servers.get(node)), label, "secret-of-" + label, "a.test");
        wire.until("<handshake");
        String user = "user@" + label + ".a.test/r";
        return new Party(wire, user, "from='" + user + "'");
    }

    private String room() {
        return name + "@conference.a.test";
    }

    private void meet(String room, Party owner, Party receiver) throws Exception {
        name = room;
        join(owner, "sender");
        owner.send("<iq FROM type='set' id='open' to='" + room() + "'><query xmlns='" + MUC
                        + "#owner'><x xmlns='jabber:x:data' type='submit'/></query></iq>")
                .until("id=.open");
        join(receiver, "receiver");
    }

    private void join(Party party, String nickname) throws Exception {
        party.send("<presence FROM to='" + room() + "/" + nickname + "'><x xmlns='" + MUC + "'/></presence>")
                .until("<subject");
    }

    /** Also checks that the approval arrives before the first presence (RFC 6121 3.1.5). */
    private static void subscribeToPresence(Party sender, Party receiver) throws Exception {
        sender.send("<presence><status>approved</status></presence>").until("approved</status>");
        receiver.send("<presence FROM type='subscribe' to='" + sender.bare() + "'/>");
        sender.wire.until("type=.subscribe.[ />]");
        sender.send("<presence type='subscribed' to='" + receiver.bare() + "'/>");
        assertEquals(
                "subscribed",
                receiver.wire.until("type=.(subscribed)|approved</status>").group(1));
        receiver.wire.until("approved</status>");
    }

    private void subscribeToItems(Party sender, Party receiver) throws Exception {
        String request = "<iq type='set' id='node' to='pubsub.a.test'><pubsub xmlns='" + PUBSUB + "'>%s</pubsub></iq>";
        sender.send(request.formatted("<create node='" + name + "'/>")).until("id=.node");
        receiver.send(request.formatted("<subscribe node='" + name + "' jid='" + receiver.full + "'/>"))
                .until("subscription=.subscribed");
    }

    /** @param delayedNode the node of the first cluster that gets its input late, or -1 for none */
    private void checkAllPairs(Party sender, Party receiver, List<Kind> kinds, int delayedNode) throws Exception {
        List<List<Kind>> pairs = new ArrayList<>();
        kinds.forEach(first -> kinds.forEach(second -> pairs.add(List.of(first, second))));
        Collections.shuffle(pairs, random);
        List<String> overtaken = new ArrayList<>();
        for (List<Kind> pair : pairs) {
            int firstMark = marks;
            String xml = stanza(pair.get(0), receiver) + stanza(pair.get(1), receiver);
            if (delayedNode < 0) {
                sender.send(xml);
            } else {
                sendWithDelays(sender, xml, home.cluster.node(delayedNode));
            }
            String both = "mark-(" + firstMark + "|" + (firstMark + 1) + ")-";
            Matcher arrived = receiver.wire.until(both);
            boolean inOrder = arrived.group(1).equals(Integer.toString(firstMark));
            receiver.wire.until("mark-" + (inOrder ? firstMark + 1 : firstMark) + "-");
            if (!inOrder) {
                overtaken.add(pair.get(1) + " overtakes " + pair.get(0));
            }
            // Read the sender's echoes, so that it does not become a slow recipient.
            if (marks % 40 == 0) {
                sender.send("<iq FROM type='get' id='sync' to='" + room() + "'><ping xmlns='urn:xmpp:ping'/></iq>")
                        .until("id=.sync");
            }
        }
        assertEquals(List.of(), overtaken, "seed " + SEED);
    }

    private void sendWithDelays(Party sender, String xml, TestCluster.Node node) throws Exception {
        List<Runnable> releases =
                new ArrayList<>(List.of(() -> home.cluster.log().lag(node.id, false), () -> node.jammed(false)));
        Collections.shuffle(releases, random);
        home.cluster.log().lag(node.id, true);
        node.jammed(true);
        sender.send(xml);
        // The pauses only give a stanza the chance to overtake. The first outlasts the batching of commits.
        home.cluster.loop().schedule(releases.get(0), 8, TimeUnit.MILLISECONDS).get();
        home.cluster.loop().schedule(releases.get(1), 3, TimeUnit.MILLISECONDS).get();
    }

    private String stanza(Kind kind, Party receiver) {
        boolean even = uses[kind.ordinal()]++ % 2 == 0;
        return kind.xml
                .replace("MARK", "mark-" + marks++ + "-")
                .replace("FULL", receiver.full)
                .replace("BARE", receiver.bare())
                .replace("ROOM", room())
                .replace("NAME", name)
                .replace("SUBSCRIPTION", even ? "subscribe" : "unsubscribe")
                .replace("PRIORITY", even ? "1" : "2")
                .replace("ROLE", even ? "moderator" : "participant");
    }
}
