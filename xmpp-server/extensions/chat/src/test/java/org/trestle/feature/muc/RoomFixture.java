package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.RoomClients.MUC;
import static org.trestle.server.RoomClients.ROOM;
import static org.trestle.server.RoomClients.enter;
import static org.trestle.server.RoomClients.field;
import static org.trestle.server.RoomClients.joinAll;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** A fixture with alice, bob and carol in Alice's room, each on a different node. Dave is not in the room. */
public abstract class RoomFixture {
    public static final String INFO = "<query xmlns='http://jabber.org/protocol/disco#info'/>";

    public TestCluster cluster;
    public Peer alice;
    public Peer bob;
    public Peer carol;
    public Peer dave;

    @BeforeEach
    public void start() throws Exception {
        cluster = new TestCluster(3);
        alice = cluster.node(0).client("alice", "desk");
        bob = cluster.node(1).client("bob", "desk");
        carol = cluster.node(2).client("carol", "desk");
        dave = cluster.node(2).client("dave", "desk");
        joinAll(alice, bob, carol);
    }

    @AfterEach
    public void stop() throws Exception {
        cluster.close();
    }

    /** Returns the stanzas that the peer receives, up to and including the first match. */
    public static List<Stanza> upTo(Peer who, Predicate<Stanza> last) throws Exception {
        List<Stanza> all = new ArrayList<>();
        do {
            all.add(who.expect());
        } while (!last.test(last(all)));
        return all;
    }

    public static Stanza last(List<Stanza> all) {
        return all.get(all.size() - 1);
    }

    /** Returns the next stanza that contains the text. */
    public static Stanza reads(Peer who, String text) throws Exception {
        return last(upTo(who, each -> each.content().xml().contains(text)));
    }

    public static List<Stanza> ask(Peer who, Iq.Type type, String to, String xml) throws Exception {
        return upTo(who.send(Iq.of(type, null, Jid.of(to), "q", Element.parse(xml))), Iq.class::isInstance);
    }

    public static Stanza get(Peer who, String xml) throws Exception {
        return last(ask(who, Iq.Type.GET, ROOM, xml));
    }

    public static Stanza set(Peer who, String xml) throws Exception {
        return last(ask(who, Iq.Type.SET, ROOM, xml));
    }

    public static String admin(String items) {
        return "<query xmlns='" + MUC + "#admin'>" + items + "</query>";
    }

    public Stanza setting(String name, String value) throws Exception {
        return set(
                alice,
                "<query xmlns='" + MUC + "#owner'><x xmlns='jabber:x:data' type='submit'>" + field(name, value)
                        + "</x></query>");
    }

    /** Sends a message with exactly this XML as its content. */
    public static Peer sends(Peer who, Message.Type type, String to, String xml) {
        return who.send(
                new Message(type, Jid.of(to), null, null, null, Payload.of(xml.getBytes(StandardCharsets.UTF_8))));
    }

    /** Sends a groupchat message and returns its stanza ID. */
    public static String sendGroupchat(Peer who, String bodies) throws Exception {
        String body = "<body>" + bodies + "</body>";
        return stanzaId(reads(sends(who, Message.Type.GROUPCHAT, ROOM, body), body));
    }

    public static String stanzaId(Stanza output) {
        return String.valueOf(Objects.requireNonNull(output.child("stanza-id", "urn:xmpp:sid:0"))
                .attribute("id"));
    }

    /** Joins the room and returns the received stanzas, which end with the subject. */
    public static List<Stanza> enters(Peer who, String nick, Element... more) throws Exception {
        return upTo(enter(who, nick, more), each -> each.content().xml().contains("<subject"));
    }

    /** Queries the archive and returns the results, followed by the IQ reply. */
    public static List<Stanza> archive(Peer who, String room, String query) throws Exception {
        return ask(who, Iq.Type.SET, room, "<query xmlns='urn:xmpp:mam:2' queryid='a&amp;b'>" + query + "</query>")
                .stream()
                .filter(each -> each instanceof Iq || each.child("result", "urn:xmpp:mam:2") != null)
                .toList();
    }

    public static String page(String which) {
        return "<set xmlns='http://jabber.org/protocol/rsm'>" + which + "</set>";
    }

    /** Returns the message bodies, including forwarded ones. */
    public static List<String> bodies(List<Stanza> all) {
        Pattern body = Pattern.compile("<body>(.*?)</body>");
        return all.stream()
                .flatMap(each -> body.matcher(each.content().xml()).results())
                .map(found -> found.group(1))
                .toList();
    }

    public static void assertDone(Stanza answer) {
        assertFalse(answer.isError(), answer.content()::xml);
    }

    public static void assertRefused(Condition why, Stanza answer) {
        assertHas("<" + why.elementName() + " ", answer);
    }

    public static void assertHas(String text, Stanza stanza) {
        assertTrue(stanza.content().xml().contains(text), stanza.content()::xml);
    }

    public static void assertLacks(String text, Stanza stanza) {
        assertDone(stanza);
        assertFalse(stanza.content().xml().contains(text), stanza.content()::xml);
    }
}
