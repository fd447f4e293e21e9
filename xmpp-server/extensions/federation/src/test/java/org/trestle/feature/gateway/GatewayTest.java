package org.trestle.feature.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.muc.RoomFixture.ask;
import static org.trestle.feature.muc.RoomFixture.assertDone;
import static org.trestle.feature.muc.RoomFixture.assertHas;
import static org.trestle.feature.muc.RoomFixture.assertLacks;
import static org.trestle.feature.muc.RoomFixture.assertRefused;
import static org.trestle.feature.muc.RoomFixture.last;
import static org.trestle.feature.muc.RoomFixture.reads;
import static org.trestle.feature.muc.RoomFixture.sends;
import static org.trestle.server.TestCluster.await;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.GatewayPrivilege;
import org.trestle.auth.callbridge.GatewayStore;
import org.trestle.auth.callbridge.Secret;
import org.trestle.cluster.api.Change;
import org.trestle.feature.federation.FederatedNetwork;
import org.trestle.feature.federation.FederationTest;
import org.trestle.feature.mam.ArchiveFixture;
import org.trestle.feature.support.IqRequester;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.runtime.pki.TestCa.CertificateSpec;
import org.trestle.server.Peer;
import org.trestle.server.ServerInternals;
import org.trestle.server.TestCluster;
import org.trestle.server.Wire;
import org.trestle.xmpp.policy.LocalDomains;

/** Tests components that are not call bridges, and their privileges (XEP-0356). */
final class GatewayTest extends ArchiveFixture {
    private static final String SMS = "sms.trestle.test";
    private static final String FRIEND = "friend@" + SMS;
    private static final String PRIVILEGE = "urn:xmpp:privilege:2";
    private static final String PUBSUB = "http://jabber.org/protocol/pubsub";
    private static final String ROSTER = "<query xmlns='jabber:iq:roster'>%s</query>";
    private static final String BOOKMARK = "<pubsub xmlns='" + PUBSUB + "'><publish node='%s'><item id='room@" + SMS
            + "'><conference xmlns='urn:xmpp:bookmarks:1'/></item></publish></pubsub>";

    private GatewayStore gateways;
    private Peer gateway;

    @BeforeEach
    void connectGateway() throws Exception {
        await(cluster.node(0)
                .tables()
                .commit(Change.of()
                        .put(LocalDomains.TABLE, TestCluster.DOMAIN, new byte[0])
                        .build()));
        gateways = cluster.node(0).callBridges.gateways();
        await(gateways.add("sms", Secret.of("secret-of-sms")));
        cluster.settle();
        gateway = cluster.node(2).component("sms");
        cluster.settle();
    }

    private Stanza change(boolean granted, GatewayPrivilege... privileges) throws Exception {
        await(gateways.update("sms", old -> old.with(List.of(privileges), granted)));
        return reads(gateway, PRIVILEGE);
    }

    private static Message message(String from, String to, String xml) {
        return new Message(
                Message.Type.CHAT,
                Jid.of(to),
                Jid.of(from),
                null,
                null,
                Payload.of(xml.getBytes(StandardCharsets.UTF_8)));
    }

    private void sendAs(String from, String to, String xml) {
        sends(
                gateway,
                Message.Type.NORMAL,
                TestCluster.DOMAIN,
                "<privilege xmlns='" + PRIVILEGE + "'><forwarded xmlns='urn:xmpp:forward:0'>"
                        + "<message xmlns='jabber:client' type='chat' from='" + from + "' to='" + to + "'>" + xml
                        + "</message></forwarded></privilege>");
    }

    private static Stanza askAs(Peer component, String user, Iq.Type type, String to, String xml) throws Exception {
        return last(ask(
                component,
                type,
                user,
                "<privileged_iq xmlns='" + PRIVILEGE + "'><iq xmlns='jabber:client' id='inner' type='"
                        + type.name().toLowerCase(Locale.ROOT) + "' to='" + to + "'>" + xml + "</iq></privileged_iq>"));
    }

    private Stanza roster(Iq.Type type, String user, String items) throws Exception {
        return last(ask(gateway, type, user, ROSTER.formatted(items)));
    }

    @Test
    void chatsAreArchivedUnlessTheUserExcludesTheGatewayAndThoseWithCallBridgesAreNot() throws Exception {
        gateway.send(message(FRIEND, BOB, "<body>1</body>"));
        String id = idBy(BOB, bob.expectMessage("1"));
        chat(bob, FRIEND, "<body>2</body>");
        gateway.expectMessage("2");
        cluster.node(0).component("cb1").send(message("user@cb1.trestle.test", BOB, "<body>bridge</body>"));
        bob.expectMessage("bridge");
        assertEquals("12.", found(bob, ""));
        assertEquals(id, archivedIds(bob).get(0));

        assertDone(last(ask(
                bob,
                Iq.Type.SET,
                BOB,
                "<prefs xmlns='" + MAM + "' default='always'><never><jid>" + SMS + "</jid></never></prefs>")));
        cluster.settle();
        gateway.send(message(FRIEND, BOB, "<body>3</body>"));
        assertLacks("stanza-id", bob.expectMessage("3"));
        assertEquals("12.", found(bob, ""));
    }

