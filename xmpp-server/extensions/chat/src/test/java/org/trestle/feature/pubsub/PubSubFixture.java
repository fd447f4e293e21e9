package org.trestle.feature.pubsub;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.protocol.jid.BareJid;
import org.trestle.server.TestCluster;

/** Two nodes with a store, and Alice and Bob on different nodes. */
public abstract class PubSubFixture {
    static final BareJid ALICE = BareJid.of("alice@trestle.test");
    static final BareJid BOB = BareJid.of("bob@trestle.test");
    static final String SERVICE = "pubsub.trestle.test";
    public static final String VALUE = "<v xmlns='urn:test'/>";

    TestCluster cluster;
    PubSubClient alice;
    PubSubClient bob;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(2).withReplication();
        alice = client(0, "alice", "desk");
        bob = client(1, "bob", "desk");
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    PubSubClient client(int node, String account, String resource) throws Exception {
        return new PubSubClient(cluster.node(node).client(account, resource));
    }

    static String published(String node, String id) {
        return "<items node='" + node + "'><item id='" + id + "'>" + VALUE + "</item></items>";
    }

    static <T> T await(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    static void assertContains(String expected, String actual) {
        assertTrue(actual.contains(expected), () -> "expected " + expected + " in " + actual);
    }
}
