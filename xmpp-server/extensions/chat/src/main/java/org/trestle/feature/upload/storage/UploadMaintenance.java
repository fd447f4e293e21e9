package org.trestle.feature.upload.storage;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.feature.upload.catalog.DeletedAccountUploads;
import org.trestle.feature.upload.catalog.UploadPolicy;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadSettingsStore;

/**
 * Deletes expired uploads, repairs files with too few copies, and deletes content that no upload record refers to. It
 * runs on one background thread while the node is in service. Thread-safe.
 */
public final class UploadMaintenance implements AutoCloseable {
    private static final Duration TICK = Duration.ofSeconds(5);
    private static final Duration PASS_INTERVAL = Duration.ofSeconds(30);
    private static final Duration DISK_SCAN_INTERVAL = Duration.ofMinutes(10);
    private static final Duration BUCKET_SCAN_INTERVAL = Duration.ofHours(6);
    private static final int MAX_EXPIRED_PER_PASS = 10_000;

    private final UploadContentStore contents;
    private final Cluster cluster;
    private final UploadSettingsStore settings;
    private final Timers timers;
    private final BackgroundTaskHealth monitor;
    private final UploadRepairer repairer;
    private final OrphanCollector orphans;
    private final UploadScrubber scrubber;
    private final ExecutorService executor = BlockingAsyncAdapter.newExecutor("upload-maintenance", 1);
    private final AtomicBoolean queued = new AtomicBoolean();
    private final AtomicBoolean passWanted = new AtomicBoolean(true);
    private final List<ListenerRegistration> subscriptions = new CopyOnWriteArrayList<>();
    private volatile Health health = new Health(0, 0, "", true);

    // These fields are confined to the maintenance thread.
    private List<Object> aliveAtLastPass = List.of();
    private long nextPassNanos;
    private long nextDiskScanNanos;
    private long nextBucketScanNanos;

    /**
     * The result of the latest maintenance pass over all uploaded files.
     *
     * @param underReplicated the number of files with too few copies, or with all copies in one of several sites
     * @param failed the number of files that this node failed to copy
     * @param reason the cause of one of these failures
     * @param hasSpace whether this node's disk has space for a file of the maximum size
     */
    public record Health(int underReplicated, int failed, String reason, boolean hasSpace) {}

    public UploadMaintenance(
            UploadContentStore contents, UploadSettingsStore settings, Timers timers, MeterRegistry registry) {
        this.contents = contents;
        this.cluster = contents.cluster;
        this.settings = settings;
        this.timers = timers;
        this.monitor = new BackgroundTaskHealth("upload-maintenance", registry);
        this.repairer = new UploadRepairer(contents, timers::nanos);
        this.orphans = new OrphanCollector(contents, repairer);
        this.scrubber = new UploadScrubber(contents, this::requestPass, timers.nanos());
        nextPassNanos = timers.nanos();
        nextDiskScanNanos = nextPassNanos;
        nextBucketScanNanos = nextPassNanos;
    }

    public void start() {
        subscriptions.add(settings.onChange(this::requestPass));
        subscriptions.add(contents.store.onReplaced(previous -> {
            orphans.release(previous);
            schedule();
        }));
        tick();
    }

    private void tick() {
        if (!executor.isShutdown()) {
            schedule();
            timers.after(TICK, this::tick);
        }
    }

    /** Starts a pass over all files without waiting for the next interval. */
    public void requestPass() {
        passWanted.set(true);
        schedule();
    }

    private void schedule() {
        if (queued.compareAndSet(false, true)) {
            BlockingAsyncAdapter.submit(executor, this::run).whenComplete((ran, failure) -> {
                // Report a failure only while this node is serving. Otherwise, the alarm for the lost quorum already
                // explains it.
                if (failure != null && cluster.serving() && !executor.isShutdown()) {
                    monitor.failed(failure);
                } else if (failure == null && ran) {
                    monitor.succeeded();
                }
            });
        }
    }

    public UploadScrubber scrubber() {
        return scrubber;
    }

    public Health health() {
        return health;
    }

