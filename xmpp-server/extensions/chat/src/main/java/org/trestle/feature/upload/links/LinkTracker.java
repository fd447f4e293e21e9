package org.trestle.feature.upload.links;

import com.google.common.base.Throwables;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.feature.upload.catalog.UploadStore;
import org.trestle.feature.upload.storage.BlockingAsyncAdapter;
import org.trestle.runtime.console.DestructiveOperationLock;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.StoreException;
import org.trestle.store.replica.ReplicatedStore;

/**
 * Lets uploaded files end with the last stored record that links them. The leader indexes the links and deletes the files, on a
 * background thread. It deletes nothing while the index is behind the store, or while a restore may have links left to load.
 * Thread-safe.
 */
public final class LinkTracker implements AutoCloseable {
    private static final Duration TICK = Duration.ofSeconds(2);
    private static final Duration CURSOR_INTERVAL = Duration.ofMinutes(1);
    private static final Duration SWEEP_INTERVAL = Duration.ofHours(1);

    /** The state of one period of leadership. It is discarded after a failure, and the next one continues at the saved cursor. */
    private record Leadership(LinkIndex index, LinkIndexer indexer, UnlinkedFileDeleter deleter) {}

    private final Cluster cluster;
    private final ReplicatedStore store;
    private final UploadStore uploads;
    private final BooleanSupplier isRestoring;
    private final Timers timers;
    private final BackgroundTaskHealth monitor;
    private final LinkJournal journal = new LinkJournal();
    private final ListenerRegistration subscription;
    private final ExecutorService executor = BlockingAsyncAdapter.newExecutor("upload-links", 1);

    // These fields are confined to the background thread.
    private @Nullable Leadership leadership;
    private long nextCursorNanos;
    private long nextSweepNanos;

    /** @param isRestoring whether a restore or a rollback is unfinished */
    public LinkTracker(
            Cluster cluster,
            ReplicatedStore store,
            UploadStore uploads,
            BooleanSupplier isRestoring,
            Timers timers,
            MeterRegistry registry) {
        this.cluster = cluster;
        this.store = store;
        this.uploads = uploads;
        this.isRestoring = isRestoring;
        this.timers = timers;
        monitor = new BackgroundTaskHealth("upload-links", registry);
        subscription = store.listen(journal);
        nextCursorNanos = timers.nanos() + CURSOR_INTERVAL.toNanos();
        nextSweepNanos = timers.nanos() + SWEEP_INTERVAL.toNanos();
    }

    public void start() {
        timers.after(TICK, this::run);
    }

    private void run() {
        long started = timers.nanos();
        BlockingAsyncAdapter.submit(executor, this::step).whenComplete((more, failure) -> {
            if (executor.isShutdown()) {
                return;
            }
            // A lost quorum and an unusable store have alarms of their own.
            if (failure == null) {
                monitor.succeeded();
            } else if (cluster.serving()
                    && Throwables.getCausalChain(failure).stream().noneMatch(StoreException.class::isInstance)) {
                monitor.failed(failure);
            }
            // The pause leaves at least half of the store's time to clients.
            timers.after(failure == null && more ? Duration.ofNanos(timers.nanos() - started) : TICK, this::run);
        });
    }

    /** Does a part of the work, and returns whether more is waiting. */
    boolean step() throws IOException, ConsoleException {
        Leadership previous = leadership;
        leadership = null;
        LatestStoreWritePosition head = store.head();
        if (head == null) {
            return false;
        }
        boolean hasFiles = uploads.totals().files() > 0;
        LinkCursor saved = LinkCursor.of(cluster.tables().get(LinkCursor.TABLE, LinkCursor.KEY), head.history());
        journal.dropThrough(hasFiles ? saved.sequence() : head.sequence());
        if (!cluster.serving() || cluster.level() < Cluster.LEVEL_AGREED_CALLS || !isLeader() || isSuspended()) {
            return false;
        }
        Leadership current = previous != null && previous.index.isCurrent(head.history()) ? previous : begin(head);
        try {
            boolean more = work(current, head, hasFiles, saved.sequence() > 0);
            leadership = current;
            return more;
        } catch (LinkIndex.SupersededException conflict) {
            return false;
        }
    }

    private boolean isLeader() {
        return cluster.self().equals(cluster.status().leader());
    }

    private boolean isSuspended() {
        return DestructiveOperationLock.isHeld(cluster) || isRestoring.getAsBoolean();
    }

    private Leadership begin(LatestStoreWritePosition head) {
        LinkIndex index = new LinkIndex(store, cluster.tables(), head.history());
        UnlinkedFileDeleter deleter = new UnlinkedFileDeleter(cluster.tables(), uploads, journal, index, timers);
        return new Leadership(index, new LinkIndexer(store, uploads, journal, index, deleter::onRemoved), deleter);
    }

    private boolean work(Leadership current, LatestStoreWritePosition head, boolean hasFiles, boolean hasIndex)
            throws IOException, ConsoleException {
        if (!hasFiles) {
            // IDs are random, so no record up to here links a later file. A restore resets the cursor.
            current.index.advance(new LinkCursor(head.history(), head.sequence(), head.sequence()));
            if (!hasIndex) {
                return false;
            }
        } else if (!current.indexer.step(head)) {
            return true;
        }
        long now = timers.nanos();
        if (hasFiles && now - nextCursorNanos >= 0) {
            nextCursorNanos = now + CURSOR_INTERVAL.toNanos();
            current.index.saveCursor();
        }
        if (current.deleter.hasWork()) {
            current.deleter.step();
        } else if (now - nextSweepNanos >= 0) {
            nextSweepNanos = now + SWEEP_INTERVAL.toNanos();
            current.deleter.sweep();
        }
        return current.deleter.hasWork();
    }

    @Override
    public void close() {
        subscription.close();
        BlockingAsyncAdapter.stop(executor);
    }
}
