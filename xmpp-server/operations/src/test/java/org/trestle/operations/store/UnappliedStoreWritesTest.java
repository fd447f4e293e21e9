package org.trestle.operations.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.StateOnDisk;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.OperationCodec;
import org.trestle.store.codec.RecordIds;
import org.trestle.store.codec.RecordPosition;

final class UnappliedStoreWritesTest {
    private static final byte[] SEED = new byte[LatestStoreWritePosition.SEED_BYTES];
    private static final long TIME = 1000;
    private static final ArchiveEntry ALICE = new ArchiveEntry(ArchiveIdentifier.messagesOf("alice"), "bob");
    private static final ArchiveEntry BOB = new ArchiveEntry(ArchiveIdentifier.messagesOf("bob"), "alice");

    /** Numbers the operations from 1. */
    private static UnappliedStoreWrites writes(long storedThrough, StoreOperation... operations) {
        List<StateOnDisk.StoreWrite> writes = new ArrayList<>();
        for (StoreOperation operation : operations) {
            writes.add(new StateOnDisk.StoreWrite(
                    new LatestStoreWritePosition(SEED, writes.size() + 1, TIME), OperationCodec.encode(operation)));
        }
        return new UnappliedStoreWrites(writes, storedThrough);
    }

    private static StoreOperation message(String text) {
        return new StoreOperation.Append(List.of(ALICE, BOB), text.getBytes(UTF_8));
    }

    private static StoreOperation put(String key, String value) {
        return new StoreOperation.Put("alice", key, value.getBytes(UTF_8));
    }

    private static String id(ArchiveEntry entry, long sequence) {
        return new RecordIds(SEED).id(entry.archive(), new RecordPosition(TIME, sequence));
    }

    private static String describe(@Nullable StoreOperation operation) {
        return operation instanceof StoreOperation.Import record
                ? new String(record.payload(), UTF_8) + " for "
                        + record.listings().stream()
                                .map(listing -> listing.entry().archive().owner())
                                .toList()
                : operation instanceof StoreOperation.Put put ? new String(put.value(), UTF_8) : "nothing";
    }

    private static List<String> additions(UnappliedStoreWrites writes) {
        return writes.additions().stream()
                .map(UnappliedStoreWritesTest::describe)
                .toList();
    }

    @Test
    void addsOnlyWhatTheStoreLacksAndKeepsTheIds() {
        UnappliedStoreWrites writes = writes(1, message("stored"), message("new"));
        assertEquals(List.of("new for [alice, bob]"), additions(writes));
        assertEquals(id(ALICE, 2), ((StoreOperation.Import) writes.additions().get(0)).id());
    }

    @Test
    void aLaterWriteChangesAnEarlierOne() {
        assertEquals(
                List.of("retracted for [alice, bob]", "kept by one for [alice]", "second"),
                additions(writes(
                        0,
                        message("secret"),
                        message("kept by one"),
                        put("vcard", "first"),
                        put("vcard", "second"),
                        new StoreOperation.Replace(ALICE.archive(), id(ALICE, 1), "retracted".getBytes(UTF_8)),
                        new StoreOperation.Remove(BOB.archive(), id(BOB, 2)))));
        assertEquals(
                List.of("after"), additions(writes(0, message("x"), new StoreOperation.Clear(), put("k", "after"))));
    }

    @Test
    void aDeletionRemovesWhatTheStoreStillHas() {
        StoreOperation stored = new StoreOperation.Import(ALICE, "old", TIME - 1, new byte[0]);
        UnappliedStoreWrites recreated = writes(0, new StoreOperation.DeleteOwner("alice"), put("vcard", "new"));
        assertNull(recreated.applyTo(stored));
        assertNull(recreated.applyTo(put("avatar", "old")));
        assertEquals(List.of("new"), additions(recreated));

        UnappliedStoreWrites deleted = writes(0, new StoreOperation.Delete("alice", "pep/", true));
        assertNull(deleted.applyTo(put("pep/1", "old")));
        assertNotNull(deleted.applyTo(put("vcard", "old")));
        assertNotNull(deleted.applyTo(stored));
        assertNull(writes(0, new StoreOperation.Trim(ALICE.archive(), TIME, 0)).applyTo(stored));
    }
}
