package org.trestle.store.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.store.StoreConformance.await;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.StoreOperation;

final class FutureDateRepairTest extends StoreFixture {
    private static final Duration YEAR = Duration.ofDays(365);

    private List<ArchiveRecord> records(int node) throws Exception {
        return await(store(node).query(ArchiveQuery.of(ALICE).max(1_000).build()))
                .records();
    }

    private List<String> ids(int node) throws Exception {
        return records(node).stream().map(ArchiveRecord::id).toList();
    }

    /** Node 1 writes with a date in the next year, which the leader's time has never had. */
    private void writeInTheFuture() throws Exception {
        cluster.node(1).clock.setOffset(YEAR);
        await(store(1).write()
                .append(List.of(new ArchiveEntry(ALICE, "")), "future".getBytes(StandardCharsets.UTF_8))
                .commit());
        cluster.node(1).clock.setOffset(Duration.ZERO);
    }

    private void awaitRepair() throws Exception {
        cluster.runUntil(() -> store(0).dateRepair().futureDate() == null
                && !store(0).dateRepair().isRunning());
    }

    @Test
    void theRepairKeepsIdsAndOrderOnAllNodesIncludingOneThatWasDown() throws Exception {
        start(3);
        chat("before");
        long before = records(0).get(0).time();
        writeInTheFuture();
        for (int i = 0; i < 5; i++) {
            chat(i + "x".repeat(30_000));
        }
        List<String> ids = ids(0);
        cluster.node(2).stop();
        cluster.advance(Duration.ofHours(1));
        assertNotNull(store(0).dateRepair().futureDate(), "the repair must wait for the operator");

        await(store(0).dateRepair().start());
        chat("during");
        awaitRepair();
        cluster.node(2).startFromSnapshotOf(cluster.node(0));
        awaitComplete(2);

        for (int node = 0; node < 3; node++) {
            assertEquals(ids, ids(node).subList(0, ids.size()));
            assertEquals(ids.size() + 1, ids(node).size());
            assertEquals(ids.size(), texts(node, BOB).size());
            assertEquals(before, records(node).get(0).time());
            assertTrue(records(node).stream()
                    .allMatch(record -> record.time() <= cluster.now().toEpochMilli()));
        }
    }

    @Test
    void theRepairStartsByItselfWhenTheTimeHasReturnedFromAJump() throws Exception {
        start(1);
        cluster.node(0).clock.setOffset(YEAR);
        chat("future");
        cluster.node(0).clock.setOffset(Duration.ZERO);
        awaitRepair();
        assertTrue(records(0).get(0).time() <= cluster.now().toEpochMilli());
    }

    @Test
    void aDeletionDuringTheRepairStaysInEffect() throws Exception {
        start(2);
        writeInTheFuture();
        chat("retracted", "kept");
        List<String> ids = ids(0);
        await(store(0).dateRepair().start());
        AtomicBoolean raced = new AtomicBoolean();
        cluster.beforeNextEntry(() -> {
            raced.set(true);
            store(1).write()
                    .add(new StoreOperation.Remove(ALICE, ids.get(0)))
                    .replace(ALICE, ids.get(1), "tombstone".getBytes(StandardCharsets.UTF_8))
                    .commit();
        });
        awaitRepair();
        assertTrue(raced.get());
        assertEquals(List.of("tombstone", "kept"), texts(0, ALICE));
        assertNull(store(1).dateRepair().futureDate());
    }
}
