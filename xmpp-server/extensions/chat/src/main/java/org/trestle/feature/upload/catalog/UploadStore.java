package org.trestle.feature.upload.catalog;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.runtime.console.ByteSizeFormat;
import org.trestle.runtime.console.DataLoss;

/**
 * Stores the {@link UploadRecord}s in a replicated table keyed by account. The files of a deleted account keep their keys, because others' messages may link them.
 * It also maintains the totals for the quotas, and an index by upload ID, because a file's URL must not reveal the
 * account. Thread-safe.
 */
public final class UploadStore implements AutoCloseable {
    public static final String TABLE = Accounts.UPLOADS_TABLE;

    private static final int BATCH_ROWS = 100;

    private final Tables tables;
    private final Object lock = new Object();
    private final Map<String, Indexed> byId = new ConcurrentHashMap<>();
    private final Map<String, Totals> byAccount = new ConcurrentHashMap<>();
    private final ListenerRegistration subscription;
    private volatile Totals total = Totals.NONE;

    /** The number and total size of a set of uploads, counting both reserved slots and stored files. */
    public record Totals(int files, long bytes) {
        static final Totals NONE = new Totals(0, 0);

        private Totals plus(int sign, long size) {
            return new Totals(files + sign, bytes + sign * size);
        }
    }

    private record Indexed(String key, long size, boolean isOwned) {}

    public UploadStore(Tables tables) {
        this.tables = tables;
        this.subscription = tables.watch(TABLE, this::index);
        synchronized (lock) {
            tables.rows(TABLE).forEach(row -> index(null, row));
        }
    }

    private void index(@Nullable Row before, @Nullable Row after) {
        Row row = after == null ? before : after;
        UploadRecord upload = decode(row);
        if (row == null || upload == null) {
            return;
        }
        synchronized (lock) {
            Indexed current =
                    new Indexed(row.key(), upload.size(), upload.usage().isOwned());
            Indexed previous = after == null ? byId.remove(upload.id()) : byId.put(upload.id(), current);
            if (previous != null) {
                count(upload.account(), -1, previous);
            }
            if (after != null) {
                count(upload.account(), 1, current);
            }
        }
    }

    private void count(String account, int sign, Indexed upload) {
        Totals now = totals(account).plus(upload.isOwned() ? sign : 0, upload.size());
        if (now.files() == 0) {
            byAccount.remove(account);
        } else {
            byAccount.put(account, now);
        }
        total = total.plus(sign, upload.size());
    }

    /** Decodes a row. Returns null if the row is null or is in the format of a later release. */
    public static @Nullable UploadRecord decode(@Nullable Row row) {
        try {
            return row == null ? null : UploadRecord.decode(row);
        } catch (UnreadableDataException unreadable) {
            return null;
        }
    }

    /** Describes the stored files among these uploads. */
    public static DataLoss lossOf(Stream<UploadRecord> deleted) {
        LongSummaryStatistics sizes = deleted.filter(upload -> upload.stored() != null)
                .mapToLong(UploadRecord::size)
                .summaryStatistics();
        String total = " (" + ByteSizeFormat.format(sizes.getSum()) + ")";
        return DataLoss.of(sizes.getCount(), "uploaded file" + total, "uploaded files" + total);
    }

    public @Nullable UploadRecord get(String id) {
        Indexed indexed = byId.get(id);
        return indexed == null ? null : decode(tables.get(TABLE, indexed.key()));
    }

    /** Returns a snapshot of all uploads, ordered by account. Each is decoded when the stream reaches it. */
    public Stream<UploadRecord> all() {
        return decoded(tables.rows(TABLE));
    }

    /** Returns the uploads of an account, including those of deleted accounts of its name. */
    public Stream<UploadRecord> of(String account) {
        return decoded(tables.rows(TABLE, account + "/"));
    }

    private static Stream<UploadRecord> decoded(List<Row> rows) {
        return rows.stream().map(UploadStore::decode).filter(Objects::nonNull);
    }

