package org.trestle.feature.upload.links;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.trestle.feature.upload.links.UnlinkedFileDeleter.GRACE_PERIOD;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.store.postgres.PostgresAdministration;
import org.trestle.store.postgres.PostgresArchiveStorage;
import org.trestle.store.postgres.PostgresLocation;
import org.trestle.store.postgres.PostgresSettings;
import org.trestle.store.replica.StoreCluster;
import org.trestle.testing.PostgresServer;

/** Messages that only PostgreSQL has keep their files like any other. */
@Tag("system")
final class PostgresLinksTest extends LinkTrackerFixture {
    @Test
    void evictedMessagesKeepAndEndTheirFiles() throws Exception {
        String link = upload(ALICE);
        String id = say(ALICE, body(link));
        chat(BOB, "carol@example.com", body(link));
        cluster.advance(Duration.ofDays(8));
        StoreCluster.Member node = cluster.node(0);
        try (PostgresServer server = new PostgresServer();
                PostgresArchiveStorage database =
                        new PostgresArchiveStorage(store, node.cluster, node.clock, node.registry)) {
            server.start();
            PostgresLocation location =
                    PostgresLocation.of(server.newSchema(), PostgresServer.USER, PostgresServer.PASSWORD);
            await(tables.commit(
                    new PostgresAdministration(store, node.cluster).prepare(new PostgresSettings(location, 7), false)));
            cluster.runUntil(() -> await(store.locally(
                            copy -> copy.completeEngine().totals(null).archiveRecords(), 0L))
                    == 0);
            startTracker();
            track();

            retract(id);
            erase(BOB);
            assertKept(link);

            erase("carol@example.com");
            server.stop();
            assertThrows(IOException.class, this::track, "an unknown link is not a missing one");
            server.start();
            cluster.runUntil(() -> database.problem() == null);
            assertDeletedAfter(GRACE_PERIOD, link);
        }
    }
}
