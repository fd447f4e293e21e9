package org.trestle.store.replica;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.store.StoreConformance.await;
import static org.trestle.store.StoreConformance.bytes;
import static org.trestle.store.StoreConformance.refusal;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.io.DurableFiles;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.StoreException;
import org.trestle.store.StoreOperation;
import org.trestle.store.StoreWrite;
import org.trestle.store.sqlite.SalvageBaseline;

/** A node that has missed operations answers correctly at once, and ends up with the same content as the others. */
final class StoreCatchUpTest extends StoreFixture {
    private static final List<String> OWNERS = List.of("a@x", "b@x", "c@x");

    @Test
    void aReplayedLogAddsNothingTwice() throws Exception {
        start(1);
        chat("1", "2");
        cluster.node(0).stop();
        cluster.node(0).start();
        chat("3");
        assertEquals(List.of("1", "2", "3"), texts(0, ALICE));
    }

    /** A follower applies entries before it has flushed them, so a power failure can leave this state. */
    @Test
    void aFileThatIsAheadOfTheLogIsKept() throws Exception {
        start(2);
        chat("1");
        chat("2");
        cluster.node(1).stop();
        cluster.node(1).startWithoutLast(1);
        assertEquals(StoreHealth.State.COMPLETE, state(1));

        cluster.node(1).receiveLast(1);
        chat("3");
        cluster.node(0).stop();
        assertEquals(List.of("1", "2", "3"), texts(1, ALICE));
    }

    @Test
    void aWipedNodeForwardsReadsUntilItHasCopiedEverything() throws Exception {
        start(2);
        String large = "x".repeat(200_000);
        chat("1", large, large, large, "2");
        await(store(0).write().put("a@x", "k", bytes("v")).commit());
        cluster.node(1).stop();
        DurableFiles.deleteTree(cluster.node(1).files);
        cluster.node(1).startFromSnapshotOf(cluster.node(0));
        chat("3");

        // Copying pauses after one batch, until the clock advances.
        assertEquals(StoreHealth.State.CATCHING_UP, state(1));
        assertEquals(List.of("2", "3"), newest(1, 2));
        assertEquals(
                1, await(store(1).read(KeyValueQuery.key("a@x", "k"))).records().size());
        assertEquals(
                StoreException.Reason.NOT_FOUND,
                refusal(store(1).query(ArchiveQuery.of(ALICE).afterId("x").build())));

        awaitComplete(1);
        cluster.node(0).stop();
        assertEquals(List.of("2", "3"), newest(1, 2));
        assertEquals(6, await(store(1).query(ArchiveQuery.of(BOB).build())).total());
    }

    @Test
    void aSupersededFileIsKeptButNotUsedAgain() throws Exception {
        start(2);
        chat("1", "2");
        StoreCluster.Member rejoining = cluster.node(1);
        rejoining.stop();
        rejoining.feed.superseded();
        rejoining.startFromSnapshotOf(cluster.node(0));
        await(rejoining.feed.drained());

        assertEquals(StoreHealth.State.CATCHING_UP, state(1));
        awaitComplete(1);
        assertEquals(List.of("1", "2"), texts(1, ALICE));
        StoreFiles files = new StoreFiles(rejoining.files);
        long history = store(1).head().history();
        Path kept = rejoining.files.resolve(HexFormat.of().toHexDigits(history) + ".superseded");
        files.deleteObsolete(history, Instant.now());
        assertTrue(Files.exists(kept));
        files.deleteObsolete(history, Instant.now().plus(Duration.ofDays(8)));
        assertFalse(Files.exists(kept));
    }

    private List<String> newest(int node, int max) throws Exception {
        return await(store(node)
                        .query(ArchiveQuery.of(ALICE).fromEnd(true).max(max).build()))
                .records()
                .stream()
                .map(record -> new String(record.payload(), UTF_8))
                .toList();
    }

    @Test
    void withoutASourceReadsFailInsteadOfOmittingRecords() throws Exception {
        start(2);
        chat("1");
        cluster.node(1).stop();
        chat("2");
        cluster.node(0).stop();
        cluster.node(1).startFromSnapshotOf(cluster.node(0));
        assertEquals(
                StoreException.Reason.UNAVAILABLE,
                refusal(store(1).query(ArchiveQuery.of(ALICE).build())));
        cluster.runUntil(store(1)::isStalled);

        assertEquals(new SalvageBaseline.Loss(0, 0, 1), acceptLoss(1).loss());
        awaitComplete(1);
        assertEquals(List.of("1"), texts(1, ALICE));
    }

    @Test
    void twoIncompleteNodesCompleteEachOther() throws Exception {
        start(3);
        chat("1");
        for (int node = 1; node <= 2; node++) {
            cluster.node(node).stop();
            chat("missed by " + node);
            cluster.node(node).isolate(true);
            cluster.node(node).startFromSnapshotOf(cluster.node(0));
        }
        cluster.node(0).stop();
        cluster.node(1).isolate(false);
        cluster.node(2).isolate(false);
        awaitComplete(1);
        awaitComplete(2);
        assertEquals(List.of("1", "missed by 1", "missed by 2"), texts(1, ALICE));
    }

