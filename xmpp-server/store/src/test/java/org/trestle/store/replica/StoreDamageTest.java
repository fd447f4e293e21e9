package org.trestle.store.replica;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.store.StoreConformance.await;
import static org.trestle.store.StoreConformance.bytes;
import static org.trestle.store.StoreConformance.refusal;

import io.micrometer.core.instrument.Counter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.io.DurableFiles;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.StoreException;
import org.trestle.store.StoreWrite;
import org.trestle.store.sqlite.SalvageBaseline;

/** Damage that no checksum covers is found, is repaired from another node, and reaches no other node. */
@Tag("slow")
final class StoreDamageTest extends StoreFixture {

    private static final ArchiveIdentifier ROOM = new ArchiveIdentifier("room@muc.example.org", "room 1");
    private static final int MESSAGES = 120;

    /** Deletes the first message from all tables, as if the node had never applied it. */
    private static final String FORGET_FIRST_MESSAGE = "DELETE FROM records WHERE sequence = 1; "
            + "DELETE FROM entries WHERE sequence = 1; UPDATE archives SET records = records - 1 WHERE name = 'messages'";

    private void fill(int nodes) throws Exception {
        start(nodes);
        StoreWrite write = store(0).write();
        for (int i = 0; i < MESSAGES; i++) {
            write.append(
                    List.of(new ArchiveEntry(ALICE, BOB.owner()), new ArchiveEntry(BOB, ALICE.owner())),
                    bytes(i + ".".repeat(200)));
        }
        for (int i = 0; i < 20; i++) {
            write.importRecord(new ArchiveEntry(BOB, "old@example.org"), "id" + i, i, bytes("imported " + i));
            write.importRecord(new ArchiveEntry(ROOM, ROOM.owner() + "/n"), "id" + i, Long.MAX_VALUE, bytes("live"));
            write.put(i % 2 == 0 ? ALICE.owner() : BOB.owner(), "key" + i, bytes("value " + i));
        }
        await(write.delete(ALICE.owner(), "key0").commit());
    }

    /** Returns the answers of a node's own copy to queries that use each table and index. */
    private List<String> content(int node) throws Exception {
        return await(store(node)
                .locally(
                        copy -> {
                            List<String> lines = new ArrayList<>();
                            for (ArchiveIdentifier archive : List.of(ALICE, BOB)) {
                                for (ArchiveQuery.Builder query : List.of(
                                        ArchiveQuery.of(archive),
                                        ArchiveQuery.of(archive).peer(BOB.owner()))) {
                                    copy.completeEngine()
                                            .query(query.max(1_000).build())
                                            .records()
                                            .forEach(record ->
                                                    lines.add(record.id() + new String(record.payload(), UTF_8)));
                                }
                                copy.completeEngine()
                                        .read(KeyValueQuery.prefix(archive.owner(), ""))
                                        .records()
                                        .forEach(record -> lines.add(record.key() + new String(record.value(), UTF_8)));
                            }
                            for (int i = 0; i < 20; i++) {
                                lines.add("after "
                                        + copy.completeEngine()
                                                .query(ArchiveQuery.of(BOB)
                                                        .afterId("id" + i)
                                                        .max(1)
                                                        .build())
                                                .records()
                                                .get(0)
                                                .id());
                            }
                            return lines;
                        },
                        List.of()));
    }

    private StoreVerification verify(int node) {
        return store(node).verify(() -> {});
    }

