package org.trestle.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** What every implementation of {@link Store} must do, wherever it keeps the records. */
public abstract class StoreConformance {
    protected static final ArchiveIdentifier ALICE = ArchiveIdentifier.messagesOf("alice@example.org");
    protected static final ArchiveIdentifier BOB = ArchiveIdentifier.messagesOf("bob@example.org");

    /** Returns the store under test, which is empty at the start of each test. */
    protected abstract Store store();

    /** Advances the clock that stamps the writes. */
    protected abstract void advance(Duration by);

    /** Runs after each write, so that an implementation can move the records to where it wants them tested. */
    protected void afterWrite() throws Exception {}

    public static <T> T await(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    public static StoreException.Reason refusal(CompletionStage<?> stage) {
        Throwable cause =
                assertThrows(ExecutionException.class, () -> await(stage)).getCause();
        return assertInstanceOf(StoreException.class, cause).reason();
    }

    public static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    public static List<String> texts(ArchivePage page) {
        return page.records().stream()
                .map(record -> new String(record.payload(), UTF_8))
                .toList();
    }

    private void commit(StoreWrite write) throws Exception {
        assertTrue(await(write.commit()).applied());
        afterWrite();
    }

    private ArchivePage page(ArchiveQuery.Builder query) throws Exception {
        return await(store().query(query.build()));
    }

    private void chat(String text) throws Exception {
        commit(store().write()
                .append(
                        List.of(new ArchiveEntry(ALICE, BOB.owner()), new ArchiveEntry(BOB, ALICE.owner() + "/phone")),
                        bytes(text)));
    }

    /** Adds the records "0" to "9" to Alice's archive, one second apart, and returns them. */
    private List<ArchiveRecord> ten() throws Exception {
        for (int i = 0; i < 10; i++) {
            advance(Duration.ofSeconds(1));
            String peer = i % 2 == 0 ? "even@example.org/" + i % 4 : "odd@example.org";
            commit(store().write().append(List.of(new ArchiveEntry(ALICE, peer)), bytes("" + i)));
        }
        return page(ArchiveQuery.of(ALICE)).records();
    }

    private void assertPage(String expected, boolean complete, ArchiveQuery.Builder query) throws Exception {
        ArchivePage page = page(query);
        assertEquals(expected, String.join("", texts(page)));
        assertEquals(complete, page.complete());
    }

    @Test
    void anImportedRecordCanBeSharedByTwoArchives() throws Exception {
        ArchiveIdentifier one = ArchiveIdentifier.messagesOf("one@shared.test");
        ArchiveIdentifier two = ArchiveIdentifier.messagesOf("two@shared.test");
        List<StoreOperation.Listing> both = List.of(
                new StoreOperation.Listing(new ArchiveEntry(one, two.owner()), "in one"),
                new StoreOperation.Listing(new ArchiveEntry(two, one.owner()), "in two"));
        commit(store().write().add(new StoreOperation.Import(both, 5, bytes("first"))));
        commit(store().write().add(new StoreOperation.Import(both, 5, bytes("second"))));
        commit(store().write().replace(one, "in one", bytes("third")));
        commit(store().write().remove(one, "in one"));

        assertEquals(
                0,
                store().query(ArchiveQuery.of(one).build())
                        .toCompletableFuture()
                        .get()
                        .total());
        ArchivePage page = store().query(
                        ArchiveQuery.of(two).ids(List.of("in two")).build())
                .toCompletableFuture()
                .get();
        assertEquals(
                List.of("in two one@shared.test third"),
                page.records().stream()
                        .map(record -> record.id() + " " + record.peer() + " "
                                + new String(record.payload(), StandardCharsets.UTF_8))
                        .toList());
    }

    @Test
    void anEmptyStoreAnswers() throws Exception {
        assertEquals(new ArchivePage(List.of(), true, 0), page(ArchiveQuery.of(ALICE)));
        assertEquals(
                List.of(),
                await(store().read(KeyValueQuery.prefix("alice", ""))).records());
        assertEquals(
                StoreException.Reason.NOT_FOUND,
                refusal(store().query(ArchiveQuery.of(ALICE).pageAfter("x").build())));
    }

    @Test
    void aFilteredQueryCountsALimitedNumberOfRecords() throws Exception {
        List<ArchiveEntry> entry = List.of(new ArchiveEntry(ALICE, "b"));
        for (int batch = 0; batch < 2; batch++) {
            StoreWrite write = store().write();
            for (int i = 0; i < ArchivePage.MAX_COUNTED_RECORDS / 2; i++) {
                write.append(entry, new byte[1]);
            }
            commit(write);
        }
        ArchiveQuery.Builder byTime = ArchiveQuery.of(ALICE).start(1).max(0).counted(true);
        assertEquals(ArchivePage.MAX_COUNTED_RECORDS, page(byTime).total());
        commit(store().write().append(entry, new byte[1]));
        assertEquals(ArchivePage.NOT_COUNTED, page(byTime).total());
        assertEquals(
                ArchivePage.NOT_COUNTED,
                page(ArchiveQuery.of(ALICE).peer("b").counted(true)).total());
        assertEquals(
                ArchivePage.MAX_COUNTED_RECORDS + 1,
                page(ArchiveQuery.of(ALICE)).total());
    }

    @Test
    void aListenerLearnsTheIdsThatQueriesReturn() throws Exception {
        List<String> ids = new CopyOnWriteArrayList<>();
        store().listen((index, operations) -> {
            ids.add(operations.get(0).id(ALICE));
            ids.add(operations.get(0).id(BOB));
        });
        chat("hello");
        ArchiveRecord sent = page(ArchiveQuery.of(ALICE)).records().get(0);
        ArchiveRecord received = page(ArchiveQuery.of(BOB)).records().get(0);
        assertEquals(ids.subList(0, 2), List.of(sent.id(), received.id()));
        assertNotEquals(sent.id(), received.id());
        assertEquals(List.of("bob@example.org", "alice@example.org/phone"), List.of(sent.peer(), received.peer()));
        assertEquals(
                StoreException.Reason.NOT_FOUND,
                refusal(store().query(
                                ArchiveQuery.of(BOB).ids(List.of(sent.id())).build())));
    }

    @Test
    void pagesInBothDirections() throws Exception {
        List<ArchiveRecord> all = ten();
        assertPage("0123", false, ArchiveQuery.of(ALICE).max(4));
        assertPage(
                "4567",
                false,
                ArchiveQuery.of(ALICE).max(4).pageAfter(all.get(3).id()));
        assertPage(
                "6789", true, ArchiveQuery.of(ALICE).max(4).pageAfter(all.get(5).id()));
        assertPage("", true, ArchiveQuery.of(ALICE).pageAfter(all.get(9).id()));
        assertPage("789", false, ArchiveQuery.of(ALICE).max(3).fromEnd(true));
        assertPage(
                "012",
                true,
                ArchiveQuery.of(ALICE)
                        .max(3)
                        .fromEnd(true)
                        .pageBefore(all.get(3).id()));
        assertPage("", false, ArchiveQuery.of(ALICE).max(0));
        assertEquals(10, page(ArchiveQuery.of(ALICE).max(0).counted(true)).total());
    }

    @Test
    void filtersByPeerTimeAndIds() throws Exception {
        List<ArchiveRecord> all = ten();
        assertPage("02468", true, ArchiveQuery.of(ALICE).peer("even@example.org"));
        assertPage("26", true, ArchiveQuery.of(ALICE).peer("even@example.org/2"));
        assertPage("", true, ArchiveQuery.of(ALICE).peer("odd@example.org/2"));
        assertPage(
                "79",
                false,
                ArchiveQuery.of(ALICE).peer("odd@example.org").fromEnd(true).max(2));
        assertPage(
                "345",
                true,
                ArchiveQuery.of(ALICE).start(all.get(3).time()).end(all.get(5).time()));
        assertPage(
                "456",
                true,
                ArchiveQuery.of(ALICE)
                        .afterId(all.get(3).id())
                        .beforeId(all.get(7).id()));
        assertPage(
                "6",
                true,
                ArchiveQuery.of(ALICE)
                        .afterId(all.get(3).id())
                        .beforeId(all.get(7).id())
                        .pageAfter(all.get(5).id()));
        List<String> ids = List.of(all.get(8).id(), all.get(1).id(), all.get(4).id());
        assertPage("148", true, ArchiveQuery.of(ALICE).ids(ids));
        assertPage(
                "8",
                false,
                ArchiveQuery.of(ALICE)
                        .ids(ids)
                        .peer("even@example.org")
                        .fromEnd(true)
                        .max(1));
        assertEquals(
                5,
                page(ArchiveQuery.of(ALICE)
                                .peer("odd@example.org")
                                .pageAfter(all.get(5).id())
                                .counted(true))
                        .total());
    }

    @Test
    void refusesUnknownIds() throws Exception {
        String id = ten().get(0).id();
        for (String unknown :
                List.of("", "x", id + "A", id.substring(1) + "A", "'; DROP TABLE entries; --", "é".repeat(22))) {
            assertEquals(
                    StoreException.Reason.NOT_FOUND,
                    refusal(store().query(
                                    ArchiveQuery.of(ALICE).beforeId(unknown).build())));
        }
    }

    @Test
    void largeRecordsEndAPageEarly() throws Exception {
        for (int i = 0; i < 4; i++) {
            commit(store().write().append(List.of(new ArchiveEntry(ALICE, "")), new byte[300 << 10]));
        }
        ArchivePage page = page(ArchiveQuery.of(ALICE));
        assertEquals(2, page.records().size());
        assertFalse(page.complete());
        assertEquals(
                StoreException.Reason.QUOTA,
                refusal(store().write()
                        .put("a", "k", new byte[StoreWrite.MAX_BYTES])
                        .commit()));
    }

    @Test
    void importedRecordsKeepTheirIdsAndTimes() throws Exception {
        List<ArchiveRecord> all = ten();
        ArchiveEntry entry = new ArchiveEntry(ALICE, "old@example.org");
        long between = all.get(4).time() + 1;
        commit(store().write()
                .importRecord(entry, "first", between, bytes("x"))
                .importRecord(entry, "second", between, bytes("b"))
                .importRecord(entry, "latest", Long.MAX_VALUE, bytes("z")));
        commit(store().write().importRecord(entry, "first", between - 1_500, bytes("a")));
        chat("!");
        assertPage("012a34b56789z!", true, ArchiveQuery.of(ALICE));
        assertPage(
                "b5", false, ArchiveQuery.of(ALICE).pageAfter(all.get(4).id()).max(2));
        assertPage("!", true, ArchiveQuery.of(ALICE).afterId("latest"));
        ArchiveRecord second =
                page(ArchiveQuery.of(ALICE).ids(List.of("second"))).records().get(0);
        assertEquals(List.of("second", between), List.of(second.id(), second.time()));
    }

    @Test
    void replacesForAllArchivesAndRemovesFromOne() throws Exception {
        chat("a");
        chat("b");
        List<ArchiveRecord> sent = page(ArchiveQuery.of(ALICE)).records();
        commit(store().write()
                .replace(ALICE, sent.get(0).id(), bytes("-"))
                .remove(ALICE, sent.get(1).id())
                .remove(ALICE, "unknown"));
        assertPage("-", true, ArchiveQuery.of(ALICE).ids(List.of(sent.get(0).id())));
        assertPage("-", true, ArchiveQuery.of(ALICE));
        assertPage("-b", true, ArchiveQuery.of(BOB));
    }

    @Test
    void trimsAndExpires() throws Exception {
        chat("c");
        List<ArchiveRecord> all = ten();
        commit(store().write().trim(ALICE, all.get(2).time()));
        assertPage("23456789", true, ArchiveQuery.of(ALICE));
        assertPage("c", true, ArchiveQuery.of(BOB));
        commit(store().write().add(new StoreOperation.Expire(all.get(8).time())));
        assertPage("789", true, ArchiveQuery.of(ALICE));
        assertEquals(3, page(ArchiveQuery.of(ALICE).counted(true)).total());
        assertPage("", true, ArchiveQuery.of(BOB));
    }

    @Test
    void aNewOwnerWithTheSameNameInheritsNothing() throws Exception {
        chat("old");
        commit(store().write().put(ALICE.owner(), "vcard", bytes("Alice")));
        commit(store().write().deleteOwner(ALICE.owner()));
        chat("new");
        assertPage("new", true, ArchiveQuery.of(ALICE));
        assertPage("oldnew", true, ArchiveQuery.of(BOB));
        assertEquals(
                0, await(store().read(KeyValueQuery.prefix(ALICE.owner(), ""))).ownerBytes());
    }

    @Test
    void clearDeletesEverythingAndIdsAreNotReused() throws Exception {
        chat("old");
        String id = page(ArchiveQuery.of(ALICE)).records().get(0).id();
        commit(store().write().put("a", "k", bytes("v")).add(new StoreOperation.Clear()));
        chat("new");
        assertPage("new", true, ArchiveQuery.of(ALICE));
        assertNotEquals(id, page(ArchiveQuery.of(ALICE)).records().get(0).id());
        assertEquals(List.of(), keys(KeyValueQuery.prefix("a", "")));
    }

    private List<String> keys(KeyValueQuery query) throws Exception {
        return await(store().read(query)).records().stream()
                .map(KeyValueRecord::key)
                .toList();
    }

    @Test
    void readsKeysByNameAndByPrefix() throws Exception {
        StoreWrite write = store().write().put("bob", "n/1", bytes("other"));
        List<String> all = List.of("m", "n/%", "n/1", "n/1\0x", "n/😀", "n0");
        all.forEach(key -> write.put("alice", key, bytes(key)));
        commit(write);
        assertEquals(all.subList(1, 5), keys(KeyValueQuery.prefix("alice", "n/")));
        assertEquals(List.of("n0", "m"), keys(KeyValueQuery.keys("alice", List.of("n0", "missing", "m"))));
        List<String> paged = new ArrayList<>();
        for (boolean complete = false; !complete; ) {
            KeyValueQueryResult page = await(store().read(new KeyValueQuery("alice", List.of(), "", "", true, 1)
                    .after(paged.isEmpty() ? "" : paged.get(paged.size() - 1))));
            paged.add(new String(page.records().get(0).value(), UTF_8));
            complete = page.complete();
        }
        assertEquals(all, paged);
        KeyValueRecord bare = await(
                        store().read(KeyValueQuery.key("alice", "n0").withoutValues()))
                .records()
                .get(0);
        assertEquals(List.of(0, 2), List.of(bare.value().length, bare.size()));
        commit(store().write().deletePrefix("alice", "n/").delete("alice", "n").put("alice", "n/2", new byte[0]));
        assertEquals(List.of("m", "n/2", "n0"), keys(KeyValueQuery.prefix("alice", "")));
        assertEquals(List.of("n/1"), keys(KeyValueQuery.prefix("bob", "")));
    }

    @Test
    void aConditionalWriteFailsAsAWholeAfterAnotherWrite() throws Exception {
        KeyValueQueryResult page = await(store().read(KeyValueQuery.key("alice", "k")));
        commit(store().write().ifUnchanged(page).put("alice", "k", bytes("first")));
        StoreWrite stale = store().write()
                .ifUnchanged(page)
                .put("alice", "k", bytes("second"))
                .append(List.of(new ArchiveEntry(ALICE, "")), bytes("x"));
        assertFalse(await(stale.commit()).applied());
        assertEquals(
                "first",
                new String(
                        await(store().read(KeyValueQuery.key("alice", "k")))
                                .records()
                                .get(0)
                                .value(),
                        UTF_8));
        assertPage("", true, ArchiveQuery.of(ALICE));
    }
}