    @Test
    void aMissedReplacementReachesARecordThatHasSinceLeftOneArchive() throws Exception {
        start(2);
        chat("retracted");
        String id = await(store(0).query(ArchiveQuery.of(BOB).build()))
                .records()
                .get(0)
                .id();
        cluster.node(1).stop();
        await(store(0).write().replace(BOB, id, bytes("tombstone")).commit());
        cluster.node(1).isolate(true);
        cluster.node(1).startFromSnapshotOf(cluster.node(0));
        await(store(0).write().remove(BOB, id).commit());

        cluster.node(1).isolate(false);
        awaitComplete(1);

        assertEquals(List.of("tombstone"), texts(1, ALICE));
    }

    @Test
    void aNodeThatMissedAForgottenDeletionStartsAgain() throws Exception {
        start(2);
        chat("secret");
        cluster.node(1).stop();
        await(store(0).write()
                .deleteOwner(ALICE.owner())
                .deleteOwner(BOB.owner())
                .commit());
        chat("new");
        cluster.advance(StoreMaintenance.DELETION_RETENTION);
        cluster.runUntil(() ->
                await(store(0).locally(copy -> copy.engine().scan(0, 0, 1).forgottenThrough(), 0L)) > 0);

        cluster.node(1).startFromSnapshotOf(cluster.node(0));
        awaitComplete(1);
        cluster.node(0).stop();
        assertEquals(List.of("new"), texts(1, ALICE));
        cluster.node(1).feed.flush();
        assertFalse(filesContain(1, "secret"));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    @Tag("slow")
    @Tag("selection")
    void randomOperationsAndAbsencesEndInEqualCopies(long seed) throws Exception {
        start(2);
        Random random = new Random(seed);
        for (int round = 0; round < 4; round++) {
            writeRandomly(random);
            cluster.node(1).stop();
            writeRandomly(random);
            // The node applies further operations before it can copy the missed ones.
            cluster.node(1).isolate(true);
            cluster.node(1).startFromSnapshotOf(cluster.node(0));
            writeRandomly(random);
            cluster.node(1).isolate(false);
            if (random.nextBoolean() || round == 3) {
                awaitComplete(1);
                assertEquals(content(0), content(1), "round " + round);
                assertEquals(1, store(1).verify(() -> {}).matching().size(), "round " + round);
            }
        }
        assertTrue(content(0).size() > OWNERS.size());
    }

    private void writeRandomly(Random random) throws Exception {
        for (int i = 0; i < 25; i++) {
            cluster.advance(Duration.ofMillis(random.nextInt(3)));
            int first = random.nextInt(OWNERS.size());
            ArchiveIdentifier archive = ArchiveIdentifier.messagesOf(OWNERS.get(first));
            ArchiveIdentifier other = ArchiveIdentifier.messagesOf(OWNERS.get((first + 1) % OWNERS.size()));
            List<ArchiveRecord> records =
                    await(store(0).query(ArchiveQuery.of(archive).build())).records();
            String id = records.isEmpty()
                    ? "none"
                    : records.get(random.nextInt(records.size())).id();
            long recent = cluster.now().toEpochMilli() - random.nextInt(120);
            byte[] value = bytes("v".repeat(random.nextInt(9)) + random.nextInt(1_000));
            String key = "k" + random.nextInt(2) + random.nextInt(3);
            StoreWrite write = store(0).write();
            int kind = random.nextInt(200);
            switch (kind % 20) {
                case 0 -> write.replace(archive, id, value);
                case 1 -> write.remove(archive, id);
                case 2 -> write.trim(archive, recent - 30);
                case 3 ->
                    write.add(
                            kind < 80
                                    ? new StoreOperation.DeleteOwner(archive.owner())
                                    : new StoreOperation.Expire(recent - 60));
                case 4 -> write.add(kind == 4 ? new StoreOperation.Clear() : new StoreOperation.Notice("topic", value));
                case 5 -> write.delete(archive.owner(), key);
                case 6 -> write.deletePrefix(archive.owner(), key.substring(0, 2));
                case 7, 8, 9, 10 -> write.put(archive.owner(), key, value);
                case 12 -> {
                    String imported = "id" + random.nextInt();
                    write.add(new StoreOperation.Import(
                            List.of(
                                    new StoreOperation.Listing(new ArchiveEntry(archive, other.owner()), imported),
                                    new StoreOperation.Listing(
                                            new ArchiveEntry(other, archive.owner()), imported + "b")),
                            recent,
                            value));
                }
                case 11 -> write.importRecord(new ArchiveEntry(archive, "p@x"), "id" + random.nextInt(), recent, value);
                default ->
                    write.append(
                            List.of(new ArchiveEntry(archive, other.owner()), new ArchiveEntry(other, archive.owner())),
                            value);
            }
            await(write.commit());
        }
    }

    /** Returns everything that a node's own copy shows. */
    private List<String> content(int node) throws Exception {
        List<String> lines = new ArrayList<>();
        for (String owner : OWNERS) {
            await(store(node)
                    .locally(
                            copy -> {
                                lines.add(copy.completeEngine().totals(owner).toString());
                                copy.engine()
                                        .query(ArchiveQuery.of(ArchiveIdentifier.messagesOf(owner))
                                                .max(1_000)
                                                .build())
                                        .records()
                                        .forEach(record -> lines.add(record.id() + " " + record.time() + " "
                                                + new String(record.payload(), UTF_8)));
                                copy.engine()
                                        .read(KeyValueQuery.prefix(owner, ""))
                                        .records()
                                        .forEach(record -> lines.add(record.key() + " " + record.sequence() + " "
                                                + new String(record.value(), UTF_8)));
                                return true;
                            },
                            false));
        }
        return lines;
    }
}
