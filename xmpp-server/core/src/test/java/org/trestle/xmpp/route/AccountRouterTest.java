package org.trestle.xmpp.route;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.delivery.SessionDelivery;
import org.trestle.xmpp.route.delivery.StanzaBouncer;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/** Tests the rules of RFC 6121 section 8 without a cluster. An outcome lists the resources, services and errors that a stanza has led to. */
final class AccountRouterTest {
    private static final String BOB = "bob@trestle.test";
    private static final Jid ALICE = Jid.of("alice@trestle.test/a");
    private static final NodeId HERE = new NodeId("0000000000000001");
    private static final Element PING = Element.of("ping", "urn:xmpp:ping").build();

    private final List<Binding> sessions = new ArrayList<>();
    private final Set<String> unreachable = new HashSet<>();
    private final List<String> outcome = new ArrayList<>();
    private final AccountRouter router = newRouter();
    private boolean storesMessages;

    @ParameterizedTest
    @CsvSource({
        "CHAT, '', high also",
        "NORMAL, '', high also",
        "HEADLINE, '', low high also",
        "GROUPCHAT, '', service-unavailable",
        "ERROR, '', ''",
        "CHAT, /connected, connected",
        "GROUPCHAT, /negative, negative",
        "ERROR, /low, low",
        "CHAT, /gone, high also",
        "NORMAL, /gone, service-unavailable",
        "HEADLINE, /gone, service-unavailable",
        "GROUPCHAT, /gone, service-unavailable",
        "ERROR, /gone, ''"
    })
    void aMessageFollowsItsTypeAndThePriorities(Message.Type type, String resource, String expected) {
        bindAllKinds();

        assertEquals(expected, route(Message.of(type, ALICE, Jid.of(BOB + resource))));
    }

    @ParameterizedTest
    @CsvSource({
        "AVAILABLE, '', negative low high also",
        "AVAILABLE, /connected, connected",
        "AVAILABLE, /gone, ''",
        "SUBSCRIBE, /connected, negative low high also",
        "SUBSCRIBE, /gone, negative low high also",
        "ERROR, '', ''"
    })
    void presenceForTheAccountReachesEveryAvailableResource(Presence.Type type, String resource, String expected) {
        bindAllKinds();

        assertEquals(expected, route(Presence.of(type, ALICE, Jid.of(BOB + resource))));
    }

    @ParameterizedTest
    @CsvSource({
        "GET, bob@trestle.test, account",
        "GET, bob@trestle.test/connected, connected",
        "GET, bob@trestle.test/gone, service-unavailable",
        "RESULT, bob@trestle.test/gone, ''",
        "GET, trestle.test, server",
        "GET, trestle.test/part, service-unavailable"
    })
    void anIqReachesOnlyItsAddressee(Iq.Type type, String to, String expected) {
        bindAllKinds();

        assertEquals(expected, route(Iq.of(type, ALICE, Jid.of(to), "q", PING)));
    }

    @Test
    void aCallSignalRingsEveryAvailableResource() {
        bindAllKinds();
        Element proposal = Element.of("propose", "urn:xmpp:jingle-message:0")
                .attribute("id", "s")
                .build();

        assertEquals(
                "negative low high also",
                route(new Message(Message.Type.CHAT, Jid.of(BOB), ALICE, null, null, Payload.of(proposal))));
    }

    @Test
    void anAccountWithoutAnEligibleResourceLooksLikeAnUnknownOne() {
        assertEquals("service-unavailable", route(chat(BOB)));
        bind("negative", HERE, SessionAvailabilityCodec.available(-1));
        assertEquals("service-unavailable", route(chat(BOB)));

        storesMessages = true;
        assertEquals("stored", route(chat(BOB)));
    }

    @Test
    void aChatForAClosedSessionGoesToTheNextResource() {
        bind("low", HERE, SessionAvailabilityCodec.available(1));
        bind("high", HERE, SessionAvailabilityCodec.available(5));
        unreachable.add("high");

        assertEquals("low", route(chat(BOB + "/high")));
    }

