package org.trestle.feature.federation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.TestCluster.awaitCondition;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.feature.federation.FederatedNetwork.Site;
import org.trestle.server.RecipientBacklog;
import org.trestle.server.Wire;
import org.trestle.server.XmppServer;

/** The queue of a link counts as a backlog, also while the link has no connection. */
@Tag("slow")
final class RemoteServerBacklogTest {
    @Test
    void theQueueForAnUnreachableServerIsMeasured() throws Exception {
        try (FederatedNetwork network = new FederatedNetwork()) {
            network.connector = (services, pair, established, failed) -> {};
            Site site = network.site("a.test", 1);
            XmppServer server = site.servers.get(0);
            try (Wire alice = site.client(0, "alice")) {
                alice.send("<message to='bob@b.test'><body>" + "x".repeat(70_000) + "</body></message>");
                awaitCondition(
                        "the queue has aged",
                        () -> server.backlogs().stream()
                                .anyMatch(each -> each.total().hasAge(Duration.ofSeconds(1))));
                RecipientBacklog backlog = server.backlogs().iterator().next();
                assertEquals("the server b.test", backlog.name());
                assertEquals(1, backlog.total().stanzas());
                assertTrue(backlog.isLarge());
            }
        }
    }
}
