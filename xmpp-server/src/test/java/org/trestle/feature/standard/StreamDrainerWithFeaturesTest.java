package org.trestle.feature.standard;

import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.server.Peer;
import org.trestle.server.StreamDrainerFixture;
import org.trestle.server.TestCluster;

/** The cases of {@code StreamDrainerTest} that need features. */
@Tag("slow")
@Tag("selection")
final class StreamDrainerWithFeaturesTest extends StreamDrainerFixture {

    @Test
    void unacknowledgedMessagesAreStoredForTheNextSession() throws Exception {
        Peer alice = leaving.client("alice", "phone");
        Peer bob = cluster.node(1).client("bob", "desk");
        assertNotNull(leaving.accounts
                .add("alice@trestle.test", "secret", false)
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS));
        alice.enable(false, 0);
        alice.available(0);
        bob.chat(alice.jid, "one");
        alice.expectMessage("one");
        alice.acknowledge(2); // The client's own presence was the first stanza.
        leave();
        bob.chat(alice.jid, "two");
        pass(Duration.ofSeconds(8));
        assertRedirected(alice);
        Peer again = cluster.node(2).client("alice", "tablet").available(0);
        again.expectMessage("two");
        again.expectNothing();
        bob.expectNothing();
    }
}
