package org.trestle.feature.upload.storage;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.store.blob.BlobStore;

/**
 * Deletes the blobs (file contents) that no upload record refers to. A blob is deleted promptly if a record has just
 * stopped referring to it. A blob found by a scan is deleted only after a grace period, because its record may be about
 * to be committed or restored. Only {@link #release} is thread-safe.
 */
final class OrphanCollector {
    static final Duration GRACE_PERIOD = Duration.ofHours(1);

    /** The maximum size of each set of blobs that await deletion. Blobs beyond this limit are found by a later scan. */
    private static final int MAX_TRACKED_BLOBS = 50_000;

    private final UploadContentStore contents;
    private final UploadRepairer repairer;
    private final Set<String> releasedFromDisk = ConcurrentHashMap.newKeySet();
    private final Set<String> releasedFromBucket = ConcurrentHashMap.newKeySet();
    private final Map<String, Long> diskOrphans = new HashMap<>();
    private final Map<String, Long> bucketOrphans = new HashMap<>();

    OrphanCollector(UploadContentStore contents, UploadRepairer repairer) {
        this.contents = contents;
        this.repairer = repairer;
    }

    /**
     * Queues a file's blob for possible deletion after its upload record was changed or deleted. {@code previous} is
     * the state before that change.
     */
    void release(UploadRecord.Stored previous) {
        if (previous.holders().contains(contents.cluster.self()) && releasedFromDisk.size() < MAX_TRACKED_BLOBS) {
            releasedFromDisk.add(previous.blob());
        }
        if (previous.inS3() && releasedFromBucket.size() < MAX_TRACKED_BLOBS) {
            releasedFromBucket.add(previous.blob());
        }
    }

    boolean hasReleased() {
        return !releasedFromDisk.isEmpty() || (!releasedFromBucket.isEmpty() && contents.bucket.failure() == null);
    }

    /** Deletes the blobs queued by {@link #release}, except those that a current upload record still needs. */
    void deleteReleased() throws IOException {
        List<String> onDisk = List.copyOf(releasedFromDisk);
        List<String> inBucket = List.copyOf(releasedFromBucket);
        catchUp();
        for (String blob : onDisk) {
            releasedFromDisk.remove(blob);
            if (!isNeededOnDisk(blob)) {
                contents.disk.delete(blob);
            }
        }
        for (String blob : inBucket) {
            if (contents.bucket.failure() != null) {
                return;
            }
            try {
                if (contents.ownsBucket() && isResponsibleFor(blob) && !isNeededInBucket(blob)) {
                    contents.bucket.store().delete(blob);
                }
                releasedFromBucket.remove(blob);
            } catch (IOException unusable) {
                contents.bucket.failed(unusable);
            }
        }
    }

    /** Waits until this node's records are current, so that nothing is deleted because of a stale or replayed state. */
    private void catchUp() throws IOException {
        BlockingAsyncAdapter.await(contents.cluster.tables().barrier());
    }

    private boolean isResponsibleFor(String blob) {
        return contents.rankedNodes(blob).indexOf(contents.cluster.self()) == 0;
    }

    private UploadRecord.@Nullable Stored recordOf(String blob) {
        UploadContentStore.BlobName name = UploadContentStore.BlobName.parse(blob);
        UploadRecord upload = name == null ? null : contents.store.get(name.uploadId());
        return upload != null
                        && upload.state() instanceof UploadRecord.Stored file
                        && file.blob().equals(blob)
                ? file
                : null;
    }

    private boolean isNeededOnDisk(String blob) {
        UploadRecord.Stored file = recordOf(blob);
        return file != null && (file.holders().contains(contents.cluster.self()) || !repairer.isSafe(file));
    }

    private boolean isNeededInBucket(String blob) {
        UploadRecord.Stored file = recordOf(blob);
        return file != null && (file.inS3() || contents.bucket.isEnabled());
    }

    void scanDisk(long nanos) throws IOException {
        scan(
                contents.disk,
                diskOrphans,
                nanos,
                blob -> UploadContentStore.BlobName.parse(blob) != null && !isNeededOnDisk(blob));
    }

    /**
     * Scans the S3 bucket for orphaned objects and deletes them after the grace period. Only objects created by a
     * current member are deleted. Others may belong to another cluster, such as the one from whose backup this cluster
     * was restored.
     */
    void scanBucket(long nanos) throws IOException {
        List<NodeId> members = contents.members();
        scan(contents.bucket.store(), bucketOrphans, nanos, blob -> {
            UploadContentStore.BlobName name = UploadContentStore.BlobName.parse(blob);
            return name != null && members.contains(name.creator()) && !isNeededInBucket(blob);
        });
    }

    /**
     * Deletes the blobs in {@code store} that have been orphans for the whole grace period.
     *
     * @param firstSeen the time at which each orphan was first found; this method updates it
     */
    private void scan(BlobStore store, Map<String, Long> firstSeen, long nanos, Predicate<String> isOrphan)
            throws IOException {
        Set<String> orphans = new HashSet<>();
        store.list(blob -> {
            if (orphans.size() < MAX_TRACKED_BLOBS && isOrphan.test(blob)) {
                orphans.add(blob);
            }
        });
        firstSeen.keySet().retainAll(orphans);
        if (!orphans.isEmpty()) {
            catchUp();
        }
        for (String blob : orphans) {
            if (nanos - firstSeen.computeIfAbsent(blob, first -> nanos) >= GRACE_PERIOD.toNanos()
                    && isOrphan.test(blob)) {
                store.delete(blob);
            }
        }
    }
}
