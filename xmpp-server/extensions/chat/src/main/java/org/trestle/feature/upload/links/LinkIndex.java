package org.trestle.feature.upload.links;

import static org.trestle.feature.upload.storage.BlockingAsyncAdapter.await;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.trestle.base.crypto.Digests;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.KeyValueQueryResult;
import org.trestle.store.KeyValueRecord;
import org.trestle.store.Store;
import org.trestle.store.StoreException;
import org.trestle.store.StoreOperation;
import org.trestle.store.StoreWrite;

/**
 * Lists the stored records that link uploaded files, by file and by record, and the files that await a check. It consists of keyed
 * records, so it takes no heap, and outlasts the eviction of messages to PostgreSQL. It may list a link that has gone, so
 * {@link #exists} decides.
 *
 * <p>An instance serves one leader until a method fails. Writes are buffered, and reads see them. Confined to one thread; the
 * methods block.
 */
final class LinkIndex {
    private static final String BY_FILE = "f/";
    private static final String BY_RECORD = "r/";
    private static final String CHECKS = "c/";
    private static final int HASH_CHARS = 16;
    private static final int PAGE_RECORDS = 500;
    private static final int MAX_WRITE_BYTES = 128 << 10;

    /** Another node, or a restore, has changed the index. */
    static final class SupersededException extends IOException {
        private static final long serialVersionUID = 1L;
    }

    /**
     * The next search for the links to a file.
     *
     * @param wasHeld whether the previous search has found a link whose removal the index does not learn of
     */
    record Check(String file, long dueMillis, boolean wasHeld) {}

    /** Receives links one by one, and returns whether it wants the next. */
    @FunctionalInterface
    interface Visitor {
        boolean visit(Link link) throws IOException;
    }

    private final Store store;
    private final Tables tables;
    private final List<StoreOperation> writes = new ArrayList<>();
    private long writeBytes;
    private long version;
    private LinkCursor saved;
    private LinkCursor cursor;

    LinkIndex(Store store, Tables tables, long history) {
        this.store = store;
        this.tables = tables;
        Row row = tables.get(LinkCursor.TABLE, LinkCursor.KEY);
        version = row == null ? Change.ABSENT : row.version();
        saved = LinkCursor.of(row, history);
        cursor = saved;
    }

    /** Returns whether the saved cursor is still the one that this instance has read or written. */
    boolean isCurrent(long history) {
        Row row = tables.get(LinkCursor.TABLE, LinkCursor.KEY);
        return cursor.history() == history && version == (row == null ? Change.ABSENT : row.version());
    }

    LinkCursor cursor() {
        return cursor;
    }

    /** Moves the cursor. It is saved with the next write, which includes all earlier ones. */
    void advance(LinkCursor next) {
        cursor = next;
    }

    private static String hash(String text) {
        return Digests.sha256Hex(text).substring(0, HASH_CHARS);
    }

    private static String place(ArchiveIdentifier archive) {
        return hash(archive.owner()) + hash(archive.name());
    }

    private static String fileKey(Link link) {
        return BY_FILE + link.file() + place(link.archive()) + hash(link.id());
    }

    private static String recordKey(Link link) {
        return BY_RECORD + place(link.archive()) + hash(link.id()) + link.file();
    }

    void add(Link link) throws IOException {
        put(fileKey(link), link.encode());
        put(recordKey(link), link.encode());
    }

    void remove(Link link) throws IOException {
        delete(fileKey(link));
        delete(recordKey(link));
    }

    void visitFile(String file, Visitor visitor) throws IOException {
        visit(BY_FILE + file, visitor);
    }

    void visitOwner(String owner, Visitor visitor) throws IOException {
        visit(BY_RECORD + hash(owner), visitor);
    }

    void visitArchive(ArchiveIdentifier archive, Visitor visitor) throws IOException {
        visit(BY_RECORD + place(archive), visitor);
    }

    void visitRecord(ArchiveIdentifier archive, String id, Visitor visitor) throws IOException {
        visit(BY_RECORD + place(archive) + hash(id), visitor);
    }

