package org.trestle.feature.roster;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.feature.pubsub.PubSubClient;
import org.trestle.feature.support.SerializabilityFixture;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.TestCluster;

@Tag("slow")
final class RosterSerializabilityTest extends SerializabilityFixture {
    private static final String ROSTER = "<query xmlns='jabber:iq:roster'>%s</query>";

    @ParameterizedTest(name = "approved: {0}")
    @ValueSource(booleans = {false, true})
    void twoAccountsThatHaveAskedEachOther(boolean isApproved) throws Exception {
        assertSerializable(
                () -> {
                    connect();
                    for (Presence.Type type : isApproved
                            ? List.of(Presence.Type.SUBSCRIBE, Presence.Type.SUBSCRIBED)
                            : List.of(Presence.Type.SUBSCRIBE)) {
                        presence("alice", type, "bob").action().start(0).call();
                        presence("bob", type, "alice").action().start(0).call();
                    }
                },
                () -> rosterOf("alice") + rosterOf("bob"),
                presence("alice", Presence.Type.SUBSCRIBED, "bob"),
                presence("alice", Presence.Type.UNSUBSCRIBE, "bob"),
                presence("bob", Presence.Type.SUBSCRIBED, "alice"),
                presence("bob", Presence.Type.UNSUBSCRIBED, "alice"),
                item("alice", "bob", "name='Bob'"),
                item("alice", "bob", "subscription='remove'"),
                item("bob", "alice", "subscription='remove'"));
    }

    private Operation presence(String user, Presence.Type type, String contact) {
        return new Operation(user + " sends " + type, node -> {
            PubSubClient client = client(node, user);
            client.peer.send(Presence.of(type, null, account(contact)));
            return () -> client.get(TestCluster.DOMAIN, "<ping xmlns='urn:xmpp:ping'/>");
        });
    }

    private Operation item(String user, String contact, String attribute) {
        return request(
                user,
                () -> account(user),
                () -> ROSTER.formatted("<item jid='" + account(contact) + "' " + attribute + "/>"));
    }

    private String rosterOf(String user) throws Exception {
        return client(0, user).get(account(user), ROSTER.formatted(""));
    }
}
