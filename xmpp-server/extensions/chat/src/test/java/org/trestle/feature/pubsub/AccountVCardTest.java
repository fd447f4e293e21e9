package org.trestle.feature.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.trestle.feature.pubsub.PubSubClient.form;
import static org.trestle.feature.pubsub.PubSubClient.itemsOf;
import static org.trestle.feature.pubsub.PubSubClient.publication;
import static org.trestle.feature.pubsub.PubSubClient.pubsub;
import static org.trestle.protocol.stanza.Iq.Type.GET;
import static org.trestle.protocol.stanza.Iq.Type.SET;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.trestle.feature.pubsub.model.PubSubAffiliation;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.feature.pubsub.model.PublishedItem;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;

/** Tests vCards and avatars of accounts (XEP-0054, XEP-0292, XEP-0398). */
final class AccountVCardTest extends PubSubFixture {
    private static final String QUERY = "<vCard xmlns='vcard-temp'/>";
    private static final String PHOTO = "<PHOTO><TYPE>image/png</TYPE><BINVAL>YWJj</BINVAL></PHOTO>";

    /** The SHA-1 hash of "abc". */
    private static final String HASH = "a9993e364706816aba3e25717850c26c9cd0d89d";

    private static String vCard(String content) {
        return "<vCard xmlns='vcard-temp'>" + content + "</vCard>";
    }

    private static @Nullable String photo(Presence presence) {
        Element update = presence.child("x", "vcard-temp:x:update");
        return update == null ? null : update.children().get(0).text();
    }

    @Test
    void storesAVCardAndOffersItAsVCard4AndAsAnAvatar() throws Exception {
        assertEquals(QUERY, alice.get(ALICE, QUERY));
        assertEquals("service-unavailable", bob.refused(GET, ALICE, QUERY));
        assertEquals("service-unavailable", bob.refused(GET, "nobody@trestle.test", QUERY));
        assertEquals("forbidden", bob.refused(SET, ALICE, QUERY));
        assertEquals("bad-request", alice.refused(SET, ALICE, vCard(PHOTO.replace("YWJj", "?"))));

        String properties = "<FN>A &amp; B</FN><EMAIL><WORK/><USERID>a@example.org</USERID></EMAIL><MAILER>m</MAILER>";
        alice.set(vCard(properties + PHOTO.replace("YWJj", "YW\n Jj")));
        assertEquals(vCard(properties + PHOTO), bob.get(ALICE, QUERY));
        assertContains(
                "<fn><text>A &amp; B</text></fn><email><parameters><type><text>work</text></type></parameters><text>a@example.org</text>",
                bob.get(ALICE, itemsOf(PubSubNamespaces.VCARD4)));
        assertContains(
                "<info id='" + HASH + "' bytes='3' type='image/png'/>",
                bob.get(ALICE, itemsOf(PubSubNamespaces.AVATAR_METADATA)));
        assertEquals(List.of(HASH), bob.ids(ALICE, PubSubNamespaces.AVATAR_DATA));

        alice.set(vCard(properties));
        assertEquals(vCard(properties), bob.get(ALICE, QUERY));
        assertEquals(List.of(), bob.ids(ALICE, PubSubNamespaces.AVATAR_DATA));
    }

    @Test
    void derivesTheVCardFromPepNodesWithTheirAccessRules() throws Exception {
        alice.set(vCard("<FN>Old</FN>"));
        alice.set(
                publication(
                        PubSubNamespaces.VCARD4,
                        "current",
                        "<vcard xmlns='urn:ietf:params:xml:ns:vcard-4.0'><fn><text>New</text></fn><gender><sex>F</sex></gender></vcard>"));
        alice.set(publication(PubSubNamespaces.AVATAR_DATA, HASH, "<data xmlns='urn:xmpp:avatar:data'>YWJj</data>"));
        alice.set(publication(
                PubSubNamespaces.AVATAR_METADATA,
                HASH,
                "<metadata xmlns='urn:xmpp:avatar:metadata'><info id='" + HASH
                        + "' bytes='3' type='image/png'/></metadata>"));
        assertEquals(vCard("<FN>New</FN>"), bob.get(ALICE, QUERY));
        bob.subscribeTo(alice);
        assertEquals(vCard("<FN>New</FN>" + PHOTO), bob.get(ALICE, QUERY));

        alice.set(vCard("<FN>New</FN>"));
        assertContains("<gender>", alice.get(ALICE, "<vcard xmlns='urn:ietf:params:xml:ns:vcard-4.0'/>"));
    }

