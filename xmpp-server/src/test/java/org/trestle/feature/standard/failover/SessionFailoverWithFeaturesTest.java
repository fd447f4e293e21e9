package org.trestle.feature.standard.failover;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.ReplicatedClusterFixture;
import org.trestle.server.TestCluster;

/** The cases of {@code SessionFailoverTest} that need features. */
final class SessionFailoverWithFeaturesTest extends ReplicatedClusterFixture {

    @Test
    void rosterChangesDuringAFailoverArePushed() throws Exception {
        for (String name : List.of("alice", "bob")) {
            cluster.node(1)
                    .accounts
                    .add(name + "@trestle.test", "secret", false)
                    .toCompletableFuture()
                    .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        }
        String id = enabled(alice);
        Element roster = Element.of("query", "jabber:iq:roster").build();
        alice.send(Iq.of(Iq.Type.GET, null, null, "roster", roster));
        alice.expectIq(Iq.Type.RESULT, "roster");
        loseNode(0);
        Peer phone = cluster.node(1).client("alice", "phone");
        phone.send(Iq.of(
                Iq.Type.SET,
                null,
                null,
                "add",
                Element.of("query", "jabber:iq:roster")
                        .child(Element.of("item", "jabber:iq:roster")
                                .attribute("jid", "bob@trestle.test")
                                .build())
                        .build()));
        phone.expectIq(Iq.Type.RESULT, "add");
        Peer again = resumed(alice, 2, id, 1, 1);
        Iq push = assertInstanceOf(Iq.class, again.expect());
        assertTrue(push.content().xml().contains("bob@trestle.test"), push.content()::xml);
    }
}