    void visitAll(Visitor visitor) throws IOException {
        visit(BY_FILE, visitor);
    }

    private void visit(String prefix, Visitor visitor) throws IOException {
        KeyValueQueryResult page;
        String after = "";
        do {
            page = read(prefix, after);
            for (KeyValueRecord record : page.records()) {
                after = record.key();
                if (!visitor.visit(Link.decode(record.value()))) {
                    return;
                }
            }
        } while (!page.complete());
    }

    private KeyValueQueryResult read(String prefix, String after) throws IOException {
        if (writes.stream()
                .anyMatch(write ->
                        write instanceof StoreOperation.Put put && put.key().startsWith(prefix))) {
            flush();
        }
        return await(
                store.read(new KeyValueQuery(Store.LINK_INDEX_OWNER, List.of(), prefix, after, true, PAGE_RECORDS)));
    }

    /** Returns whether the record is still stored, here or in PostgreSQL, and still links the file. Fails if that is unknown. */
    boolean exists(Link link) throws IOException {
        CompletionStage<Stream<byte[]>> contents = link.isKeyed()
                ? store.read(KeyValueQuery.key(link.archive().owner(), link.id()))
                        .thenApply(page -> page.records().stream().map(KeyValueRecord::value))
                : store.query(ArchiveQuery.of(link.archive())
                                .ids(List.of(link.id()))
                                .build())
                        .thenApply(page -> page.records().stream().map(ArchiveRecord::payload))
                        .exceptionallyCompose(failure -> FailureCauses.cause(failure) instanceof StoreException refused
                                        && refused.reason() == StoreException.Reason.NOT_FOUND
                                ? CompletableFuture.completedFuture(Stream.empty())
                                : CompletableFuture.failedFuture(failure));
        return await(contents).anyMatch(content -> UploadLinks.in(content).contains(link.file()));
    }

    /** Replaces the file's earlier check. */
    void schedule(Check check) throws IOException {
        put(
                CHECKS + check.file(),
                ByteBuffer.allocate(Long.BYTES + 1)
                        .putLong(check.dueMillis())
                        .put((byte) (check.wasHeld() ? 1 : 0))
                        .array());
    }

    void cancelCheck(String file) throws IOException {
        delete(CHECKS + file);
    }

    /** Returns the next checks in the order of their files, or none at the end. */
    List<Check> checksAfter(String file) throws IOException {
        flush();
        return read(CHECKS, CHECKS + file).records().stream()
                .map(record -> {
                    ByteBuffer value = ByteBuffer.wrap(record.value());
                    return new Check(record.key().substring(CHECKS.length()), value.getLong(), value.get() != 0);
                })
                .toList();
    }

    private void put(String key, byte[] value) throws IOException {
        write(new StoreOperation.Put(Store.LINK_INDEX_OWNER, key, value), KeyValueRecord.cost(key, value.length));
    }

    private void delete(String key) throws IOException {
        write(new StoreOperation.Delete(Store.LINK_INDEX_OWNER, key, false), KeyValueRecord.cost(key, 0));
    }

    private void write(StoreOperation operation, long bytes) throws IOException {
        writes.add(operation);
        writeBytes += bytes;
        if (writeBytes >= MAX_WRITE_BYTES) {
            flush();
        }
    }

    /** Commits the buffered writes, if there are any. */
    void flush() throws IOException {
        if (!writes.isEmpty()) {
            commit(Change.of());
        }
    }

    /** Saves the cursor even if nothing else has changed. */
    void saveCursor() throws IOException {
        if (!cursor.equals(saved)) {
            commit(Change.of());
        }
    }

    /** Commits a change together with the buffered writes and the cursor. */
    void commit(Change.Builder change) throws IOException {
        StoreWrite write = store.write();
        writes.forEach(write::add);
        write.addTo(change);
        Tables.Outcome outcome =
                await(tables.commit(change.put(LinkCursor.TABLE, LinkCursor.KEY, cursor.encode(), version)
                        .build()));
        if (!outcome.applied()) {
            throw new SupersededException();
        }
        writes.clear();
        writeBytes = 0;
        version = outcome.index();
        saved = cursor;
    }
}