    @Test
    void presenceFollowsTheAvatarUnlessTheClientHidesIt() throws Exception {
        alice.peer.send(Presence.of(Presence.Type.AVAILABLE, null, null));
        assertNull(photo(alice.presenceFrom(alice.jid)));
        PubSubClient phone = client(1, "alice", "phone");
        phone.set(vCard(PHOTO));
        assertEquals(HASH, photo(alice.presenceFrom(alice.jid)));

        phone.peer.send(Presence.of(
                Presence.Type.AVAILABLE, null, bob.jid, Element.parse("<x xmlns='vcard-temp:x:update'><photo/></x>")));
        assertEquals("", photo(bob.presenceFrom(phone.jid)));
        phone.set(vCard(""));
        assertNull(photo(alice.presenceFrom(alice.jid)));
    }

    @Test
    void occupantsReadEachOthersVCardsAndOpenNodesWithoutLearningTheJid() throws Exception {
        Jid first = Jid.of("room@conference.trestle.test/first");
        Jid second = Jid.of("room@conference.trestle.test/second");
        alice.set(vCard("<NICKNAME>A</NICKNAME>" + PHOTO));
        alice.set(publication("open", "1", VALUE, "access_model", "open", "itemreply", "publisher"));
        alice.set(publication("contacts", "1", VALUE));
        bob.subscribeTo(alice);
        Element join = Element.parse("<x xmlns='http://jabber.org/protocol/muc'/>");
        alice.peer.send(Presence.of(Presence.Type.AVAILABLE, null, first, join));
        alice.presenceFrom(first);
        alice.set(
                first.bare(),
                "<query xmlns='http://jabber.org/protocol/muc#owner'><x xmlns='jabber:x:data' type='submit'/></query>");
        bob.peer.send(Presence.of(Presence.Type.AVAILABLE, null, second, join));
        assertEquals(HASH, photo(bob.presenceFrom(first)));

        Iq response = bob.request(GET, first, QUERY);
        assertEquals(first, response.from());
        assertEquals(vCard("<NICKNAME>A</NICKNAME>" + PHOTO), PubSubClient.content(response));
        assertEquals(pubsub(published("open", "1")), bob.get(first, itemsOf("open")));
        assertEquals(
                "not-authorized", bob.refused(GET, first, itemsOf("contacts")).split(" ", -1)[0]);
        assertEquals(second, alice.request(GET, second, QUERY).from());
    }

    @Test
    void importsAndExportsWithoutASession() throws Exception {
        AccountPepDataAccess content =
                new AccountPepDataAccess(cluster.node(1), cluster.node(1).store, cluster.timers, cluster.loop());
        await(content.setVCard(ALICE, Element.parse(vCard("<FN>Old</FN><URL>u</URL>" + PHOTO))));
        await(content.mergeVCard(ALICE, Element.parse(vCard("<FN>New</FN>"))));
        await(content.putPrivateXml(ALICE, Element.parse("<s xmlns='urn:test'>1</s>")));
        Element payload = Element.parse("<v xmlns='urn:test'>" + "x".repeat(4000) + "</v>");
        List<PublishedItem> items = IntStream.range(0, 300)
                .mapToObj(i -> new PublishedItem("i" + i, ALICE, 0, payload))
                .toList();
        DataForm config = DataForm.read(Element.parse(form("access_model", "whitelist", "unknown", "1")));
        await(content.putNode(ALICE, "n", config, Map.of(BOB, PubSubAffiliation.MEMBER), Set.of(BOB), items));

        assertEquals(
                vCard("<FN>New</FN><URL>u</URL>" + PHOTO),
                PubSubClient.text(await(content.vCard(ALICE)).orElseThrow()));
        assertEquals(List.of(Element.parse("<s xmlns='urn:test'>1</s>")), await(content.privateXml(ALICE)));
        AccountPepDataAccess.NodeContent exported = await(content.nodes(ALICE)).get(0);
        assertEquals(Set.of(BOB), exported.node().subscriptions());
        assertEquals(
                items.stream().map(PublishedItem::id).toList(),
                exported.items().stream().map(PublishedItem::id).toList());
        assertContains("<item id='i0'>", bob.get(ALICE, pubsub("<items node='n'><item id='i0'/></items>")));
    }
}