    /** Waits until a node's copy has been repaired, and returns whether it had to be. */
    private boolean verifyAndRepair(int node) throws Exception {
        boolean damaged;
        try {
            damaged = verify(node).damage() != null;
        } catch (StoreException alreadyRebuilding) {
            damaged = true;
        }
        awaitComplete(node);
        return damaged;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "records",
                "records_by_time",
                "entries",
                "entries_by_peer",
                "imported_ids",
                "generated_ids",
                "archives",
                "sqlite_autoindex_archives_1",
                "keyed",
                "sqlite_autoindex_keyed_1",
                "owners"
            })
    void aSingleNodeFindsALostRow(String tree) throws Exception {
        fill(1);
        assertNull(verify(0).damage());

        StoreFileEditor.loseRow(cluster.node(0), tree);

        assertNotNull(verify(0).damage());
        assertEquals(StoreHealth.State.DAMAGED, state(0));
    }

    @Test
    void aDamagedOnlyCopyRefusesShortAnswersAndServesTheRest() throws Exception {
        fill(1);
        StoreFileEditor.loseRow(cluster.node(0), "entries");
        assertNotNull(verify(0).damage());

        assertEquals(
                StoreException.Reason.UNAVAILABLE,
                refusal(store(0).query(ArchiveQuery.of(BOB).max(100).build())));
        assertEquals(MESSAGES, texts(0, ALICE).size());

        acceptLoss(0);
        awaitComplete(0);
        assertEquals(MESSAGES + 20, texts(0, BOB).size());
    }

    @Test
    void everyFlippedBitIsRepairedOrHarmless() throws Exception {
        fill(2);
        List<String> expected = content(0);
        Random random = new Random(Long.getLong("trestle.seed", 1));
        int repaired = 0;
        for (int round = 0; round < Integer.getInteger("trestle.rounds", 60); round++) {
            StoreFileEditor.edit(cluster.node(1), file -> {
                byte[] content = Files.readAllBytes(file);
                // The first page holds the file's header and the schema. Damage there makes the store fail at once.
                int page = 1 + random.nextInt(content.length / StoreFileEditor.PAGE_BYTES - 1);
                int offset = random.nextBoolean()
                        ? random.nextInt(16)
                        : StoreFileEditor.PAGE_BYTES - 1 - random.nextInt(random.nextBoolean() ? 100 : 4_000);
                content[page * StoreFileEditor.PAGE_BYTES + offset] ^= (byte) (1 << random.nextInt(8));
                Files.write(file, content);
            });
            repaired += verifyAndRepair(1) ? 1 : 0;
            assertEquals(expected, content(1), "round " + round);
        }
        assertTrue(repaired > 10, repaired + " repairs");
        assertEquals(Set.of(cluster.node(1).id), verify(0).matching());
    }

    @ParameterizedTest
    @ValueSource(strings = {"entries", "entries_by_peer"})
    void aVerificationChecksTheIndexesOfOtherMembers(String index) throws Exception {
        fill(2);
        List<String> expected = content(0);
        StoreFileEditor.loseRow(cluster.node(1), index);

        assertEquals(Set.of(), verify(0).matching());
        awaitComplete(1);
        assertEquals(expected, content(1));
        assertEquals(Set.of(cluster.node(1).id), verify(0).matching());
    }

    @Test
    void theScrubRepairsWhatNobodyReads() throws Exception {
        fill(2);
        List<String> expected = content(0);
        StoreFileEditor.loseRow(cluster.node(1), "records");

        cluster.runUntil(() -> cluster.node(1).registry.counter("store.scrubs").count() > 0);
        awaitComplete(1);

        cluster.node(0).stop();
        assertEquals(expected, content(1));
    }

    @Test
    void aMemberScrubsItsCopySoonWhenAnotherFindsADifference() throws Exception {
        start(2);
        chat("first", "second");
        assertEquals(StoreHealth.State.COMPLETE, state(0));
        assertEquals(StoreHealth.State.COMPLETE, state(1));
        Counter scrubs = cluster.node(1).registry.counter("store.scrubs");
        cluster.advanceAndAwait(Duration.ofMinutes(1), () -> scrubs.count() == 1);
        StoreFileEditor.execute(cluster.node(0), FORGET_FIRST_MESSAGE);

        assertEquals(Set.of(cluster.node(1).id), verify(0).differing());

        cluster.advanceAndAwait(Duration.ofMinutes(1), () -> scrubs.count() > 1);
    }

    private void wipe(int node) throws Exception {
        cluster.node(node).stop();
        DurableFiles.deleteTree(cluster.node(node).files);
    }

    @ParameterizedTest
    @ValueSource(strings = {"records", "keyed"})
    void aCopyOfADamagedStoreNeverCountsAsComplete(String table) throws Exception {
        fill(2);
        wipe(1);
        StoreFileEditor.loseRow(cluster.node(0), table);
        cluster.node(1).startFromSnapshotOf(cluster.node(0));

        cluster.runUntil(() -> {
            assertFalse(state(1) == StoreHealth.State.COMPLETE);
            return store(1).isStalled() && state(0) == StoreHealth.State.DAMAGED;
        });
    }

    @Test
    void aNewMemberGetsEverythingWhileOneSourceIsDamaged() throws Exception {
        fill(3);
        List<String> expected = content(0);
        for (int source = 0; source < 2; source++) {
            wipe(2);
            StoreFileEditor.loseRow(cluster.node(source), "records");
            cluster.node(2).startFromSnapshotOf(cluster.node(0));
            awaitComplete(2);
            assertEquals(expected, content(2));
            verifyAndRepair(source);
        }
    }

    @Test
    void theMajorityRepairsAConsistentCopyThatLacksARecord() throws Exception {
        fill(3);
        StoreFileEditor.execute(cluster.node(1), FORGET_FIRST_MESSAGE);

        assertEquals(Set.of(cluster.node(1).id), verify(0).differing());

        cluster.runUntil(
                () -> state(1) == StoreHealth.State.COMPLETE && texts(1, ALICE).size() == MESSAGES);
        assertNull(store(0).health().problem());
    }

    @Test
    void aMinorityWithMoreRecordsIsKept() throws Exception {
        fill(3);
        StoreFileEditor.execute(cluster.node(1), FORGET_FIRST_MESSAGE);
        StoreFileEditor.execute(cluster.node(2), FORGET_FIRST_MESSAGE);

        assertEquals(2, verify(0).surplus());

        assertEquals(StoreHealth.State.COMPLETE, state(0));
        assertEquals(
                "differs from the copy on node1, node2; has 2 more records",
                store(0).health().problem());
        assertEquals(MESSAGES, texts(0, ALICE).size());
    }

    @Test
    void aDifferenceIsNoLongerReportedOnceTheOtherMemberFindsNone() throws Exception {
        fill(2);
        Counter first = cluster.node(0).registry.counter("store.scrubs");
        Counter second = cluster.node(1).registry.counter("store.scrubs");
        cluster.advanceAndAwait(Duration.ofMinutes(1), () -> first.count() > 0 && second.count() > 0);
        StoreFileEditor.execute(cluster.node(1), FORGET_FIRST_MESSAGE);
        verify(0);
        assertEquals(
                "differs from the copy on node1; has 2 more records",
                store(0).health().problem());

        StoreFileEditor.execute(cluster.node(0), FORGET_FIRST_MESSAGE);
        assertEquals(Set.of(), verify(1).differing());

        cluster.advanceAndAwait(Duration.ofSeconds(10), () -> store(0).health().problem() == null);
    }

    @Test
    void aCatchUpKeepsTheRecordsThatNoOtherMemberHas() throws Exception {
        fill(2);
        StoreFileEditor.execute(cluster.node(0), FORGET_FIRST_MESSAGE);
        cluster.node(1).stop();
        chat("missed");
        cluster.node(1).startFromSnapshotOf(cluster.node(0));

        awaitComplete(1);

        assertEquals(MESSAGES + 1, texts(1, ALICE).size());
        cluster.runUntil(() -> store(1).health().problem() != null);
        assertEquals(
                "differs from the copy on node0; has 2 more records",
                store(1).health().problem());
    }

    @Test
    void copiesAreComparedAtOneLogPositionWhileTheyChange() throws Exception {
        fill(3);
        AtomicBoolean writing = new AtomicBoolean(true);
        CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> {
            for (int i = 0; writing.get(); i++) {
                StoreWrite write = store(0).write().append(List.of(new ArchiveEntry(ALICE, "")), bytes("more"));
                (i % 50 == 49 ? write.trim(ALICE, Long.MAX_VALUE) : write)
                        .commit()
                        .toCompletableFuture()
                        .join();
                CompletableFuture.allOf(Stream.of(0, 1, 2)
                                .map(node -> cluster.node(node).feed.drained())
                                .toArray(CompletableFuture[]::new))
                        .join();
            }
        });
        try {
            for (int round = 0; round < 15; round++) {
                StoreVerification result = verify(round % 3);
                assertNull(result.damage());
                assertEquals(2, result.matching().size());
            }
        } finally {
            writing.set(false);
            await(writer);
        }
    }

    @Test
    void aDamagedCounterOnTheLeaderTrimsNoArchive() throws Exception {
        fill(2);
        StoreFileEditor.execute(cluster.node(0), "UPDATE archives SET bytes = bytes + (1 << 40)");

        cluster.runUntil(() -> await(store(0).totals(null)
                .handle((totals, rebuilding) -> totals != null && totals.archiveBytes() < 1 << 20)));

        assertEquals(MESSAGES, texts(1, ALICE).size());
    }

    private List<String> fileSuffixes(int node) throws Exception {
        try (Stream<Path> files = Files.list(cluster.node(node).files)) {
            return files.map(file -> file.getFileName().toString().substring(16))
                    .filter(suffix -> !suffix.endsWith("-journal"))
                    .sorted()
                    .toList();
        }
    }

    /** Begins a rebuild of node 1 that needs several batches, and stops its only source after the first. */
    private void loseSourceDuringRebuild() throws Exception {
        await(store(1).rebuild());
        assertEquals(StoreHealth.State.CATCHING_UP, state(1));
        chat("during the rebuild");
        cluster.node(0).stop();
    }

    @Test
    void aRebuildThatLosesItsSourceReturnsToTheOldCopy() throws Exception {
        start(2);
        chat("1", "x".repeat(300_000), "x".repeat(300_000), "4");
        loseSourceDuringRebuild();
        assertEquals(List.of(".db", ".previous"), fileSuffixes(1));

        awaitComplete(1);

        assertEquals(List.of(".db"), fileSuffixes(1));
        assertEquals(10, verify(1).records());
    }

    @Test
    void aSalvageFailsIfAMemberDoesNotSupplyItsRows() throws Exception {
        List<String> expected = damageBothCopies();
        // The member still answers requests, but its store's thread runs no task.
        cluster.node(1).feed.close();

        assertEquals(StoreException.Reason.UNAVAILABLE, refusal(store(0).salvage()));
        assertEquals(StoreHealth.State.CATCHING_UP, state(0));

        cluster.node(1).isolate(true);
        cluster.node(1).stop();
        cluster.node(1).startFromSnapshotOf(cluster.node(0));
        assertEquals(new SalvageBaseline.Loss(0, 0, 0), acceptLoss(0).loss());
        awaitComplete(0);
        assertEquals(expected, content(0));
    }

    @Test
    void aSalvageCollectsTheFilesThatAMemberHasSetAside() throws Exception {
        List<String> expected = damageBothCopies();
        await(store(1).locally(
                        copy -> {
                            copy.restartEmpty(true);
                            return true;
                        },
                        false));

        acceptLoss(0);

        awaitComplete(0);
        assertEquals(expected, content(0));
    }

    /** Damages the copies of two nodes in different places, and returns their content before. */
    private List<String> damageBothCopies() throws Exception {
        fill(2);
        List<String> expected = content(0);
        cluster.node(0).isolate(true);
        cluster.node(1).isolate(true);
        StoreFileEditor.loseRow(cluster.node(0), "records");
        corrupt(1, "imported 7");
        assertNotNull(verify(0).damage());
        assertNotNull(verify(1).damage());
        cluster.node(0).isolate(false);
        cluster.node(1).isolate(false);
        return expected;
    }

    @Test
    void copiesThatAreDamagedInDifferentPlacesCompleteEachOther() throws Exception {
        List<String> expected = damageBothCopies();

        acceptLoss(0);

        for (int node = 0; node < 2; node++) {
            awaitComplete(node);
            assertEquals(expected, content(node));
        }
    }

    @Test
    void acceptingTheLossDuringARebuildUsesTheDamagedCopy() throws Exception {
        start(2);
        chat("1", "x".repeat(300_000), "x".repeat(300_000), "lost message", "5");
        cluster.node(1).isolate(true);
        corrupt(1, "lost message");
        assertNotNull(verify(1).damage());
        cluster.runUntil(store(1)::isStalled);
        cluster.node(1).isolate(false);
        loseSourceDuringRebuild();

        acceptLoss(1);
        awaitComplete(1);

        assertEquals(10, verify(1).records());
    }
}
