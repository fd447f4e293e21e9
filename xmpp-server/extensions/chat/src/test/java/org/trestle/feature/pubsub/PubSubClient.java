package org.trestle.feature.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.SessionAttribute;

/** A peer that speaks publish-subscribe. It sorts the stanzas that it receives, and answers queries for its capabilities. */
public final class PubSubClient {
    public static final String PUBSUB = "http://jabber.org/protocol/pubsub";
    static final String INFO = "http://jabber.org/protocol/disco#info";
    static final String ITEMS = "http://jabber.org/protocol/disco#items";

    public final Peer peer;
    final Jid jid;

    /** How often the server has asked for this client's capabilities. */
    int capabilityQueries;

    private final List<Stanza> received = new ArrayList<>();
    private List<String> interests = List.of();
    private int requests;

    public PubSubClient(Peer peer) {
        this(peer, peer.jid);
    }

    /** Creates a user of a component. */
    PubSubClient(Peer peer, Jid jid) {
        this.peer = peer;
        this.jid = jid;
    }

    /** Returns this client on a new connection. */
    PubSubClient resumedAs(Peer fresh) {
        PubSubClient resumed = new PubSubClient(fresh);
        resumed.interests = interests;
        return resumed;
    }

    /** Returns the XML with single quotes, so that tests can compare it with a literal. */
    static String text(@Nullable Element element) {
        return String.valueOf(element).replace('"', '\'');
    }

    static String form(String... fieldsAndValues) {
        StringBuilder form = new StringBuilder("<x xmlns='jabber:x:data' type='submit'>");
        for (int i = 0; i < fieldsAndValues.length; i += 2) {
            form.append("<field var='pubsub#%s'><value>%s</value></field>"
                    .formatted(fieldsAndValues[i], fieldsAndValues[i + 1]));
        }
        return form + "</x>";
    }

    static String pubsub(String content) {
        return "<pubsub xmlns='" + PUBSUB + "'>" + content + "</pubsub>";
    }

    static String owner(String content) {
        return "<pubsub xmlns='" + PUBSUB + "#owner'>" + content + "</pubsub>";
    }

    public static String publication(String node, String id, String payload, String... options) {
        return pubsub("<publish node='%s'><item id='%s'>%s</item></publish>".formatted(node, id, payload)
                + (options.length == 0 ? "" : "<publish-options>" + form(options) + "</publish-options>"));
    }

    static String itemsOf(String node) {
        return pubsub("<items node='" + node + "'/>");
    }

    /** Returns the verification string of a client with these interests (XEP-0115 5.1). */
    static String ver(String... nodes) throws Exception {
        String features = Stream.of(nodes)
                .map(node -> node + "+notify")
                .sorted()
                .map(feature -> feature + "<")
                .collect(Collectors.joining());
        byte[] text = ("client/pc//<" + features).getBytes(StandardCharsets.UTF_8);
        return Base64.getEncoder()
                .encodeToString(MessageDigest.getInstance("SHA-1").digest(text));
    }

    /** Sends presence with these interests. {@code to} is null for a broadcast. */
    PubSubClient announce(@Nullable Jid to, String ver, String... nodes) {
        interests = List.of(nodes);
        Element caps = Element.parse(
                "<c xmlns='http://jabber.org/protocol/caps' hash='sha-1' node='urn:test' ver='" + ver + "'/>");
        peer.send(Presence.of(Presence.Type.AVAILABLE, jid, to, caps));
        return this;
    }

    /** Becomes available with these interests, and waits until the server has sent the last items. */
    PubSubClient online(String... nodes) throws Exception {
        return onlineWith(ver(nodes), nodes);
    }

