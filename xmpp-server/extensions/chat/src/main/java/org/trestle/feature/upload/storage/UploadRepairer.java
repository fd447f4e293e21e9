package org.trestle.feature.upload.storage;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.store.blob.ChecksumException;
import org.trestle.store.blob.NoSpaceException;
import org.trestle.store.blob.VerifyingInputStream;

/**
 * Repairs the replication of uploaded files, so that each is in the S3 bucket or on two nodes, which are in different
 * sites if possible. Every node runs a repairer, one file at a time, and conditional commits resolve races between them. A copy is listed in the file's
 * record only after it is complete, and is deleted only after the record no longer lists it. Confined to the
 * maintenance thread.
 */
final class UploadRepairer {
    /** How long a node may be down before its files are copied to other nodes. It is longer than a restart takes. */
    static final Duration HOLDER_TIMEOUT = Duration.ofMinutes(1);

    private final UploadContentStore contents;
    private final Cluster cluster;
    private final LongSupplier nanos;

    /**
     * For each under-replicated file, by upload ID, the number of maintenance passes during which it has been
     * under-replicated.
     */
    private Map<String, Integer> waited = new HashMap<>();

    private Map<String, Integer> stillWaiting = new HashMap<>();
    private Set<NodeId> alive = Set.of();

    /** When this node first saw each member out of service with a stalled disk. Such a member still answers pings. */
    private final Map<NodeId, Long> stalledSinceNanos = new HashMap<>();

    UploadRepairer(UploadContentStore contents, LongSupplier nanos) {
        this.nanos = nanos;
        this.contents = contents;
        this.cluster = contents.cluster;
    }

    /**
     * Returns the voting members that are up, or have been down for less than {@link #HOLDER_TIMEOUT}. Only copies on these
     * nodes count as replicas.
     */
    Set<NodeId> aliveNodes() {
        return cluster.status().servers().stream()
                .filter(peer -> peer.voting() && downtime(peer).compareTo(HOLDER_TIMEOUT) < 0)
                .map(ClusterStatus.Peer::id)
                .collect(Collectors.toSet());
    }

    private Duration downtime(ClusterStatus.Peer peer) {
        if (!peer.up() && (peer.diskStalled() || peer.stuckThread() != null)) {
            long now = nanos.getAsLong();
            return Duration.ofNanos(now - stalledSinceNanos.computeIfAbsent(peer.id(), first -> now));
        }
        stalledSinceNanos.remove(peer.id());
        return peer.up() ? Duration.ZERO : Objects.requireNonNullElse(peer.lastHeard(), HOLDER_TIMEOUT);
    }

    void beginPass() {
        waited = stillWaiting;
        stillWaiting = new HashMap<>();
        alive = aliveNodes();
    }

    /** Returns whether a file is in the bucket, or on as many nodes and in as many sites as it should be. */
    boolean isSafe(UploadRecord.Stored file) {
        return file.inS3() || areEnough(liveHolders(file));
    }

    private boolean areEnough(List<NodeId> holders) {
        return holders.size() >= wantedCopies()
                && (contents.onlySite(holders).isEmpty()
                        || alive.stream().noneMatch(node -> contents.addsSite(node, holders)));
    }

    private int wantedCopies() {
        return Math.max(1, Math.min(UploadContentStore.COPIES, alive.size()));
    }

    private List<NodeId> liveHolders(UploadRecord.Stored file) {
        return file.holders().stream().filter(alive::contains).toList();
    }

