package org.trestle.feature.disco;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.feature.support.IqRequester;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Tests service discovery: XEP-0030, XEP-0115, XEP-0128 and XEP-0157. */
final class DiscoTest {
    private static final String SERVER = TestCluster.DOMAIN;
    private static final String ALICE = "alice@" + SERVER;
    private static final String INFO = "<query xmlns='http://jabber.org/protocol/disco#info'/>";
    private static final String ITEMS = "<query xmlns='http://jabber.org/protocol/disco#items'/>";

    private TestCluster cluster;
    private Peer alice;
    private IqRequester asks;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(2);
        alice = cluster.node(0).client("alice", "a");
        asks = new IqRequester(alice);
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private static String node(String query, String node) {
        return query.replace("/>", " node='" + node + "'/>");
    }

    private static Set<String> features(Element info) {
        return info.children().stream()
                .filter(child -> child.name().equals("feature"))
                .map(child -> Objects.requireNonNull(child.attribute("var")))
                .collect(Collectors.toSet());
    }

    private static List<String> items(Element query) {
        return query.children().stream()
                .map(child -> Objects.requireNonNull(child.attribute("jid")))
                .toList();
    }

    private static String value(Element field) {
        return Objects.requireNonNull(field.firstChild()).text();
    }

    private Element caps() {
        return cluster.node(0).internals().clientHost().features(true).stream()
                .filter(element -> element.is("c", "http://jabber.org/protocol/caps"))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void theServerReportsItsIdentityAndFeatures() throws Exception {
        Element info = asks.get(SERVER, INFO);
        Element identity = Objects.requireNonNull(info.firstChild());
        assertEquals("server", identity.attribute("category"));
        assertEquals("im", identity.attribute("type"));
        assertTrue(features(info)
                .containsAll(Set.of(
                        "http://jabber.org/protocol/disco#info",
                        "http://jabber.org/protocol/disco#items",
                        "http://jabber.org/protocol/caps",
                        "jabber:iq:last",
                        "jabber:iq:version",
                        "urn:xmpp:ping",
                        "urn:xmpp:time")));
    }

    @Test
    void theServerReportsItsNameAndVersion() throws Exception {
        Element version = asks.get(SERVER, "<query xmlns='jabber:iq:version'/>");
        assertEquals(
                List.of("Trestle", "test"),
                version.children().stream().map(Element::text).toList(),
                "the operating system is not disclosed");
    }

    @Test
    void theItemsOfTheServerAreItsRoomsAndItsComponentsOnEveryNode() throws Exception {
        assertEquals(List.of("pubsub." + SERVER, "conference." + SERVER), items(asks.get(SERVER, ITEMS)));
        cluster.node(1).component("cb2");
        assertEquals(
                List.of("cb2." + SERVER, "pubsub." + SERVER, "conference." + SERVER), items(asks.get(SERVER, ITEMS)));
    }

    @Test
    void anUnknownNodeIsNotFound() throws Exception {
        asks.refused(Iq.Type.GET, SERVER, node(INFO, "nothing"), Condition.ITEM_NOT_FOUND);
        asks.refused(Iq.Type.GET, SERVER, node(ITEMS, "nothing"), Condition.ITEM_NOT_FOUND);
        asks.refused(Iq.Type.GET, ALICE, node(INFO, "nothing"), Condition.ITEM_NOT_FOUND);
    }

    @Test
    void anAccountCanDiscoverItself() throws Exception {
        alice.available(0);
        Element info = asks.get(ALICE, INFO);
        assertEquals("registered", Objects.requireNonNull(info.firstChild()).attribute("type"));
        assertEquals(List.of(ALICE + "/a"), items(asks.get(ALICE, ITEMS)));
        cluster.node(0)
                .accounts
                .add(ALICE, "top-secret", true)
                .toCompletableFuture()
                .get(90, TimeUnit.SECONDS);
        info = asks.get(ALICE, INFO);
        assertEquals("admin", Objects.requireNonNull(info.firstChild()).attribute("type"));
    }

    @Test
    void anAccountAppearsNonexistentToOthers() throws Exception {
        cluster.node(1).client("bob", "b").available(0);
        String rosterChange = "<query xmlns='jabber:iq:roster'><item jid='" + ALICE + "'/></query>";
        for (String account : List.of("bob@" + SERVER, "nobody@" + SERVER)) {
            asks.refused(Iq.Type.GET, account, INFO, Condition.SERVICE_UNAVAILABLE);
            asks.refused(Iq.Type.GET, account, node(INFO, "nothing"), Condition.SERVICE_UNAVAILABLE);
            assertEquals(List.of(), items(asks.get(account, ITEMS)));
            assertEquals(List.of(), items(asks.get(account, node(ITEMS, "nothing"))));
            asks.refused(Iq.Type.SET, account, rosterChange, Condition.FORBIDDEN);
        }
    }

    @Test
    void theCapsHashMatchesTheDiscoInfo() throws Exception {
        Element caps = caps();
        assertEquals("sha-1", caps.attribute("hash"));
        String node = caps.attribute("node") + "#" + caps.attribute("ver");
        Element info = asks.get(SERVER, node(INFO, node));
        assertEquals(node, info.attribute("node"));
        assertEquals(features(asks.get(SERVER, INFO)), features(info));
        asks.refused(Iq.Type.GET, SERVER, node(INFO, caps.attribute("node") + "#x"), Condition.ITEM_NOT_FOUND);
        assertFalse(
                cluster.node(0).internals().clientHost().features(false).contains(caps), "only after authentication");
        assertEquals(
                caps,
                cluster.node(1).internals().clientHost().features(true).stream()
                        .filter(caps::equals)
                        .findFirst()
                        .orElseThrow(),
                "the same on every node");
    }

    @Test
    void contactAddressesAppearInAFormAndChangeTheHash() throws Exception {
        String before = caps().attribute("ver");
        cluster.node(1)
                .tables
                .commit(Change.of()
                        .put(
                                "settings",
                                "contact.abuse",
                                "mailto:abuse@trestle.test xmpp:abuse@trestle.test".getBytes(StandardCharsets.UTF_8))
                        .build())
                .toCompletableFuture()
                .get(90, TimeUnit.SECONDS);
        Element form = asks.get(SERVER, INFO).child("x", "jabber:x:data");
        assertNotNull(form);
        assertEquals(
                "http://jabber.org/network/serverinfo", value(form.children().get(0)));
        assertEquals("abuse-addresses", form.children().get(1).attribute("var"));
        assertEquals(
                List.of("mailto:abuse@trestle.test", "xmpp:abuse@trestle.test"),
                form.children().get(1).children().stream().map(Element::text).toList());
        assertNotEquals(before, caps().attribute("ver"));
    }
}
