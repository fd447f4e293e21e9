package org.trestle.feature.pubsub;

import static org.trestle.feature.pubsub.PubSubClient.itemsOf;
import static org.trestle.feature.pubsub.PubSubClient.publication;
import static org.trestle.feature.pubsub.PubSubClient.pubsub;
import static org.trestle.feature.pubsub.PubSubFixture.VALUE;

import java.io.IOException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.trestle.feature.federation.FederatedNetwork;
import org.trestle.feature.federation.FederatedNetwork.Site;
import org.trestle.runtime.pki.TestCa.CertificateSpec;
import org.trestle.server.Wire;

/** Tests PEP, vCards and the publish-subscribe service between two federated clusters. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
@Tag("selection")
final class FederatedPepTest {
    private FederatedNetwork network;
    private Site a;
    private Site b;

    @BeforeAll
    void start() throws Exception {
        network = new FederatedNetwork();
        a = network.site("a.test", 2, new CertificateSpec("CN=a.test", "a.test", "conference.a.test", "pubsub.a.test"));
        b = network.site("b.test", 1);
    }

    @AfterAll
    void stop() throws Exception {
        network.close();
    }

    private static Wire iq(Wire wire, String type, String to, String content) throws IOException {
        return wire.send("<iq type='" + type + "' id='q' to='" + to + "'>" + content + "</iq>");
    }

    private static void set(Wire wire, String to, String content) throws IOException {
        iq(wire, "set", to, content).until("id=.q. type=.result");
    }

    @Test
    void aRemoteContactIsNotifiedAccordingToItsCapabilities() throws Exception {
        try (Wire alice = a.available(0, "alice");
                Wire bob = b.available(0, "bob")) {
            set(alice, "alice@a.test", publication("n", "first", VALUE));
            bob.send("<presence to='alice@a.test' type='subscribe'/>");
            alice.until("type=.subscribe['\"]");
            alice.send("<presence to='bob@b.test' type='subscribed'/><presence to='bob@b.test' type='subscribe'/>");
            bob.until("type=.subscribe['\"]");
            bob.send("<presence to='alice@a.test' type='subscribed'/>");
            alice.until("<presence from=.bob@b.test/r.");

            bob.send("<presence><c xmlns='http://jabber.org/protocol/caps' hash='sha-1' node='urn:test' ver='"
                    + PubSubClient.ver("n") + "'/></presence>");
            String query = bob.until("id=['\"](caps-alice[^'\"]*)").group(1);
            bob.send("<iq type='result' to='a.test' id='" + query + "'><query xmlns='" + PubSubClient.INFO
                    + "'><identity category='client' type='pc'/><feature var='n+notify'/></query></iq>");
            bob.until("<event.*<item id=.first.");
            try (Wire otherNode = a.client(1, "alice")) {
                set(otherNode, "alice@a.test", publication("n", "second", VALUE));
                bob.until("<event.*<item id=.second.");
            }
        }
    }

    @Test
    void remoteStrangersReadOpenNodesAndSubscribeAtTheService() throws Exception {
        try (Wire carol = a.client(1, "carol");
                Wire dave = b.client(0, "dave")) {
            set(carol, "carol@a.test", publication("urn:xmpp:omemo:2:devices", "current", VALUE));
            iq(dave, "get", "carol@a.test", itemsOf("urn:xmpp:omemo:2:devices")).until("<item id=.current.");

            set(carol, "pubsub.a.test", pubsub("<create node='news'/>"));
            set(dave, "pubsub.a.test", pubsub("<subscribe node='news' jid='dave@b.test/r'/>"));
            set(carol, "pubsub.a.test", publication("news", "today", VALUE));
            dave.until("<event.*<item id=.today.");
        }
    }

    @Test
    void localAndRemoteOccupantsReadEachOthersVCards() throws Exception {
        String room = "team@conference.a.test";
        try (Wire erin = a.client(1, "erin");
                Wire frank = b.client(0, "frank")) {
            set(erin, "erin@a.test", "<vCard xmlns='vcard-temp'><FN>Erin</FN></vCard>");
            set(frank, "frank@b.test", "<vCard xmlns='vcard-temp'><FN>Frank</FN></vCard>");
            erin.send("<presence to='" + room + "/e'/>").until("<subject");
            frank.send("<presence to='" + room + "/f'><x xmlns='http://jabber.org/protocol/muc'/></presence>")
                    .until("<subject");
            erin.until(room + "/f");
            iq(frank, "get", room + "/e", "<vCard xmlns='vcard-temp'/>").until("<iq from=." + room + "/e.*<FN>Erin<");
            iq(erin, "get", room + "/f", "<vCard xmlns='vcard-temp'/>").until("<iq from=." + room + "/f.*<FN>Frank<");
        }
    }
}
