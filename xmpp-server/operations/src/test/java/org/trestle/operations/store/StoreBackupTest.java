package org.trestle.operations.store;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.store.StoreConformance.await;
import static org.trestle.store.StoreConformance.bytes;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.admin.capability.BackupSection;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.operations.backup.TestBackup;
import org.trestle.runtime.console.DataLoss;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.KeyValueRecord;
import org.trestle.store.StoreWrite;
import org.trestle.store.replica.StoreFixture;
import org.trestle.store.replica.StoreLimits;

/** The space that a restore takes, and what a repeated restore changes. */
final class StoreBackupTest extends StoreFixture {
    private final List<BackupSection.Entry> entries = new ArrayList<>();
    private StoreBackup backup;

    @BeforeEach
    void startNode() throws Exception {
        start(1);
        backup = new StoreBackup(cluster.node(0).cluster, store(0), List.of());
    }

    private Tables tables() {
        return cluster.node(0).cluster.tables();
    }

    private void save() throws Exception {
        backup.save(TestBackup.everything(tables()), entries::add);
    }

    private void restore(List<BackupSection.Entry> some) throws Exception {
        backup.restore(new ArrayDeque<>(some)::poll, owner -> true);
    }

    private long usedBytes() throws Exception {
        return await(store(0).locally(
                        copy -> {
                            copy.commit();
                            return copy.engine().usedBytes();
                        },
                        0L));
    }

    private List<String> records(ArchiveIdentifier archive) throws Exception {
        return await(store(0).query(ArchiveQuery.of(archive).max(1_000).build())).records().stream()
                .map(record -> record.id() + " " + record.time() + " " + record.peer() + " " + record.payload().length)
                .toList();
    }

    @Test
    void aConversationIsRestoredIntoTheSpaceItHad() throws Exception {
        for (int i = 0; i < 300; i++) {
            chat(i + " text".repeat(300));
            if (i % 50 == 0) {
                // These have the same time as their neighbors, so only the order of the writes sorts them.
                await(store(0).write()
                        .append(List.of(new ArchiveEntry(BOB, "far@example.net")), bytes("only"))
                        .commit());
            }
        }
        List<List<String>> saved = List.of(records(ALICE), records(BOB));
        long used = usedBytes();
        save();

        backup.clear();
        restore(entries);

        assertEquals(saved, List.of(records(ALICE), records(BOB)));
        assertTrue(usedBytes() < used * 1.15, "the store grew from " + used + " to " + usedBytes() + " bytes");
    }

    @Test
    void eachProfileIsSavedWholeAndInTheOrderOfItsWrites() throws Exception {
        List<String> owners = new ArrayList<>();
        List<String> keys = new ArrayList<>();
        // The second profile straddles the end of the first page.
        for (String owner : List.of("a@example.org", "b@example.org", "c@example.org")) {
            StoreWrite write = store(0).write();
            for (int key = 700; key > 0; key--) {
                write.put(owner, "key" + key, new byte[1]);
                owners.add(owner);
                keys.add("key" + key);
            }
            await(write.commit());
        }

        save();

        assertEquals(owners, entries.stream().map(BackupSection.Entry::owner).toList());
        backup.clear();
        restore(entries);
        assertEquals(
                keys.subList(0, 700),
                await(store(0).read(KeyValueQuery.prefix("b@example.org", ""))).records().stream()
                        .sorted(Comparator.comparingLong(KeyValueRecord::sequence))
                        .map(KeyValueRecord::key)
                        .toList());
    }

    @Test
    void theTotalLimitStopsNeitherTheRestoreNorTheNextMessage() throws Exception {
        for (int i = 0; i < 40; i++) {
            chat(i + " text".repeat(4_000));
        }
        save();
        backup.clear();
        StoreLimits limits = StoreLimits.DEFAULT;
        await(new StoreLimits(0, limits.archiveBytes(), limits.keyedBytes(), 200_000, limits.reserveBytes())
                .save(tables()));

        restore(entries.subList(0, 40));
        assertFalse(store(0).admits());
        restore(entries);

        assertEquals("80 archived messages", backup.dataOf(null).describe());
        assertTrue(backup.finishRestore().get(0).contains("its total limit was raised from 195.3 KiB to "));
        chat("accepted");
        assertEquals(List.of(), backup.finishRestore());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aRepeatedRestoreAddsOnlyWhatIsMissing() throws Exception {
        chat("1", "2", "3");
        await(store(0).write().put(ALICE.owner(), "name", bytes("old")).commit());
        save();
        backup.clear();
        restore(entries.subList(0, 4));
        await(store(0).write().put(ALICE.owner(), "name", bytes("new")).commit());

        restore(entries);

        assertEquals(List.of("1", "2", "3"), texts(0, ALICE));
        assertEquals(List.of("1", "2", "3"), texts(0, BOB));
        assertArrayEquals(
                bytes("new"),
                await(store(0).read(KeyValueQuery.key(ALICE.owner(), "name")))
                        .records()
                        .get(0)
                        .value());
    }

    @Test
    void theDeletionOfAnOwnerIsRememberedAndItsMessagesAreNotSaved() throws Exception {
        chat("1");
        Instant before = cluster.now();
        await(store(0).write().deleteOwner(ALICE.owner()).commit());
        save();

        assertEquals(
                List.of(BOB.owner()),
                entries.stream().map(BackupSection.Entry::owner).toList());
        Set<String> both = Set.of(ALICE.owner(), BOB.owner());
        assertEquals(Set.of(ALICE.owner()), backup.deletedSince(before, both));
        assertEquals(Set.of(), backup.deletedSince(cluster.now().plusSeconds(1), both));
    }

    @Test
    void aShorterRetentionInTheBackupIsALoss() throws Exception {
        chat("1");
        StoreLimits limits = StoreLimits.DEFAULT;
        await(new StoreLimits(30, limits.archiveBytes(), limits.keyedBytes(), 0, limits.reserveBytes()).save(tables()));
        Row row = tables().rows("store-limits").get(0);
        Change.Op rollback = new Change.Op(row.table(), row.key(), row.value(), false, Change.ANY);
        assertEquals(DataLoss.NONE, backup.lossFromSetting(rollback));

        await(limits.save(tables()));
        cluster.advance(Duration.ofDays(31));
        assertEquals(
                "2 archived messages (\"xmpp store limits\")",
                backup.lossFromSetting(rollback).describe());
    }
}
