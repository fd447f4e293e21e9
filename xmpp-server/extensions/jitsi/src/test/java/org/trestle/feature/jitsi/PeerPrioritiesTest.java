package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.jid.Jid;
import org.trestle.server.TestCluster;

final class PeerPrioritiesTest {
    @Test
    void eachKindOfPeerHasItsPriority() throws Exception {
        try (Conference conference = new Conference(1)) {
            TestCluster.Node node = conference.cluster.node(0);
            node.accounts
                    .addGuest("visitor@" + TestCluster.DOMAIN, "a-long-password", Instant.EPOCH.plusSeconds(3600))
                    .toCompletableFuture()
                    .get();

            assertEquals(
                    Priority.ANONYMOUS,
                    conference.participant(0, "call").endpoint().priority());
            assertEquals(
                    Priority.ANONYMOUS, node.client("visitor", "v").endpoint().priority());
            assertEquals(Priority.ACCOUNT, node.client("alice", "a").endpoint().priority());
            assertEquals(Priority.RESERVED, conference.focus.endpoint().priority());
            assertEquals(Priority.RESERVED, node.component("cb1").endpoint().priority());
            assertEquals(Priority.RESERVED, node.priorityOf(Jid.of("call@cb1." + TestCluster.DOMAIN)));
            assertEquals(
                    Priority.ANONYMOUS, node.priorityOf(Conference.room("call").withResource("nick")));
        }
    }
}
