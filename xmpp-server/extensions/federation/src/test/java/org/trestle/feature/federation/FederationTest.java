package org.trestle.feature.federation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.TestCluster.await;

import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.feature.federation.FederatedNetwork.Site;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.feature.federation.policy.FederationLimit;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.ServerInternals;
import org.trestle.server.Wire;

/** Tests what users of two federated clusters can do with each other. The tests share the clusters, and use their own users. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
@Tag("selection")
public final class FederationTest {
    private static final String JOIN = "'><x xmlns='http://jabber.org/protocol/muc'/></presence>";

    private FederatedNetwork network;
    private Site a;
    private Site b;

    @BeforeAll
    void start() throws Exception {
        network = new FederatedNetwork();
        a = network.site("a.test", 3);
        b = network.site("b.test", 2);
    }

    @AfterAll
    void stop() throws Exception {
        network.close();
    }

    public static String chat(String to, Object body) {
        return "<message to='" + to + "' type='chat' id='m" + body + "'><body>" + body + "</body></message>";
    }

    @Test
    void stanzasFromEveryNodeArriveInOrderInBothDirections() throws Exception {
        try (Wire bob = b.client(1, "bob1")) {
            for (int node = 0; node < 3; node++) {
                try (Wire alice = a.client(node, "alice" + node)) {
                    alice.send(IntStream.range(0, 200)
                            .mapToObj(i -> chat("bob1@b.test/r", i))
                            .collect(Collectors.joining()));
                    for (int i = 0; i < 200; i++) {
                        assertEquals(
                                Integer.toString(i),
                                bob.until("from=.alice" + node + "@a.test/r.*?<body>(\\d+)<")
                                        .group(1));
                    }
                    bob.send(chat("alice" + node + "@a.test/r", "back"));
                    alice.until("from=.bob1@b.test/r.*<body>back<");
                }
            }
        }
        int owners = 0;
        for (int node = 0; node < 3; node++) {
            owners += (int) a.status(node).links().stream()
                    .filter(link -> link.pair().equals(new DomainPair("a.test", "b.test")))
                    .count();
        }
        assertEquals(1, owners);
    }

    @Test
    void usersSubscribeToEachOtherAndNoticeALostConnection() throws Exception {
        try (Wire carol = a.available(1, "carol");
                Wire dave = b.available(0, "dave")) {
            carol.send("<presence to='dave@b.test' type='subscribe'/>");
            dave.until("from=.carol@a.test.[^>]*type=.subscribe.");
            dave.send("<presence to='carol@a.test' type='subscribed'/><presence to='carol@a.test' type='subscribe'/>");
            carol.until("(?=.*from=.dave@b.test/r.)(?=.*type=.subscribe['\"]).*");
            carol.send("<presence to='dave@b.test' type='subscribed'/>");
            dave.until("<presence from=.carol@a.test/r.");

            carol.abort();
            dave.until("from=.carol@a.test/r.[^>]*type=.unavailable.");
            try (Wire again = a.client(2, "carol")) {
                again.send("<presence/>").until("<presence from=.dave@b.test/r.");
                dave.until("<presence from=.carol@a.test/r.");
            }
        }
    }

    @Test
    void presenceThatAnotherNodePassesOnLateIsFollowedByTheCurrentOne() throws Exception {
        try (Wire ines = a.available(1, "ines9");
                Wire omar = b.available(0, "omar9")) {
            omar.send("<presence to='ines9@a.test' type='subscribe'/>");
            ines.until("type=.subscribe.");
            ines.send("<presence to='omar9@b.test' type='subscribed'/><presence><status>current</status></presence>");
            omar.until("<status>current<");
            passOnLate(Presence.Type.UNAVAILABLE);
            omar.until("type=.unavailable.*<status>current<");
            ines.send("<presence type='unavailable'><status>gone</status></presence>");
            omar.until("<status>gone<");
            passOnLate(Presence.Type.AVAILABLE);
            omar.until("<presence .*<presence [^>]*type=.unavailable");
        }
    }

    private void passOnLate(Presence.Type type) {
        Presence late = Presence.of(type, Jid.of("ines9@a.test/r"), Jid.of("omar9@b.test"));
        a.cluster
                .loop()
                .execute(() -> ServerInternals.of(a.servers.get(2)).router().route(late, null));
    }

    private void createAccount(String name) throws Exception {
        await(a.cluster.node(0).accounts.add(name + "@a.test", "secret", false));
    }

    /** Lets the remote user subscribe to the local one, who then logs out. */
    private void approve(String local, Wire remote, String remoteName) throws Exception {
        try (Wire user = a.available(0, local)) {
            remote.send("<presence to='" + local + "@a.test' type='subscribe'/>");
            user.until("type=.subscribe['\"]");
            user.send("<presence to='" + remoteName + "@b.test' type='subscribed'/>");
            remote.until("<presence from=." + local + "@a.test/r.");
        }
        remote.until("type=.unavailable");
    }

    @Test
    void onlyApprovedContactsMayFillTheOfflineStorageOfAnAccount() throws Exception {
        createAccount("ivy");
        try (Wire friend = b.available(0, "friend");
                Wire stranger = b.client(0, "stranger")) {
            approve("ivy", friend, "friend");
            String messages = IntStream.range(0, 30)
                    .mapToObj(i -> "<message to='ivy@a.test' id='m" + i + "'><body>" + i
                            + "</body><no-permanent-store xmlns='urn:xmpp:hints'/></message>")
                    .collect(Collectors.joining());
            stranger.send(messages).until("id=.m20. type=.error");
            friend.send(messages + "<iq type='get' id='p' to='a.test'><ping xmlns='urn:xmpp:ping'/></iq>");
            assertFalse(friend.until("^.*id=.p. type=.result").group().contains("error"));
        }
        try (Wire ivy = a.client(1, "ivy")) {
            ivy.send("<presence/>").until("from=.friend@b.test/r.[^>]*><body>29<");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void deletingAnAccountCancelsTheSubscriptionsOfRemoteContacts(boolean leaderRunsXmpp) throws Exception {
        String name = "jack-" + leaderRunsXmpp;
        createAccount(name);
        a.cluster.node(0).leads = leaderRunsXmpp;
        try (Wire contact = b.available(0, "contact-" + leaderRunsXmpp)) {
            contact.send("<iq type='get' id='r'><query xmlns='jabber:iq:roster'/></iq>")
                    .until("id=.r.");
            approve(name, contact, "contact-" + leaderRunsXmpp);
            await(a.cluster.node(0).accounts.del(name + "@a.test"));
            contact.until("from=." + name + "@a.test.[^>]*type=.unsubscribed");
        }
    }

    @Test
    void aRemoteUserJoinsARoomAndLeavesItWithTheSession() throws Exception {
        String room = "team@conference.a.test";
        try (Wire erin = a.client(2, "erin");
                Wire frank = b.client(1, "frank")) {
            erin.send("<presence to='" + room + "/erin'/>").until("<subject");
            frank.send("<presence to='" + room + "/frank" + JOIN)
                    .until(room + "/erin.*" + room + "/frank.*code=.110.*<subject");
            erin.until("jid=.frank@b.test/r.");

            for (int i = 0; i < 20; i++) {
                (i % 2 == 0 ? erin : frank)
                        .send("<message to='" + room + "' type='groupchat'><body>" + i + "</body></message>");
                assertEquals(Integer.toString(i), frank.until("<body>(\\d+)<").group(1));
            }
            erin.send(chat(room + "/frank", "private"));
            frank.until("from=." + room + "/erin.*<body>private<");
            frank.send("<iq type='get' id='i' to='" + room
                            + "'><query xmlns='http://jabber.org/protocol/disco#info'/></iq>")
                    .until("id=.i. type=.result");

            frank.abort();
            erin.until("from=." + room + "/frank.[^>]*type=.unavailable.");
        }
    }

    @Test
    void aRoomDoesNotCarryStanzasWhereTheirOriginatorCannotSend() throws Exception {
        String room = "relay@conference.a.test";
        String invitation = "<message to='" + room
                + "'><x xmlns='http://jabber.org/protocol/muc#user'><invite to='%s'><reason>%s</reason></invite></x></message>";
        a.cluster.openToTemporaryUsers("a.test");
        try (Wire owner = a.client(0, "host");
                Wire visitor = a.client(0, AnonymousUsernames.next());
                Wire remote = b.client(0, "far")) {
            owner.send("<presence to='" + room + "/host'/>").until("<subject");
            visitor.send("<presence to='" + room + "/visitor" + JOIN).until("<subject");
            remote.send("<presence to='" + room + "/far" + JOIN).until("<subject");

            visitor.send(invitation.formatted("far@b.test/r", "anonymous")).until("<not-allowed");
            visitor.send(chat(room + "/far", "anonymous")).until("<not-allowed");
            remote.send(invitation.formatted("cb1.a.test", "remote")).until("<not-allowed");
            owner.send(invitation.formatted("far@b.test/r", "account"));

            assertFalse(remote.until("^.*<reason>account").group().contains("anonymous"));
        }
    }

    @Test
    void aRemoteUserCannotCreateARoom() throws Exception {
        try (Wire user = b.client(0, "founder")) {
            user.send("<presence to='new@conference.a.test/x" + JOIN).until("<not-allowed");
        }
    }

    @Test
    void remoteOccupantsAreLimitedPerDomain() throws Exception {
        Site c = network.site("c.test", 1);
        await(a.settings.setLimit(FederationLimit.OCCUPANTS, 1));
        try (Wire owner = a.client(0, "owner");
                Wire first = c.client(0, "first");
                Wire second = c.client(0, "second")) {
            owner.send("<presence to='small@conference.a.test/owner'/>").until("<subject");
            first.send("<presence to='small@conference.a.test/first" + JOIN).until("<subject");
            second.send("<presence to='small@conference.a.test/second" + JOIN).until("<resource-constraint");
            first.send("<presence to='small@conference.a.test/first' type='unavailable'/>")
                    .until("type=.unavailable");
            second.send("<presence to='small@conference.a.test/second" + JOIN).until("<subject");
        } finally {
            await(a.settings.setLimit(FederationLimit.OCCUPANTS, FederationLimit.OCCUPANTS.defaultValue()));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "<services xmlns='urn:xmpp:extdisco:2'/>",
                "<command xmlns='http://jabber.org/protocol/commands' node='http://jabber.org/protocol/admin#add-user'/>",
                "<query xmlns='jabber:iq:register'/>",
                "<request xmlns='urn:xmpp:http:upload:0' filename='a' size='1'/>",
                "<query xmlns='jabber:iq:roster'/>"
            })
    void theServerAnswersOnlyPublicRequestsOfRemoteUsers(String request) throws Exception {
        try (Wire user = b.client(0, "curious")) {
            user.send("<iq type='get' id='q' to='a.test'>" + request + "</iq>");
            assertTrue(user.until("<iq[^>]*id=.q..*</iq>").group().contains("<service-unavailable"));
            user.send("<iq type='get' id='p' to='a.test'><ping xmlns='urn:xmpp:ping'/></iq>")
                    .until("id=.p. type=.result");
        }
    }

    @Test
    void blockingAppliesInBothDirections() throws Exception {
        try (Wire gina = a.client(0, "gina");
                Wire hank = b.client(0, "hank")) {
            gina.send("<iq type='set' id='x'><block xmlns='urn:xmpp:blocking'><item jid='b.test'/></block></iq>")
                    .until("id=.x. type=.result");
            hank.send(chat("gina@a.test/r", 1)).until("id=.m1. type=.error.*<service-unavailable");
            gina.send(chat("hank@b.test/r", 2)).until("<blocked");
        }
    }

    @Test
    void childrenThatDeclareTheClientNamespaceAreTranslatedButForwardedStanzasAreNot() throws Exception {
        String forwarded =
                "<forwarded xmlns='urn:xmpp:forward:0'><message xmlns='jabber:client'><body>old</body></message></forwarded>";
        try (Wire sender = a.client(0, "translator");
                Wire recipient = b.client(0, "reader")) {
            sender.send(
                    "<message to='reader@b.test/r'><body xmlns='jabber:client'>new</body>" + forwarded + "</message>");
            recipient.until(Pattern.quote("<body>new</body>" + forwarded));
        }
    }

    @Test
    void aDomainThatDoesNotExistIsReportedAtOnce() throws Exception {
        try (Wire user = a.available(1, "typist")) {
            user.send(chat("x@nowhere.test", 1)).until("id=.m1. type=.error.*<remote-server-not-found");
            user.send("<presence to='x@nowhere.test' type='subscribe'/>")
                    .until("<presence[^>]*type=.error.*<remote-server-not-found");
        }
    }

    @Test
    void callBridgesDoNotFederate() throws Exception {
        try (Wire bridge =
                Wire.component(ServerInternals.componentAddress(a.servers.get(0)), "cb1", "secret-of-cb1", "a.test")) {
            bridge.until("<handshake/>");
            bridge.send(chat("bob@b.test", 1)).until("<remote-server-not-found");
            assertFalse(a.federation(0).isFederated("cb1.a.test"));
        }
    }
}