    /** Runs the maintenance tasks that are due. Returns whether they included a pass over all files. */
    private boolean run() throws IOException {
        queued.set(false);
        contents.peers.discardAbandoned();
        if (!cluster.serving()) {
            return false;
        }
        long now = timers.nanos();
        // Start a new maintenance pass if node availability has changed since the last one: a node has failed, has
        // returned, has another site label, or has been down so long that its copies no longer count.
        List<Object> alive = List.of(
                repairer.aliveNodes(),
                cluster.members().votersUp(),
                contents.members().stream().map(cluster.sites()::siteOf).toList());
        boolean due = passWanted.getAndSet(false) || now - nextPassNanos >= 0 || !alive.equals(aliveAtLastPass);
        if (due) {
            aliveAtLastPass = alive;
            nextPassNanos = now + PASS_INTERVAL.toNanos();
            contents.bucket.check();
            pass();
        }
        scrubber.step(now);
        if (orphans.hasReleased()) {
            orphans.deleteReleased();
        }
        if (now - nextDiskScanNanos >= 0) {
            nextDiskScanNanos = now + DISK_SCAN_INTERVAL.toNanos();
            orphans.scanDisk(now);
        }
        if (now - nextBucketScanNanos >= 0
                && isLeader()
                && contents.ownsBucket()
                && contents.bucket.failure() == null) {
            nextBucketScanNanos = now + BUCKET_SCAN_INTERVAL.toNanos();
            orphans.scanBucket(now);
        }
        return due;
    }

    private boolean isLeader() {
        return cluster.self().equals(cluster.status().leader());
    }

    /** Unused slots do not wait for the confirmation of a jump, because they have no content to lose and hold quota. */
    private void deleteExpired(Instant now) throws IOException {
        BlockingAsyncAdapter.await(settings.recordOwners(contents.members()));
        Instant confirmed = timers.confirmedNow();
        UploadPolicy policy = settings.policy();
        BlockingAsyncAdapter.await(contents.store.deleteExpired(contents.store
                .all()
                .filter(upload -> upload.expiry(policy).isBefore(upload.stored() == null ? now : confirmed))
                .limit(MAX_EXPIRED_PER_PASS)
                .toList()));
    }

    /** Finds the uploads that the cleanup of their deleted account has missed, for example because a rollback has restored them later. */
    private void disownOrphans() throws IOException {
        DeletedAccountUploads deleted = new DeletedAccountUploads(cluster.tables());
        List<String> names =
                contents.store.owners().stream().filter(deleted::isDeleted).toList();
        BlockingAsyncAdapter.await(deleted.clean(names, deleted::isDeleted));
    }

    private void pass() throws IOException {
        repairer.beginPass();
        UploadPolicy policy = settings.policy();
        Instant now = timers.now();
        if (isLeader()) {
            deleteExpired(now);
            disownOrphans();
        }
        contents.lost().recheck();
        int underReplicated = 0;
        int failed = 0;
        String reason = "";
        for (Iterator<UploadRecord> all = contents.store.all().iterator();
                all.hasNext() && cluster.serving() && !executor.isShutdown(); ) {
            // Read the record again, because it may have changed while earlier files in the snapshot were being copied.
            UploadRecord upload = contents.store.get(all.next().id());
            if (upload != null
                    && upload.state() instanceof UploadRecord.Stored file
                    && upload.expiry(policy).isAfter(now)) {
                underReplicated += repairer.isSafe(file) ? 0 : 1;
                try {
                    repairer.repair(upload, file);
                } catch (IOException failure) {
                    contents.lost().probe(upload);
                    failed++;
                    reason = FailureCauses.describe(failure);
                }
            }
        }
        contents.suspects.removeIf(id -> !contents.isHeldHere(id));
        health = new Health(underReplicated, failed, reason, contents.disk.freeBytes() >= policy.maxFileBytes());
    }

    @Override
    public void close() {
        subscriptions.forEach(ListenerRegistration::close);
        BlockingAsyncAdapter.stop(executor);
        scrubber.close();
    }
}
