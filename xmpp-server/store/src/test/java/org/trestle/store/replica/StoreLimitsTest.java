package org.trestle.store.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.store.StoreConformance.await;
import static org.trestle.store.StoreConformance.bytes;
import static org.trestle.store.StoreConformance.refusal;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.StoreException;
import org.trestle.store.StoreWrite;

/** Retention, quotas, physical deletion, and the conditions under which the store is used at all. */
final class StoreLimitsTest extends StoreFixture {
    private static final long LARGE = 1L << 40;

    private void limit(int days, long archive, long keyed, long total, long reserve) throws Exception {
        await(new StoreLimits(days, archive, keyed, total, reserve).save(cluster.node(0).tables));
    }

    @Test
    void aStoreWithoutRecordsOpensNoFile() throws Exception {
        start(1);
        assertEquals(List.of(), texts(0, ALICE));
        cluster.advance(Duration.ofHours(1));
        cluster.node(0).state.beforeSnapshot();
        assertFalse(Files.exists(cluster.node(0).files));
    }

    @Test
    void theFileKeepsItsReleasedSchemaUntilAnOlderClusterIsUpgraded() throws Exception {
        start(2);
        for (String level : List.of("5", "10")) {
            await(cluster.node(0)
                    .tables
                    .commit(Change.of()
                            .delete("cluster", "reached-level")
                            .put("cluster", "level/" + cluster.node(1).id, bytes(level))
                            .build()));
            chat("hello");
            cluster.node(0).feed.flush();
            assertEquals(level.equals("10"), filesContain(0, "generated_ids"), "level " + level);
        }
    }

