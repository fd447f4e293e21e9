package org.trestle.server;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;

/** The cluster and the helpers of {@code RoutingRulesTest}, and of its counterpart with features. */
public abstract class RoutingRulesFixture {
    public static final String BOB = "bob@trestle.test";
    public static final Element PING = Element.of("ping", "urn:xmpp:ping").build();
    public static final Element UNKNOWN =
            Element.of("query", "urn:example:unknown").build();

    public TestCluster cluster;
    public Peer alice;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(2);
        alice = cluster.node(0).client("alice", "a");
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    public Peer get(String to) {
        return alice.send(Iq.of(Iq.Type.GET, null, Jid.of(to), "q", PING));
    }

    public Peer presence(Presence.Type type, String to) {
        return alice.send(Presence.of(type, null, Jid.of(to)));
    }

    public static Element query(String what, String node) {
        return Element.of("query", "http://jabber.org/protocol/disco#" + what)
                .attribute("node", node)
                .build();
    }
}
