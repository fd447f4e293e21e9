package org.trestle.feature.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.feature.pubsub.PubSubClient.form;
import static org.trestle.feature.pubsub.PubSubClient.itemsOf;
import static org.trestle.feature.pubsub.PubSubClient.owner;
import static org.trestle.feature.pubsub.PubSubClient.publication;
import static org.trestle.protocol.stanza.Iq.Type.GET;
import static org.trestle.protocol.stanza.Iq.Type.SET;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.feature.pubsub.model.PubSubLimits;
import org.trestle.feature.pubsub.model.PubSubNamespaces;

/** Tests private XML (XEP-0049), and that the three ways to store bookmarks show one list (XEP-0402 5). */
final class BookmarksTest extends PubSubFixture {
    private static final String NATIVE = PubSubNamespaces.BOOKMARKS;
    private static final String LEGACY = PubSubNamespaces.LEGACY_BOOKMARKS;

    private static String query(String content) {
        return "<query xmlns='jabber:iq:private'>" + content + "</query>";
    }

    private static String storage(String content) {
        return "<storage xmlns='storage:bookmarks'>" + content + "</storage>";
    }

    @Test
    void storesPrivateXmlByNameAndNamespace() throws Exception {
        String stored = "<prefs xmlns='urn:test' a='1'><b>&lt;</b></prefs>";
        String empty = query("<prefs xmlns='urn:test'/>");
        assertEquals(empty, alice.get(ALICE, empty));
        alice.set(query(stored + "<prefs xmlns='urn:other'>2</prefs>"));
        assertEquals(query(stored), client(1, "alice", "phone").get(ALICE, empty));
        assertEquals("forbidden", bob.refused(GET, ALICE, empty));
        assertEquals("not-acceptable", alice.refused(SET, ALICE, query("<prefs>1</prefs>")));
        assertEquals("not-acceptable", alice.refused(GET, ALICE, query("")));
        alice.set(empty);
        assertEquals(empty, alice.get(ALICE, empty));
    }

    @Test
    void keepsTheElementsThatAClientAddsToALegacyBookmark() throws Exception {
        for (String own :
                new String[] {"<minimize xmlns='urn:test'>1</minimize>", "<minimize xmlns='urn:test'>0</minimize>", ""
                }) {
            String stored = query(
                    storage("<conference autojoin='true' jid='a@muc.test'><nick>n</nick>" + own + "</conference>"));
            alice.set(stored);
            assertEquals(stored, alice.get(ALICE, query(storage(""))));
        }
    }

    @Test
    void convertsBetweenNativeAndLegacyBookmarks() throws Exception {
        alice.online(NATIVE);
        PubSubClient old = client(1, "alice", "old").online(LEGACY);
        String extensions = "<extensions><pinned xmlns='urn:test'/></extensions>";
        alice.set(publication(
                NATIVE,
                "a@muc.test",
                "<conference xmlns='" + NATIVE + "' name='A' autojoin='1'><nick>n</nick>" + extensions
                        + "</conference>",
                "max_items",
                "128",
                "access_model",
                "whitelist"));
        alice.event();
        String first = "<conference name='A' autojoin='true' jid='a@muc.test'><nick>n</nick></conference>";
        assertContains(storage(first), old.event());
        assertEquals(query(storage(first)), old.get(ALICE, query(storage(""))));

        String others = "<conference autojoin='false' jid='b@muc.test'/><url name='u' url='https://example.org'/>";
        old.set(query(storage(first + others)));
        assertContains("<item id='b@muc.test'>", alice.event());
        assertContains(storage(first + others), old.get(ALICE, itemsOf(LEGACY)));
        alice.assertNoEvent(cluster);

        old.set(publication(
                LEGACY, "current", storage(first.replace("'A'", "'Renamed'")), "access_model", "whitelist"));
        assertContains("<retract id='b@muc.test'/>", alice.event());
        assertContains("name='Renamed' autojoin='true'><nick>n</nick>" + extensions, alice.event());
        assertEquals("not-allowed closed-node", bob.refused(GET, ALICE, itemsOf(NATIVE)));
        assertEquals("not-allowed closed-node", bob.refused(GET, ALICE, itemsOf(LEGACY)));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void refusesABookmarkBeyondTheLimitInsteadOfEvictingOne() throws Exception {
        alice.set(query(storage(IntStream.range(0, PubSubLimits.MAX_ITEMS_PER_NODE)
                .mapToObj(i -> "<conference jid='r" + i + "@muc.test'/>")
                .collect(Collectors.joining()))));
        String conference = "<conference xmlns='" + NATIVE + "'/>";
        assertEquals("conflict node-full", alice.refused(SET, ALICE, publication(NATIVE, "more@muc.test", conference)));
        alice.set(owner("<configure node='" + NATIVE + "'>" + form("max_items", "128") + "</configure>"));
        alice.set(publication(NATIVE, "r0@muc.test", conference));
        assertEquals(PubSubLimits.MAX_ITEMS_PER_NODE, alice.ids(ALICE, NATIVE).size());
    }
}
