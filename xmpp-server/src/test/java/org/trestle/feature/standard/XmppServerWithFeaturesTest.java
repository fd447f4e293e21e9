package org.trestle.feature.standard;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.server.RealServers;
import org.trestle.server.Wire;

/** The cases of {@code XmppServerTest} that need features. */
@Tag("slow")
final class XmppServerWithFeaturesTest extends RealServers {
    @Test
    void registrationWorksOnlyWhenEnabled() throws Exception {
        String open = "<stream:stream to='trestle.test' version='1.0' xmlns='jabber:client'"
                + " xmlns:stream='http://etherx.jabber.org/streams'>";
        String register = "<iq type='set' id='r'><query xmlns='jabber:iq:register'><username>Zoe</username>"
                + "<password>pw</password></query></iq>";
        try (Wire off = new Wire(clients(0))) {
            String features = off.send(open)
                    .until("<stream:features>.*</stream:features>")
                    .group();
            assertFalse(features.contains("iq-register"), features);
            off.send(register).until("<iq[^>]* type=.error.[^>]*>.*<service-unavailable");
            off.send("<iq type='get' id='p'><ping xmlns='urn:xmpp:ping'/></iq>").until("<not-authorized");
        }
        cluster.node(1)
                .tables
                .commit(Change.of()
                        .put("settings", "registration", new byte[] {1})
                        .build())
                .toCompletableFuture()
                .get(90, TimeUnit.SECONDS);
        try (Wire on = new Wire(clients(0))) {
            on.send(open).until("<register xmlns=.http://jabber.org/features/iq-register.*</stream:features>");
            on.send("<iq type='get' id='g'><query xmlns='jabber:iq:register'/></iq>")
                    .until("<username/><password/></query></iq>");
            on.send(register).until("<iq[^>]* type=.result.");
            assertTrue(cluster.node(1).accounts.exists("zoe@trestle.test"));
            on.send(register).until("<conflict");
            on.send(register.replace("<password>pw</password>", "")).until("<not-acceptable");
        }
    }

    /** RFC 6120 10.1 requires in-order processing, even if the stanzas arrive in one write. */
    @Test
    void aStanzaAfterABlockRequestIsSubjectToIt() throws Exception {
        try (Wire alice = Wire.client(clients(0), "alice", "a")) {
            for (int i = 0; i < 20; i++) {
                alice.send("<iq type='set' id='b" + i + "'><block xmlns='urn:xmpp:blocking'><item jid='x" + i
                                + "@trestle.test'/></block></iq><message to='x" + i
                                + "@trestle.test' type='chat' id='m" + i + "'><body>hi</body></message>")
                        .until("<iq[^>]* id=.b" + i + ".*<message[^>]* id=.m" + i + ".*<blocked ");
            }
        }
    }

    @Test
    void aClientCanIndicateThatItIsInactive() throws Exception {
        try (Wire offered = Wire.authenticated(clients(1), "carol", "<csi xmlns=.urn:xmpp:csi:0./>");
                Wire bob = Wire.client(clients(1), "bob", "b");
                Wire alice = Wire.client(clients(0), "alice", "a")) {
            bob.send("<inactive xmlns='urn:xmpp:csi:0'/><iq type='get' id='p'><ping xmlns='urn:xmpp:ping'/></iq>")
                    .until("<iq[^>]* id=.p.");
            alice.send("<presence to='bob@trestle.test/b'><status>1</status></presence>"
                    + "<presence to='bob@trestle.test/b'><status>2</status></presence>"
                    + "<message to='bob@trestle.test/b' type='chat'><body>hi</body></message>");
            assertFalse(bob.until("<presence.*<body>hi").group().contains("<status>1"));
            bob.send("<active xmlns='urn:xmpp:csi:0'/><sleepy xmlns='urn:xmpp:csi:0'/>")
                    .until("unsupported-stanza-type");
        }
    }
}
