package org.trestle.store.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.store.StoreConformance.await;
import static org.trestle.store.StoreConformance.refusal;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.StoreException;

/** A copy that cannot be written or is damaged never returns wrong data and loses nothing that another place has. */
@Tag("slow")
final class StoreFailureTest extends StoreFixture {

    /** Puts a file where the node wants to create its directory. */
    private void blockDirectory(int node) throws IOException {
        Files.createFile(cluster.node(node).files);
    }

    @Test
    void anUnwritableStoreKeepsTheLogAndRecovers() throws Exception {
        start(1);
        blockDirectory(0);
        chat("acknowledged");
        assertEquals(StoreHealth.State.FAILED, state(0));
        assertFalse(cluster.node(0).state.allowsSnapshot());
        assertThrows(IOException.class, cluster.node(0).state::beforeSnapshot);
        assertEquals(
                StoreException.Reason.FULL,
                refusal(store(0).write()
                        .append(List.of(new ArchiveEntry(ALICE, "")), new byte[1])
                        .commit()));

        Files.delete(cluster.node(0).files);
        awaitComplete(0);
        assertEquals(List.of("acknowledged"), texts(0, ALICE));
        assertTrue(cluster.node(0).state.allowsSnapshot());
    }

    @Test
    void aCrashAfterASnapshotLeavesAllThatTheCompactedLogHad() throws Exception {
        start(1);
        chat("first", "second");
        StoreCluster.Member member = cluster.node(0);
        member.state.beforeSnapshot();
        byte[] atCrash = Files.readAllBytes(member.file());
        member.stop();
        Files.write(member.file(), atCrash);
        member.startFromSnapshotOf(member);
        assertEquals(List.of("first", "second"), texts(0, ALICE));
    }

    @Test
    void aFailedMinorityNeitherStopsTheLogNorFillsTheHeap() throws Exception {
        start(3);
        blockDirectory(2);
        chat("first");
        assertEquals(StoreHealth.State.FAILED, state(2));
        int large = 2 * StoreWorker.MAX_QUEUED_BYTES / 400_000;
        for (int i = 0; i < large; i++) {
            chat("x".repeat(400_000));
        }
        assertTrue(cluster.node(2).feed.worker.queuedBytes() < StoreWorker.MAX_QUEUED_BYTES + 500_000);
        assertEquals("first", texts(2, ALICE).get(0));

        Files.delete(cluster.node(2).files);
        cluster.runUntil(cluster.node(2).state::allowsSnapshot);
        assertEquals(
                large + 1,
                await(store(2).locally(
                                copy -> copy.completeEngine()
                                        .totals(BOB.owner())
                                        .archiveRecords(),
                                0L)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"second message", "SQLite format 3"})
    void aDamagedFileIsRebuiltFromAnotherNode(String overwritten) throws Exception {
        start(2);
        chat("first message", "second message");
        corrupt(1, overwritten);
        assertEquals(List.of("first message", "second message"), texts(1, ALICE));

        cluster.runUntil(() -> state(1) == StoreHealth.State.COMPLETE && !filesContain(1, "########"));
        cluster.node(0).stop();
        assertEquals(List.of("first message", "second message"), texts(1, ALICE));
    }

    @Test
    void theOnlyCopyIsKeptUntilTheOperatorAcceptsTheLoss() throws Exception {
        start(1);
        chat("first message", "second message", "third message");
        corrupt(0, "second message");
        assertEquals(
                StoreException.Reason.UNAVAILABLE,
                refusal(store(0).query(ArchiveQuery.of(ALICE).build())));
        cluster.runUntil(store(0)::isStalled);
        assertEquals(StoreHealth.State.DAMAGED, state(0));
        chat("fourth message");

        acceptLoss(0);
        awaitComplete(0);
        assertEquals(List.of("first message", "third message", "fourth message"), texts(0, ALICE));
    }

    @Test
    void theRecordsAroundAnUnreadablePageAreSalvaged() throws Exception {
        start(1);
        chat(IntStream.range(0, 400)
                .mapToObj(i -> "message " + i + ".".repeat(300))
                .toArray(String[]::new));
        StoreCluster.Member node = cluster.node(0);
        node.stop();
        int page = Files.readString(node.file(), StandardCharsets.ISO_8859_1).indexOf("message 200.") / 4_096;
        try (RandomAccessFile file = new RandomAccessFile(node.file().toFile(), "rw")) {
            file.seek(page * 4_096L);
            file.write(new byte[4_096]);
        }
        node.startFromSnapshotOf(node);
        assertEquals(
                StoreException.Reason.UNAVAILABLE,
                refusal(store(0).query(ArchiveQuery.of(ALICE).max(400).build())));

        acceptLoss(0);
        awaitComplete(0);
        List<String> left = texts(0, ALICE);
        assertTrue(left.size() >= 385 && left.size() < 400, left.size() + " records are left");
        assertTrue(left.get(left.size() - 1).startsWith("message 399."));
    }
}