    @Test
    void onlyAMessageThatMayHaveArrivedIsStoredWhenItsNodeIsUnreachable() {
        storesMessages = true;
        bind("far", new NodeId("0000000000000002"), SessionAvailabilityCodec.available(0));
        unreachable.add("far");
        assertEquals("recipient-unavailable", route(chat(BOB)));

        Payload delay = Payload.of(Element.of("delay", "urn:xmpp:delay").build());
        assertEquals(
                "stored",
                route(new Envelope(new Message(Message.Type.CHAT, Jid.of(BOB), ALICE, null, null, delay), null, 1)));
    }

    private static Message chat(String to) {
        return Message.of(Message.Type.CHAT, ALICE, Jid.of(to));
    }

    private void bindAllKinds() {
        bind("connected", HERE, SessionAvailabilityCodec.connected());
        bind("negative", HERE, SessionAvailabilityCodec.available(-1));
        bind("low", HERE, SessionAvailabilityCodec.available(1));
        bind("high", HERE, SessionAvailabilityCodec.available(5));
        bind("also", HERE, SessionAvailabilityCodec.available(5));
    }

    private void bind(String resource, NodeId node, byte[] attributes) {
        sessions.add(new Binding(BOB, resource, node, resource, attributes, sessions.size()));
    }

    private String route(Stanza stanza) {
        return route(new Envelope(stanza, null, 0));
    }

    private String route(Envelope envelope) {
        outcome.clear();
        router.route(envelope.recipient(), envelope, null);
        return String.join(" ", outcome);
    }

    private AccountRouter newRouter() {
        var directory = (ClusterSessionDirectory) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {ClusterSessionDirectory.class},
                (self, method, arguments) -> switch (method.getName()) {
                    case "bindings" -> sessions;
                    case "binding" ->
                        sessions.stream()
                                .filter(each -> each.resource().equals(arguments[1]))
                                .findFirst()
                                .orElse(null);
                    default -> throw new UnsupportedOperationException(method.getName());
                });
        RecordingRecipients recipients = new RecordingRecipients();
        RouteHooks hooks = new RouteHooks();
        RouteMeters meters = new RouteMeters(new SimpleMeterRegistry());
        StanzaBouncer bounces =
                new StanzaBouncer(reply -> outcome.add(conditionOf(reply.stanza())), meters, (stanza, error) -> {});
        CarbonRouting carbons = new CarbonRouting(directory, hooks, recipients);
        return new AccountRouter(directory, recipients, carbons, recipients, hooks, bounces, meters);
    }

    private static String conditionOf(Stanza error) {
        List<Element> children = error.children();
        return children.get(children.size() - 1).firstChild().name();
    }

    private final class RecordingRecipients implements SessionDelivery, LocalStanzaHandler {
        @Override
        public boolean deliverTo(Binding session, RecipientSelectionMode recipient, Envelope envelope) {
            return !unreachable.contains(session.resource()) && outcome.add(session.resource());
        }

        @Override
        public boolean isLocal(NodeId node) {
            return node.equals(HERE);
        }

        @Override
        public ServiceDomainStanzaHandler domains() {
            return ServiceDomainStanzaHandler.NONE;
        }

        @Override
        public void server(Iq iq, StanzaSource requester) {
            outcome.add("server");
        }

        @Override
        public boolean serverMessage(Message message, ConnectedPeer sender) {
            return false;
        }

        @Override
        public void account(Iq iq, BareJid account, StanzaSource requester) {
            outcome.add("account");
        }

        @Override
        public boolean presence(Presence presence, BareJid account, StanzaSource sender) {
            return false;
        }

        @Override
        public boolean undeliverable(Message message, BareJid account, StanzaSource sender, StanzaOrigin origin) {
            return storesMessages && outcome.add("stored");
        }
    }
}
