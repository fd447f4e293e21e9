package org.trestle.feature.standard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.protocol.stanza.StanzaError.Condition.ITEM_NOT_FOUND;

import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.RoutingRulesFixture;

/** The cases of {@code RoutingRulesTest} that need features. */
final class RoutingRulesWithFeaturesTest extends RoutingRulesFixture {

    @Test
    void discoveryListsTheServerAndItsComponents() throws Exception {
        cluster.node(1).component("cb2");
        alice.send(Iq.of(Iq.Type.GET, null, Jid.of("trestle.test"), "i", query("info", null)));
        String info = alice.expectIq(Iq.Type.RESULT, "i").content().xml();
        assertEquals(true, info.contains("category='server'") || info.contains("category=\"server\""), info);
        assertEquals(true, info.contains("urn:xmpp:ping") && info.contains("jabber:iq:version"), info);
        alice.send(Iq.of(Iq.Type.GET, null, Jid.of("trestle.test"), "t", query("items", null)));
        String items = alice.expectIq(Iq.Type.RESULT, "t").content().xml();
        assertEquals(true, items.contains("cb2.trestle.test") && !items.contains("cb1"), items);
        alice.send(Iq.of(Iq.Type.GET, null, Jid.of("trestle.test"), "n", query("info", "nowhere")));
        alice.expectError(ITEM_NOT_FOUND, "trestle.test");
        alice.send(Iq.of(Iq.Type.GET, null, Jid.of("alice@trestle.test"), "a", query("info", null)));
        String account = alice.expectIq(Iq.Type.RESULT, "a").content().xml();
        assertEquals(true, account.contains("registered"), account);
        alice.send(Iq.of(
                Iq.Type.GET,
                null,
                Jid.of("trestle.test"),
                "v",
                Element.of("query", "jabber:iq:version").build()));
        assertEquals(
                "<query xmlns='jabber:iq:version'><name>Trestle</name><version>test</version></query>",
                alice.expectIq(Iq.Type.RESULT, "v").content().xml().replace('"', '\''));
    }

    @Test
    void aSubscriptionIsBetweenAccounts() throws Exception {
        Peer bob = cluster.node(1).client("bob", "b").available(0);
        presence(Presence.Type.SUBSCRIBE, BOB + "/elsewhere");
        Presence asked = bob.expectPresence(Presence.Type.SUBSCRIBE, Jid.of("alice@trestle.test"));
        assertEquals(Jid.of(BOB), asked.to());
    }
}
