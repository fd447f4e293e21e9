package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.json.Json;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.server.FakeConnector;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.stream.ConferenceUrlParameters;
import org.trestle.xmpp.stream.c2s.BindResult;

/** A cluster with Jitsi Meet at {@code meet.test}. The focus is on the first node, and participants can be on any. */
public final class Conference implements AutoCloseable {
    public static final String JITMEET = "http://jitsi.org/jitmeet";
    public static final String DOMAIN = "meet.test";
    public static final String MUC = "http://jabber.org/protocol/muc";

    public final TestCluster cluster;
    public final Peer focus;

    public Conference(int nodes) throws Exception {
        this(new TestCluster(nodes));
    }

    public Conference(TestCluster cluster) throws Exception {
        this.cluster = cluster;
        setUp(cluster);
        focus = serviceAccount(0, "focus");
    }

    /** Starts with a focus that holds a lease, as it does behind a connector. */
    public Conference(TestCluster cluster, FakeConnector connector) throws Exception {
        this.cluster = cluster;
        setUp(cluster);
        focus = connector.connection(cluster.loop(), BareJid.of("focus@auth." + DOMAIN));
        focus.adopt(assertInstanceOf(BindResult.Bound.class, focus.bind(cluster.node(0), "focus")));
    }

    /** Adds the row of an installation in its released format. The tests of other features thus compile without Jitsi's package. */
    public static Change.Builder addInstallation(Change.Builder change, String domain) {
        return change.put("jitsi", domain, new VersionedEncoding(1).write(out -> {
                    out.writeUTF("conference." + domain);
                    out.writeUTF("internal.auth." + domain);
                }));
    }

    /** Configures the cluster as {@code xmpp jitsi enable} does. */
    public static void setUp(TestCluster cluster) throws Exception {
        Change.Builder change = Change.of();
        for (String domain : List.of(DOMAIN, "auth." + DOMAIN)) {
            change.put(LocalDomains.TABLE, domain, domain.getBytes(StandardCharsets.UTF_8));
        }
        addInstallation(change, DOMAIN);
        TestCluster.Node first = cluster.node(0);
        first.tables.commit(change.build()).toCompletableFuture().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        first.tables.awaitAppliedEverywhere().toCompletableFuture().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /** Logs in a Jitsi service account, such as the focus or a videobridge. */
    public Peer serviceAccount(int node, String name) throws Exception {
        return Peer.bind(cluster.node(node), cluster.loop(), BareJid.of(name + "@auth." + DOMAIN), name);
    }

    /** Logs in an anonymous user whose browser has opened this meeting's page. */
    public Peer participant(int node, String room) throws Exception {
        BareJid anonymous = BareJid.of(UUID.randomUUID() + "@" + DOMAIN);
        return Peer.bind(
                cluster.node(node), cluster.loop(), anonymous, null, new ConferenceUrlParameters(room, "", "", ""));
    }

    public static BareJid room(String name) {
        return BareJid.of(name + "@conference." + DOMAIN);
    }

    /** Returns the nickname that Jitsi clients choose, which is the start of the user name. */
    public static String nick(Peer who) {
        return String.valueOf(who.jid.local()).substring(0, 8);
    }

    /** Sends the join presence without reading the response. */
    public static Peer enter(Peer who, Jid room, String nick, Element... more) {
        Element[] content = new Element[more.length + 1];
        content[0] = Element.of("x", MUC).build();
        System.arraycopy(more, 0, content, 1, more.length);
        return who.send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of(room + "/" + nick), content));
    }

    /** Lets the focus create the meeting and these users join it, and then empties their inboxes. */
    public void meet(String name, Peer... people) throws Exception {
        BareJid room = room(name);
        enter(focus, room, "focus");
        until(focus, room + "/focus");
        for (Peer each : people) {
            enter(each, room, nick(each));
            until(each, room + "/" + nick(each));
        }
        cluster.settle();
        focus.drained();
        for (Peer each : people) {
            each.drained();
        }
    }

    /** Reads until presence from this address arrives, and returns the stanzas before it. */
    public static List<Stanza> until(Peer who, String from) throws Exception {
        List<Stanza> before = new ArrayList<>();
        for (Stanza next = who.expect(); ; next = who.expect()) {
            assertEquals(false, next.isError(), next::toString);
            if (next instanceof Presence && Jid.of(from).equals(next.from())) {
                return before;
            }
            before.add(next);
        }
    }

    /** Reads until presence from this address arrives, and returns it. */
    public static Presence present(Peer who, String from) throws Exception {
        for (Stanza next = who.expect(); ; next = who.expect()) {
            if (next instanceof Presence presence && Jid.of(from).equals(next.from())) {
                return presence;
            }
        }
    }

    /** Sends a message from a participant to a Jitsi service. */
    public static Peer sendToService(Peer who, String service, Element element) {
        return who.send(Message.of(Message.Type.NORMAL, null, Jid.of(service + "." + DOMAIN), element));
    }

    /** Reads until a message from this service arrives, and returns its JSON content. */
    public static Map<String, @Nullable Object> json(Peer who, String service) throws Exception {
        for (Stanza next = who.expect(); ; next = who.expect()) {
            if (next instanceof Message && Jid.of(service + "." + DOMAIN).equals(next.from())) {
                return json(next);
            }
        }
    }

    public static Map<String, @Nullable Object> json(Stanza stanza) {
        Element message = stanza.child("json-message", JITMEET);
        assertNotNull(message, stanza::toString);
        Map<String, @Nullable Object> object = Json.read(message.text());
        assertNotNull(object, message::toString);
        return object;
    }

    /**
     * Lets the focus make a participant a moderator. That participant's inbox is emptied; the others still have the
     * presence update to read.
     */
    public void makeModerator(Peer who, BareJid room) throws Exception {
        Element item = Element.of("item", MUC + "#admin")
                .attribute("affiliation", "owner")
                .attribute("jid", String.valueOf(who.jid.bare()))
                .build();
        focus.send(Iq.of(
                Iq.Type.SET,
                null,
                room,
                "owner",
                Element.of("query", MUC + "#admin").child(item).build()));
        until(who, room + "/" + nick(who));
        cluster.settle();
        focus.drained();
        who.drained();
    }

    public static List<String> codes(Stanza stanza) {
        return user(stanza).children().stream()
                .filter(each -> each.name().equals("status"))
                .map(each -> String.valueOf(each.attribute("code")))
                .toList();
    }

    public static Element user(Stanza stanza) {
        Element x = stanza.child("x", MUC + "#user");
        assertNotNull(x, stanza::toString);
        return x;
    }

    public static @Nullable String item(Stanza stanza, String attribute) {
        Element item = user(stanza).child("item", MUC + "#user");
        assertNotNull(item, stanza::toString);
        return item.attribute(attribute);
    }

    @Override
    public void close() throws Exception {
        cluster.close();
    }
}