    /** Returns the accounts and gateways that own uploads. */
    public Set<String> owners() {
        return Set.copyOf(byAccount.keySet());
    }

    public Totals totals() {
        return total;
    }

    /** Returns what counts against an account's quota, which excludes the files of deleted accounts of its name. */
    public Totals totals(String account) {
        return byAccount.getOrDefault(account, Totals.NONE);
    }

    /**
     * Saves a record unless its row has changed since the record was read. The stage completes with false on such a
     * conflict.
     */
    public CompletionStage<Boolean> save(UploadRecord upload) {
        return tables.commit(put(Change.of(), upload).build()).thenApply(Tables.Outcome::applied);
    }

    /** Changes the usage of the uploads with these IDs, as far as they exist. The function may be called more than once. */
    public CompletionStage<Void> update(Collection<String> ids, Function<UploadRecord, UploadUsage> next) {
        CompletionStage<Void> done = CompletableFuture.completedFuture(null);
        for (List<String> batch : Iterables.partition(ids, BATCH_ROWS)) {
            done = done.thenCompose(previous -> OptimisticUpdate.commit(
                            tables::commit,
                            () -> plan(batch, next),
                            () -> new IOException("the records of uploaded files keep changing")))
                    .thenAccept(changed -> {});
        }
        return done;
    }

    private OptimisticUpdate.Plan<Boolean> plan(List<String> ids, Function<UploadRecord, UploadUsage> next) {
        Change.Builder writes = Change.of();
        for (String id : ids) {
            UploadRecord upload = get(id);
            UploadRecord changed = upload == null ? null : upload.with(next.apply(upload));
            if (changed != null && !changed.equals(upload)) {
                put(writes, changed);
            }
        }
        Change change = writes.build();
        return new OptimisticUpdate.Plan<>(change.ops().isEmpty() ? null : change, true);
    }

    /** Adds a write that depends on the version of the record. */
    static Change.Builder put(Change.Builder change, UploadRecord upload) {
        return change.put(TABLE, upload.key(), upload.encode(), upload.version());
    }

    /** Adds a deletion that depends on the version of the record. */
    public static void delete(Change.Builder change, UploadRecord upload) {
        change.delete(TABLE, upload.key(), upload.version());
    }

    /** Deletes records in whatever state they are. Their content is removed by the nodes that hold it. */
    public CompletionStage<Void> delete(List<UploadRecord> uploads) {
        return delete(uploads, false);
    }

    /**
     * Deletes expired records, unless they have changed since they were read: a slot may just have received its file. The next
     * pass deletes the other records of such a batch.
     */
    public CompletionStage<Void> deleteExpired(List<UploadRecord> uploads) {
        return delete(uploads, true);
    }

    private CompletionStage<Void> delete(List<UploadRecord> uploads, boolean ifUnchanged) {
        CompletionStage<Void> done = CompletableFuture.completedFuture(null);
        for (List<UploadRecord> batch : Lists.partition(uploads, BATCH_ROWS)) {
            Change.Builder change = Change.of();
            batch.forEach(upload -> change.delete(TABLE, upload.key(), ifUnchanged ? upload.version() : Change.ANY));
            done = done.thenCompose(previous -> tables.commit(change.build())).thenAccept(outcome -> {});
        }
        return done;
    }

    /**
     * Registers a listener that is called whenever the record of a stored file is changed or deleted. It receives the
     * file's previous state, and runs on the thread that applies the Raft log. A replay of the log reports old changes
     * again, so the listener must read the current record before it acts.
     */
    public ListenerRegistration onReplaced(Consumer<UploadRecord.Stored> listener) {
        return tables.watch(TABLE, (before, after) -> {
            UploadRecord previous = decode(before);
            if (previous != null && previous.state() instanceof UploadRecord.Stored stored) {
                listener.accept(stored);
            }
        });
    }

    @Override
    public void close() {
        subscription.close();
    }
}
