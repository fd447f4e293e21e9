package org.trestle.store.replica;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.CommittedStoreWriteSink;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.CommittedStoreOperation;
import org.trestle.store.StoreListener;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.OperationCodec;
import org.trestle.store.codec.RecordIds;
import org.trestle.store.codec.RecordPosition;

/**
 * Passes the store operations in committed Raft log entries to the store's thread and to the {@link StoreListener}s. It
 * must be created before the log is opened, because opening replays the log. It must be closed after the log is closed.
 */
public final class CommittedStoreWriteDispatcher implements CommittedStoreWriteSink {
    private static final Logger LOG = LoggerFactory.getLogger(CommittedStoreWriteDispatcher.class);
    private static final long FLUSH_TIMEOUT_MINUTES = 10;

    private record Registration(StoreListener listener, AtomicBoolean failed) {}

    private record Applied(StoreOperation operation, long sequence, long time, RecordIds ids)
            implements CommittedStoreOperation {
        @Override
        public String id(ArchiveIdentifier archive) {
            StoreOperation.Listing listing =
                    operation instanceof StoreOperation.Import imported ? imported.listingIn(archive) : null;
            return listing != null ? listing.id() : ids.id(archive, new RecordPosition(time, sequence));
        }
    }

    final StoreWorker worker;
    private final StoreFiles files;
    private final List<Registration> listeners = new CopyOnWriteArrayList<>();

    // This field is confined to the thread that applies the Raft log.
    private @Nullable RecordIds ids;

    /** @param directory holds the store's files; null keeps the store in memory, for tests */
    public CommittedStoreWriteDispatcher(@Nullable Path directory) {
        files = new StoreFiles(directory);
        worker = new StoreWorker(files);
    }

    /** Returns the thread that reads and writes the store's files, or null if it has not started. */
    public @Nullable Thread thread() {
        return worker.thread();
    }

    ListenerRegistration listen(StoreListener listener) {
        Registration registration = new Registration(listener, new AtomicBoolean());
        listeners.add(registration);
        return () -> listeners.remove(registration);
    }

    @Override
    public void applied(long index, LatestStoreWritePosition head, List<byte[]> records) {
        worker.receive(head, records);
        if (listeners.isEmpty()) {
            return;
        }
        if (ids == null) {
            ids = new RecordIds(head.seed());
        }
        List<CommittedStoreOperation> operations = new ArrayList<>(records.size());
        long sequence = head.sequence() - records.size();
        for (byte[] record : records) {
            operations.add(new Applied(OperationCodec.decode(record), ++sequence, head.time(), ids));
        }
        notifyEach(listener -> listener.applied(index, operations));
    }

    @Override
    public void headReplaced(@Nullable LatestStoreWritePosition head) {
        ids = null;
        worker.receive(head, List.of());
        notifyEach(StoreListener::skipped);
    }

    private void notifyEach(Consumer<StoreListener> event) {
        for (Registration registration : listeners) {
            try {
                event.accept(registration.listener);
            } catch (RuntimeException failure) {
                if (!registration.failed.getAndSet(true)) {
                    LOG.error("a listener of the store failed; its later failures are not logged", failure);
                }
            }
        }
    }

    @Override
    public boolean allowsSnapshot() {
        return !worker.dependsOnLog();
    }

    @Override
    public void flush() throws IOException {
        LatestStoreWritePosition head = worker.received();
        if (head == null) {
            return;
        }
        try {
            worker.submit(head.history(), 0, copy -> {
                        copy.commit();
                        return true;
                    })
                    .get(FLUSH_TIMEOUT_MINUTES, TimeUnit.MINUTES);
        } catch (ExecutionException | TimeoutException failure) {
            throw new IOException(FailureCauses.describe(failure), failure);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while the store was flushed", stopping);
        }
    }

    @Override
    public void forking(LatestStoreWritePosition current, LatestStoreWritePosition next) throws IOException {
        try {
            flush();
        } catch (IOException failure) {
            // Only log the failure, because a failed store must not prevent the node from leaving its cluster. The
            // unwritten operations are later recorded as missed.
            LOG.warn("this node leaves its cluster with an incomplete store: {}", failure.getMessage());
        }
        files.noteFork(current, next);
    }

    @Override
    public void superseded() throws IOException {
        files.noteSuperseded();
    }

    /** Returns a future that completes when the store's thread has processed all operations that are queued now. */
    public CompletableFuture<?> drained() {
        LatestStoreWritePosition head = worker.received();
        return head == null ? CompletableFuture.completedFuture(true) : worker.submit(head.history(), 0, copy -> true);
    }

    /** Commits the operations received so far to SQLite, and closes the SQLite file. */
    public void close() throws InterruptedException {
        worker.close();
    }
}
