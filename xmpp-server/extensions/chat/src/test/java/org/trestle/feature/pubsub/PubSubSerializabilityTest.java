package org.trestle.feature.pubsub;

import static org.trestle.feature.pubsub.PubSubClient.form;
import static org.trestle.feature.pubsub.PubSubClient.owner;
import static org.trestle.feature.pubsub.PubSubClient.publication;
import static org.trestle.feature.pubsub.PubSubClient.pubsub;
import static org.trestle.feature.pubsub.PubSubFixture.SERVICE;
import static org.trestle.feature.pubsub.PubSubFixture.VALUE;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.feature.support.SerializabilityFixture;
import org.trestle.protocol.stanza.Iq;
import org.trestle.server.TestCluster;

@Tag("slow")
final class PubSubSerializabilityTest extends SerializabilityFixture {
    private static final String CREATE = pubsub("<create node='NODE'/>");

    @Test
    void twoUsersCreateOneNode() throws Exception {
        assertSerializable(
                this::connect,
                this::state,
                set("alice", CREATE),
                set("bob", CREATE),
                set("bob", publication("NODE", "first", VALUE)));
    }

    @Test
    void anOwnerAndAPublisherChangeANode() throws Exception {
        assertSerializable(
                () -> {
                    connect();
                    for (String xml : List.of(CREATE, affiliateBob("publisher"), publication("NODE", "first", VALUE))) {
                        client(0, "alice").set(SERVICE, named(xml));
                    }
                },
                this::state,
                set("bob", publication("NODE", "second", VALUE)),
                set("bob", pubsub("<subscribe node='NODE' jid='BOB'/>")),
                set("alice", pubsub("<retract node='NODE'><item id='first'/></retract>")),
                set("alice", owner("<configure node='NODE'>" + form("max_items", "1") + "</configure>")),
                set("alice", affiliateBob("outcast")),
                set("alice", owner("<purge node='NODE'/>")),
                set("alice", owner("<delete node='NODE'/>")));
    }

    /** Every operation here writes, after it has read on the store's thread. */
    @Override
    public void awaitDecision(int node) throws Exception {
        TestCluster.awaitCondition(
                "the change is submitted", () -> cluster.log().held(cluster.node(node).id) > 0);
    }

    private static String affiliateBob(String affiliation) {
        return owner(
                "<affiliations node='NODE'><affiliation jid='BOB' affiliation='" + affiliation + "'/></affiliations>");
    }

    private String named(String xml) {
        return xml.replace("NODE", "news" + trial).replace("BOB", account("bob").toString());
    }

    private Operation set(String user, String xml) {
        return request(user, () -> SERVICE, () -> named(xml));
    }

    private List<String> state() throws Exception {
        List<String> answers = new ArrayList<>();
        for (String query : List.of(
                PubSubClient.itemsOf("NODE"),
                owner("<affiliations node='NODE'/>"),
                owner("<subscriptions node='NODE'/>"))) {
            answers.add(client(0, "alice")
                    .request(Iq.Type.GET, SERVICE, named(query))
                    .content()
                    .xml());
        }
        return answers;
    }
}