    @Test
    void aGatewayIsListedLastAndHasNothingToDoWithCalls() throws Exception {
        cluster.node(2).component("cb1");
        cluster.settle();
        List<String> items = new IqRequester(bob)
                .get(TestCluster.DOMAIN, "<query xmlns='http://jabber.org/protocol/disco#items'/>").children().stream()
                        .map(item -> item.attribute("jid"))
                        .toList();
        assertEquals("cb1.trestle.test", items.get(0));
        assertTrue(items.contains("conference.trestle.test"), items::toString);
        assertEquals(items.size() - 1, items.indexOf(SMS));

        assertEquals(
                List.of(DomainJid.of("cb1.trestle.test")),
                cluster.node(2).internals().activeLocalCallBridges());
        for (String request : List.of("host", "report", "moderate")) {
            assertRefused(
                    Condition.FORBIDDEN,
                    last(ask(
                            gateway,
                            Iq.Type.SET,
                            TestCluster.DOMAIN,
                            "<" + request + " xmlns='" + CallProtocol.NAMESPACE + "'/>")));
        }
        assertRefused(
                Condition.FORBIDDEN,
                last(ask(gateway, Iq.Type.GET, TestCluster.DOMAIN, "<state xmlns='" + CallProtocol.NAMESPACE + "'/>")));
    }

    @Test
    void aConversionKeepsTheSecretAndEndsTheConnectionAndTheRightToManageUsers() throws Exception {
        CallBridges bridges = cluster.node(0).callBridges;
        await(bridges.grant("cb1", true));
        Peer before = cluster.node(1).component("cb1");
        await(gateways.convertFromCallBridge("cb1"));
        assertNotNull(before.ended());
        cluster.settle();
        Peer after = cluster.node(1).component("cb1");
        cluster.settle();
        assertEquals(List.of(), cluster.node(1).internals().activeLocalCallBridges());

        await(gateways.convertToCallBridge("cb1"));
        assertNotNull(after.ended());
        assertFalse(bridges.isGranted("cb1"));
        await(gateways.del("sms"));
        assertNotNull(gateway.ended());
    }

    @Test
    void eachPrivilegeIsAnnouncedAndAppliesOnlyWhileItIsGranted() throws Exception {
        gateway.expectNothing();
        assertHas("xmpp component grant sms roster", roster(Iq.Type.GET, BOB, ""));

        assertHas("access='roster' type='both'", change(true, GatewayPrivilege.ROSTER));
        assertDone(roster(Iq.Type.GET, BOB, ""));
        sendAs(BOB, FRIEND, "<body>1</body>");
        gateway.expectError(Condition.FORBIDDEN, TestCluster.DOMAIN);
        assertRefused(
                Condition.FORBIDDEN, askAs(gateway, BOB, Iq.Type.SET, BOB, BOOKMARK.formatted("urn:xmpp:bookmarks:1")));
        assertHas(
                "access='roster' type='both'", cluster.node(0).component("sms").expect());

        assertHas("access='roster' type='none'", change(false, GatewayPrivilege.ROSTER));
        assertRefused(Condition.FORBIDDEN, roster(Iq.Type.GET, BOB, ""));
    }

    @Test
    void theRosterPrivilegeCoversOnlyTheGatewaysOwnContacts() throws Exception {
        change(true, GatewayPrivilege.ROSTER);
        assertDone(last(ask(bob, Iq.Type.SET, BOB, ROSTER.formatted("<item jid='" + ALICE + "'/>"))));
        assertDone(last(ask(bob, Iq.Type.GET, BOB, ROSTER.formatted(""))));
        cluster.settle();

        assertDone(roster(
                Iq.Type.SET,
                BOB,
                "<item jid='" + FRIEND + "' name='Kim' subscription='both'><group>SMS</group></item>"));
        assertHas("name='Kim' subscription='both'><group>SMS</group>", reads(bob, FRIEND));
        assertEquals(
                Jid.of(FRIEND),
                gateway.expectPresence(Presence.Type.AVAILABLE, bob.jid).to());
        Stanza seen = roster(Iq.Type.GET, BOB, "");
        assertHas(FRIEND, seen);
        assertLacks(ALICE, seen);

        assertRefused(
                Condition.FORBIDDEN, roster(Iq.Type.SET, BOB, "<item jid='" + ALICE + "' subscription='remove'/>"));
        assertRefused(
                Condition.BAD_REQUEST, roster(Iq.Type.SET, BOB, "<item jid='" + FRIEND + "' subscription='all'/>"));
        assertRefused(Condition.FORBIDDEN, roster(Iq.Type.SET, "nobody@trestle.test", "<item jid='" + FRIEND + "'/>"));
        assertDone(roster(Iq.Type.SET, BOB, "<item jid='" + FRIEND + "' subscription='remove'/>"));
        assertHas("subscription='remove'", reads(bob, FRIEND));
    }