    @Test
    void recordsDoNotEnterSnapshots() throws Exception {
        start(1);
        chat("x".repeat(100_000));
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        cluster.node(0).state.snapshot(new DataOutputStream(snapshot));
        assertTrue(snapshot.size() < 1_000, snapshot.size() + " bytes");
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void retentionDeletesOldRecordsOnAllNodes() throws Exception {
        start(2);
        StoreWrite many = store(0).write();
        for (int i = 0; i < 2_500; i++) {
            many.importRecord(
                    new ArchiveEntry(ALICE, ""), "id" + i, cluster.now().toEpochMilli() - i, bytes("expired"));
        }
        await(many.put("a", "k", bytes("keyed records never expire")).commit());
        cluster.advance(Duration.ofDays(6));
        chat("recent");
        limit(7, LARGE, LARGE, 0, 1);
        cluster.advance(Duration.ofDays(2));
        cluster.runUntil(() -> texts(1, ALICE).equals(List.of("recent")));
        cluster.node(1).feed.flush();
        assertFalse(filesContain(1, "expired"));
        assertEquals(
                1, await(store(1).read(KeyValueQuery.key("a", "k"))).records().size());
    }

    private void chatTenDaysApart(int nodes) throws Exception {
        start(nodes);
        chat("expired");
        cluster.advance(Duration.ofDays(10));
        chat("recent");
    }

    @Test
    void anUnconfirmedJumpExpiresNothingEarly() throws Exception {
        chatTenDaysApart(3);
        cluster.node(0).stop();
        cluster.node(0).clock.setOffset(Duration.ofDays(365));
        cluster.node(0).start();
        limit(7, LARGE, LARGE, 0, 1);

        cluster.runUntil(() -> !texts(1, ALICE).contains("expired"));
        assertEquals(List.of("recent"), texts(1, ALICE));
    }

    @Test
    void anArchiveAboveItsQuotaLosesItsOldestRecords() throws Exception {
        start(2);
        String text = "x".repeat(1_000);
        chat("oldest");
        for (int i = 0; i < 10; i++) {
            await(store(0).write()
                    .append(List.of(new ArchiveEntry(ALICE, "")), bytes(i + text))
                    .commit());
        }
        limit(0, 3_500, LARGE, 0, 1);
        cluster.runUntil(() -> texts(1, ALICE).size() < 11);
        assertEquals(List.of(7 + text, 8 + text, 9 + text), texts(1, ALICE));
        assertEquals(List.of("oldest"), texts(1, BOB));
    }

    @Test
    void changedLimitsAreEnforcedByTheNextMaintenanceRun() throws Exception {
        start(1);
        chat("x".repeat(3_000), "y".repeat(3_000));
        assertEquals(StoreHealth.State.COMPLETE, state(0));
        limit(0, 3_500, LARGE, 0, 1);

        cluster.advanceAndAwait(StoreMaintenance.INTERVAL, () -> texts(0, ALICE).size() < 2);

        assertEquals(List.of("y".repeat(3_000)), texts(0, ALICE));
    }

    private CompletionStage<?> put(String key, int bytes) throws Exception {
        return store(0).write()
                .ifUnchanged(await(store(0).read(KeyValueQuery.key("a", key))))
                .put("a", key, new byte[bytes])
                .commit();
    }

    @Test
    void anOwnerAtItsQuotaCanReplaceAndDeleteButNotAdd() throws Exception {
        start(1);
        limit(0, LARGE, 10_000, 0, 1);
        await(put("one", 9_000));
        assertEquals(StoreException.Reason.QUOTA, refusal(put("two", 2_000)));
        await(put("one", 9_500));
        await(store(0).write().delete("a", "one").commit());
        await(put("two", 2_000));
        assertEquals(
                1,
                cluster.node(0)
                        .registry
                        .counter("store.refused", "reason", "quota")
                        .count());
    }

    /** Replaces a record by one under the next key, as the republication of a PEP item does. */
    private CompletionStage<?> republish(String owner, int number) throws Exception {
        return store(0).write()
                .ifUnchanged(await(store(0).read(KeyValueQuery.prefix(owner, ""))))
                .delete(owner, "item" + (number - 1))
                .put(owner, "item" + number, new byte[1])
                .commit();
    }

    @Test
    void anOwnerCanReplaceALimitedNumberOfRecordsPerDay() throws Exception {
        start(1);
        limit(0, LARGE, 500, 0, 1);
        for (int i = 1; i <= 4; i++) {
            await(republish("a", i));
        }
        assertEquals(StoreException.Reason.QUOTA, refusal(republish("a", 5)));
        assertEquals(StoreException.Reason.QUOTA, refusal(put("new", 1)));
        await(put("item4", 0));
        await(store(0).write()
                .ifUnchanged(await(store(0).read(KeyValueQuery.prefix("a", ""))))
                .delete("a", "item4")
                .commit());
        await(republish("b", 1));
        cluster.advance(Duration.ofDays(1));
        await(republish("a", 5));
    }

    @Test
    void aFullStoreRefusesAdditionsAndDeletesNothing() throws Exception {
        start(3);
        chat("kept");
        await(republish("a", 1));
        limit(0, LARGE, LARGE, 0, Long.MAX_VALUE / 2);
        cluster.runUntil(() -> !store(0).admits());
        assertEquals(StoreException.Reason.FULL, refusal(put("key", 1)));
        assertEquals(StoreException.Reason.FULL, refusal(republish("a", 2)));
        assertEquals(
                StoreException.Reason.FULL,
                refusal(store(1).write()
                        .append(List.of(new ArchiveEntry(ALICE, "")), new byte[1])
                        .commit()));
        assertTrue(await(store(0).write().deleteOwner(BOB.owner()).commit()).applied());

        limit(0, LARGE, LARGE, 0, 1);
        cluster.runUntil(store(0)::admits);
        chat("more");
        assertEquals(List.of("kept", "more"), texts(2, ALICE));

        cluster.node(0).feed.flush();
        limit(0, LARGE, LARGE, 1_000, 1);
        cluster.runUntil(() -> !store(0).admits());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void deletedContentLeavesTheFilesAndTheirSpaceIsReturned() throws Exception {
        start(1);
        chat("retracted text");
        String id = await(store(0).query(ArchiveQuery.of(ALICE).build()))
                .records()
                .get(0)
                .id();
        await(store(0).write()
                .put(ALICE.owner(), "vcard", bytes("private profile"))
                .commit());
        for (int i = 0; i < 60; i++) {
            await(store(0).write()
                    .append(List.of(new ArchiveEntry(ALICE, "")), bytes("private note ".repeat(30_000)))
                    .commit());
        }
        cluster.node(0).feed.flush();
        assertTrue(filesContain(0, "retracted text") && filesContain(0, "private profile"));
        long before = Files.size(cluster.node(0).file());

        await(store(0).write()
                .replace(ALICE, id, bytes("-"))
                .deleteOwner(ALICE.owner())
                .commit());
        cluster.runUntil(() -> await(store(0).locally(
                        copy -> {
                            copy.commit();
                            return !copy.hasBackgroundWork() && !copy.engine().hasUncommittedChanges();
                        },
                        false)));
        assertFalse(filesContain(0, "retracted text") || filesContain(0, "private"));
        assertTrue(Files.size(cluster.node(0).file()) < before - (2 << 20));
        assertEquals(List.of("-"), texts(0, BOB));
    }
}