    PubSubClient onlineWith(String ver, String... nodes) throws Exception {
        announce(null, ver, nodes);
        presenceFrom(jid);
        ClientSession session = (ClientSession) peer.endpoint();
        SessionAttribute<String> handled = SessionAttribute.of("pep-capabilities", "", text -> text, text -> text);
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TestCluster.TIMEOUT_SECONDS);
        while (!peer.on(() -> session.get(handled)).contains(ver)) {
            assertTrue(System.nanoTime() < deadline, "the server has not handled the capabilities");
            ping();
        }
        return this;
    }

    private Stanza next(Predicate<Stanza> wanted) throws Exception {
        while (true) {
            for (int i = 0; i < received.size(); i++) {
                if (wanted.test(received.get(i))) {
                    return received.remove(i);
                }
            }
            Stanza stanza = peer.expect();
            if (stanza instanceof Iq iq && iq.type() == Iq.Type.GET && iq.child("query", INFO) != null) {
                capabilityQueries++;
                String features = interests.stream()
                        .map(node -> "<feature var='" + node + "+notify'/>")
                        .collect(Collectors.joining());
                peer.send(iq.result(Element.parse("<query xmlns='" + INFO + "'><identity category='client' type='pc'/>"
                        + features + "</query>")));
            } else {
                received.add(stanza);
            }
        }
    }

    public Presence presenceFrom(Jid from) throws Exception {
        return (Presence) next(stanza -> stanza instanceof Presence && from.equals(stanza.from()));
    }

    Message notification() throws Exception {
        return (Message) next(PubSubClient::isEvent);
    }

    private static boolean isEvent(Stanza stanza) {
        return stanza.child("event", PUBSUB + "#event") != null;
    }

    /** Returns the content of the next event without its namespace declaration. */
    String event() throws Exception {
        Element event = Objects.requireNonNull(notification().child("event", PUBSUB + "#event"));
        return text(event.firstChild()).replace(" xmlns='" + PUBSUB + "#event'", "");
    }

    void assertNoEvent(TestCluster cluster) throws Exception {
        cluster.settle();
        ping();
        assertEquals(
                List.of(),
                received.stream()
                        .filter(PubSubClient::isEvent)
                        .map(stanza -> stanza.content().xml())
                        .toList());
    }

    private void ping() throws Exception {
        request(Iq.Type.GET, TestCluster.DOMAIN, "<ping xmlns='urn:xmpp:ping'/>");
    }

    /** Sends a request without waiting for the response, and returns its ID. */
    public String send(Iq.Type type, Object to, String xml) {
        String id = "request~" + ++requests;
        peer.send(Iq.of(type, jid, Jid.of(to.toString()), id, Element.parse(xml)));
        return id;
    }

    public Iq response(String id) throws Exception {
        return (Iq) next(stanza -> stanza instanceof Iq iq && iq.id().equals(id));
    }

    Iq request(Iq.Type type, Object to, String xml) throws Exception {
        return response(send(type, to, xml));
    }

    /** Returns the content of a result. */
    static String content(Iq response) {
        assertEquals(Iq.Type.RESULT, response.type(), response.content()::xml);
        return response.content().xml().replace('"', '\'');
    }

    public String get(Object to, String xml) throws Exception {
        return content(request(Iq.Type.GET, to, xml));
    }

    String set(Object to, String xml) throws Exception {
        return content(request(Iq.Type.SET, to, xml));
    }

    /** Sends a set to the client's own account. */
    public String set(String xml) throws Exception {
        return set(jid.bare(), xml);
    }

    /** Returns the conditions of the expected error, separated by spaces. */
    String refused(Iq.Type type, Object to, String xml) throws Exception {
        Iq response = request(type, to, xml);
        assertEquals(Iq.Type.ERROR, response.type(), response.content()::xml);
        return response.children().get(0).children().stream()
                .map(Element::name)
                .filter(name -> !name.equals("text"))
                .collect(Collectors.joining(" "));
    }

    /** Returns the IDs of a node's items, oldest first. */
    List<String> ids(Object service, String node) throws Exception {
        Iq response = request(Iq.Type.GET, service, itemsOf(node));
        assertEquals(Iq.Type.RESULT, response.type(), response.content()::xml);
        return response.children().get(0).children().get(0).children().stream()
                .map(item -> item.attribute("id"))
                .toList();
    }

    /** Subscribes to the presence of the other client's account, which approves. */
    void subscribeTo(PubSubClient publisher) throws Exception {
        peer.send(Presence.of(Presence.Type.SUBSCRIBE, jid.bare(), publisher.jid.bare()));
        publisher.peer.send(Presence.of(Presence.Type.SUBSCRIBED, null, jid.bare()));
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TestCluster.TIMEOUT_SECONDS);
        Pattern approved = Pattern.compile("jid='" + jid.bare() + "'[^>]*subscription='(from|both)'");
        while (!approved.matcher(publisher.get(publisher.jid.bare(), "<query xmlns='jabber:iq:roster'/>"))
                .find()) {
            assertTrue(System.nanoTime() < deadline, "the subscription was not approved");
        }
    }
}