    /**
     * Performs the repair step, if any, that this node is responsible for on one file: fetching a copy, moving it to
     * the S3 bucket, or updating the file's record.
     */
    void repair(UploadRecord upload, UploadRecord.Stored file) throws IOException {
        NodeId self = cluster.self();
        List<NodeId> holders = liveHolders(file);
        boolean toBucket = contents.bucket.isEnabled();
        if (toBucket && file.inS3()) {
            if (holders.contains(self)) {
                save(upload, file.at(List.of(), true));
            }
        } else if (holders.contains(self)) {
            ensureLocalCopy(upload, file);
            if (toBucket && contents.bucket.failure() == null && isFirstHolderUp(file)) {
                moveToBucket(upload, file);
            } else if (file.inS3() && areEnough(holders)) {
                save(upload, file.at(holders, false));
            }
        } else if (holders.size() >= wantedCopies()) {
            if (!areEnough(holders) && contents.addsSite(self, holders) && isOwnTurn(upload, file, holders)) {
                ensureLocalCopy(upload, file);
                // This copy replaces one of those that share a site.
                NodeId kept = firstHolderUp(file).orElse(holders.get(0));
                save(upload, file.at(List.of(kept, self), false));
            }
        } else if (isOwnTurn(upload, file, holders)) {
            ensureLocalCopy(upload, file);
            // A node that is down is normally removed from the file's list of holders. If the file still has too few
            // copies on live nodes, keep such nodes in the list, because they may return with their copies.
            List<NodeId> now = new ArrayList<>(
                    holders.size() + 1 < UploadContentStore.COPIES ? membersAmong(file.holders()) : holders);
            now.add(self);
            save(upload, file.at(now, file.inS3() && !areEnough(liveHolders(file.at(now, true)))));
        }
    }

    private boolean isFirstHolderUp(UploadRecord.Stored file) {
        return firstHolderUp(file).filter(cluster.self()::equals).isPresent();
    }

    private Optional<NodeId> firstHolderUp(UploadRecord.Stored file) {
        return contents.rankedNodes(file.blob()).stream()
                .filter(file.holders()::contains)
                .findFirst();
    }

    private List<NodeId> membersAmong(List<NodeId> nodes) {
        return contents.members().stream().filter(nodes::contains).toList();
    }

    /**
     * Returns whether this node should fetch a missing copy of the file. All nodes compute the same order of candidates
     * for a file, and the first candidates try first. After each maintenance pass in which the copy is still missing,
     * one more candidate tries, because the earlier ones may have full disks.
     */
    private boolean isOwnTurn(UploadRecord upload, UploadRecord.Stored file, List<NodeId> holders) throws IOException {
        int passes = waited.getOrDefault(upload.id(), 0);
        stillWaiting.put(upload.id(), passes + 1);
        int rank = contents.candidates(file.blob(), holders).indexOf(cluster.self());
        return rank >= 0
                && (rank < Math.max(1, wantedCopies() - holders.size()) + passes
                        || contents.disk.size(file.blob()) == upload.size());
    }

    private void moveToBucket(UploadRecord upload, UploadRecord.Stored file) throws IOException {
        try {
            if (contents.copyToBucket(file, upload.size())) {
                save(upload, file.at(List.of(), true));
            }
        } catch (ChecksumException damaged) {
            contents.suspect(upload);
            throw damaged;
        }
    }

    /** Fetches a copy if this node's is missing, truncated or suspect. A damaged copy is replaced only by a verified one. */
    private void ensureLocalCopy(UploadRecord upload, UploadRecord.Stored file) throws IOException {
        boolean trusted = file.holders().contains(cluster.self()) && !contents.suspects.contains(upload.id());
        if (trusted && contents.disk.size(file.blob()) == upload.size()) {
            return;
        }
        IOException failure = null;
        for (UploadContentStore.Source source : contents.sources(upload, file)) {
            try (InputStream content = new VerifyingInputStream(source.open(0), upload.size(), file.sha256())) {
                contents.disk.put(file.blob(), upload.size(), content);
                contents.suspects.remove(upload.id());
                return;
            } catch (NoSpaceException full) {
                throw full;
            } catch (IOException unusable) {
                failure = failure == null || unusable instanceof ChecksumException ? unusable : failure;
            }
        }
        throw Objects.requireNonNull(failure);
    }

    private void save(UploadRecord upload, UploadRecord.Stored file) throws IOException {
        if (!BlockingAsyncAdapter.await(contents.store.save(upload.with(file)))) {
            UploadRecord current = contents.store.get(upload.id());
            if (current != null && current.state() instanceof UploadRecord.Stored changed) {
                repair(current, changed);
            }
        }
    }
}