    @Test
    void aMessageInAUsersNameIsArchivedAndCopiedToTheUsersDevices() throws Exception {
        change(true, GatewayPrivilege.MESSAGE);
        Peer phone = device(bob, 0, "phone", 0, true);

        sendAs(BOB, FRIEND, "<body>1</body>");
        assertEquals(Jid.of(BOB), gateway.expectMessage("1").from());
        Stanza copy = phone.expect();
        assertHas("<sent ", copy);
        cluster.settle(); // The other device's node may not have applied the entry yet.
        assertEquals(List.of(idBy(BOB, copy)), archivedIds(bob));

        sendAs(BOB, FRIEND, "<composing xmlns='http://jabber.org/protocol/chatstates'/>");
        assertHas("<composing", gateway.expect());
        assertHas("<composing", phone.expect());

        sendAs(BOB, ALICE, "<body>not to other users</body>");
        gateway.expectError(Condition.FORBIDDEN, TestCluster.DOMAIN);
        sendAs("carol@remote.test", FRIEND, "<body>not for other servers</body>");
        gateway.expectError(Condition.FORBIDDEN, TestCluster.DOMAIN);
        alice.expectNothing();
    }

    @Test
    void thePubSubPrivilegesCoverOnlyBookmarksAndReadMarkers() throws Exception {
        change(true, GatewayPrivilege.PUBSUB);
        String bookmark = BOOKMARK.formatted("urn:xmpp:bookmarks:1");
        assertDone(askAs(gateway, BOB, Iq.Type.SET, BOB, bookmark));
        String items = "<pubsub xmlns='" + PUBSUB + "'><items node='urn:xmpp:bookmarks:1'/></pubsub>";
        assertHas("room@" + SMS, last(ask(bob, Iq.Type.GET, BOB, items)));
        Stanza wrapped = askAs(gateway, BOB, Iq.Type.GET, BOB, items);
        assertHas("<forwarded xmlns='urn:xmpp:forward:0'><iq xmlns='jabber:client' type='result' id='inner'", wrapped);
        assertHas("room@" + SMS, wrapped);

        String create = "<pubsub xmlns='" + PUBSUB + "'><create node='urn:xmpp:mds:displayed:0'/></pubsub>";
        assertDone(askAs(gateway, BOB, Iq.Type.SET, BOB, create));
        Stanza conflict = askAs(gateway, BOB, Iq.Type.SET, BOB, create);
        assertTrue(conflict.isError());
        assertNotNull(conflict.child("error", "jabber:client"));
        assertRefused(Condition.CONFLICT, conflict);

        String affiliate =
                "<pubsub xmlns='" + PUBSUB + "#owner'><affiliations node='urn:xmpp:mds:displayed:0'><affiliation jid='"
                        + SMS + "' affiliation='member'/></affiliations></pubsub>";
        assertRefused(Condition.FORBIDDEN, askAs(gateway, BOB, Iq.Type.SET, BOB, affiliate));
        change(true, GatewayPrivilege.PUBSUB_OWNER);
        assertDone(askAs(gateway, BOB, Iq.Type.SET, BOB, affiliate));

        assertRefused(
                Condition.FORBIDDEN,
                askAs(gateway, BOB, Iq.Type.SET, BOB, BOOKMARK.formatted("urn:xmpp:omemo:2:devices")));
        assertRefused(Condition.FORBIDDEN, askAs(gateway, BOB, Iq.Type.SET, ALICE, bookmark));
        assertRefused(Condition.FORBIDDEN, askAs(gateway, BOB, Iq.Type.SET, BOB, "<query xmlns='" + MAM + "'/>"));
        assertRefused(Condition.FORBIDDEN, askAs(cluster.node(0).component("cb1"), BOB, Iq.Type.SET, BOB, bookmark));
    }

    @Test
    void whatAGatewayGrantsOnAUsersBehalfEndsWithItsPrivilege() throws Exception {
        String node = "urn:xmpp:bookmarks:1";
        String owner = "<pubsub xmlns='" + PUBSUB + "#owner'>%s</pubsub>";
        String affiliate = owner.formatted(
                "<affiliations node='" + node + "'><affiliation jid='%s' affiliation='%s'/></affiliations>");
        String open = owner.formatted(
                "<configure node='" + node
                        + "'><x xmlns='jabber:x:data' type='submit'><field var='pubsub#%s'><value>open</value></field></x></configure>");
        String items = "<pubsub xmlns='" + PUBSUB + "'><items node='" + node + "'/></pubsub>";
        change(true, GatewayPrivilege.PUBSUB_OWNER);
        assertDone(last(ask(bob, Iq.Type.SET, BOB, BOOKMARK.formatted(node))));
        for (String lasting : List.of(
                affiliate.formatted(ALICE, "member"),
                affiliate.formatted(SMS, "owner"),
                open.formatted("access_model"),
                open.formatted("publish_model"))) {
            assertRefused(Condition.FORBIDDEN, askAs(gateway, BOB, Iq.Type.SET, BOB, lasting));
        }
        assertDone(askAs(gateway, BOB, Iq.Type.SET, BOB, affiliate.formatted(SMS, "member")));
        assertDone(last(ask(
                gateway,
                Iq.Type.SET,
                BOB,
                "<pubsub xmlns='" + PUBSUB + "'><subscribe node='" + node + "' jid='" + SMS + "'/></pubsub>")));
        assertDone(last(ask(bob, Iq.Type.SET, BOB, BOOKMARK.formatted(node))));
        reads(gateway, "pubsub#event");

        change(false, GatewayPrivilege.PUBSUB_OWNER);
        cluster.settle();
        assertDone(last(ask(bob, Iq.Type.SET, BOB, BOOKMARK.formatted(node))));
        cluster.settle();
        gateway.expectNothing();
        assertRefused(Condition.NOT_ALLOWED, last(ask(gateway, Iq.Type.GET, BOB, items)));

        assertDone(last(ask(bob, Iq.Type.SET, BOB, affiliate.formatted(SMS, "member"))));
        assertHas("room@" + SMS, last(ask(gateway, Iq.Type.GET, BOB, items)));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void anotherServerGetsAStanzaOnceThatAGatewayResendsWithItsNumber() throws Exception {
        try (FederatedNetwork network = new FederatedNetwork()) {
            FederatedNetwork.Site home = network.site(
                    TestCluster.DOMAIN, 3, new CertificateSpec("CN=" + TestCluster.DOMAIN, TestCluster.DOMAIN, SMS));
            GatewayStore store = home.cluster.node(0).callBridges.gateways();
            await(store.add("sms", Secret.of("secret-of-sms")));
            await(store.update("sms", old -> old.withFederation(true)));
            try (Wire ben = network.site("b.test", 1).available(0, "ben")) {
                String stanzas =
                        "<iq type='set' id='s'><sequence xmlns='urn:trestle:sequence:0' name='only' count='0'/></iq>";
                for (int node = 0; node < 2; node++) {
                    stanzas += FederationTest.chat("ben@b.test", node);
                    try (Wire sms = Wire.component(
                            ServerInternals.componentAddress(home.servers.get(node)), "sms", "secret-of-sms")) {
                        sms.until("<handshake");
                        sms.send(stanzas);
                        assertEquals(
                                Integer.toString(node),
                                ben.until("<body>(\\d)<").group(1));
                    }
                }
            }
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void otherServersReachAGatewayOnlyWhileItIsOpenToThem() throws Exception {
        try (FederatedNetwork network = new FederatedNetwork()) {
            FederatedNetwork.Site home = network.site(
                    TestCluster.DOMAIN, 1, new CertificateSpec("CN=" + TestCluster.DOMAIN, TestCluster.DOMAIN, SMS));
            FederatedNetwork.Site other = network.site("b.test", 1);
            GatewayStore store = home.cluster.node(0).callBridges.gateways();
            await(store.add("sms", Secret.of("secret-of-sms")));
            try (Wire sms = Wire.component(
                            ServerInternals.componentAddress(home.servers.get(0)), "sms", "secret-of-sms");
                    Wire ben = other.available(0, "ben")) {
                sms.until("<handshake");
                String greeting =
                        "<message type='chat' from='" + FRIEND + "' to='ben@b.test'><body>%s</body></message>";
                sms.send(greeting.formatted("closed")).until("type=.error.");

                await(store.update("sms", old -> old.withFederation(true)));
                sms.send(greeting.formatted("open"));
                ben.until("open</body>");
                ben.send(FederationTest.chat(FRIEND, "answer"));
                sms.until("answer</body>");

                await(store.update("sms", old -> old.withFederation(false)));
                sms.send(greeting.formatted("closed again")).until("type=.error.");
            }
        }
    }
}
