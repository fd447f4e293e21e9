package org.trestle.feature.upload.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.Sites;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadStore;
import org.trestle.store.blob.BlobStore;
import org.trestle.store.blob.ChecksumException;
import org.trestle.store.blob.DiskBlobStore;
import org.trestle.store.blob.VerifyingInputStream;

/**
 * Makes the content of a new upload durable, and reads content from wherever it is. All methods block. Thread-safe.
 *
 * <p>With sites, the second copy is in another site, and reads prefer this node's site. An upload fails with status 503 while another site is
 * up but cannot store it. A node that has only a witness left keeps the only copy.
 */
public final class UploadContentStore {
    /** The number of nodes that keep a copy of a file that is not in S3. A one-node cluster keeps only one copy. */
    static final int COPIES = 2;

    private static final Logger LOG = LoggerFactory.getLogger(UploadContentStore.class);
    private static final String VERIFY = "upload-verify";
    private static final Pattern BLOB_NAME = Pattern.compile("([0-9a-f]{16})-([0-9a-f]{32})-[0-9a-f]{8}");

    final Cluster cluster;
    final UploadStore store;
    final DiskBlobStore disk;
    final NodeBlobCopier peers;
    final S3BucketProvider bucket;

    /** The IDs of the uploads whose content has failed its checksum on some node since the last repair. */
    final Set<String> suspects = ConcurrentHashMap.newKeySet();

    private final SecureRandom random = new SecureRandom();
    private final LostUploads lost = new LostUploads(this);

    /** A location from which a file's content may be readable: the local disk, the S3 bucket or another node. */
    interface Source {
        InputStream open(long offset) throws IOException;
    }

    /** The parts of a blob's name. {@code creator} is the node that received the upload. */
    record BlobName(NodeId creator, String uploadId) {
        static @Nullable BlobName parse(String name) {
            Matcher match = BLOB_NAME.matcher(name);
            return match.matches() ? new BlobName(new NodeId(match.group(1)), match.group(2)) : null;
        }
    }

    public UploadContentStore(
            Cluster cluster, UploadStore store, DiskBlobStore disk, NodeBlobCopier peers, S3BucketProvider bucket) {
        this.cluster = cluster;
        this.store = store;
        this.disk = disk;
        this.peers = peers;
        this.bucket = bucket;
        cluster.rpc().register(VERIFY, this::onVerifyRequest);
    }

    public DiskBlobStore disk() {
        return disk;
    }

    public LostUploads lost() {
        return lost;
    }

    /** Returns a new name for each attempt, so that two PUT requests for one slot cannot overwrite each other's content. */
    public String newBlobName(UploadRecord slot) {
        return cluster.self() + "-" + slot.id() + "-" + HexFormat.of().toHexDigits(random.nextInt());
    }

    /**
     * Copies a local blob to the bucket or to a second node, so that it survives the loss of this node. If the bucket
     * fails, the file stays on the disks until {@link UploadRepairer} moves it.
     *
     * <p>The second node must be in another site, unless no such node is up. A node that has its quorum from a witness
     * alone keeps the only copy until another node returns.
     */
    public UploadRecord.Stored replicate(String blob, long size, String sha256) throws IOException {
        UploadRecord.Stored local = new UploadRecord.Stored(blob, sha256, List.of(cluster.self()), false);
        if (bucket.isEnabled() && bucket.failure() == null && copyToBucket(local, size)) {
            return local.at(List.of(), true);
        }
        List<NodeId> self = local.holders();
        List<NodeId> candidates = candidates(blob, self);
        MemberView members = cluster.members();
        boolean hasWitness = members.servers().size() < members.all().size();
        if (members.voters() < COPIES || (candidates.isEmpty() && hasWitness && cluster.serving())) {
            return local;
        }
        IOException failure = new IOException("no other node is reachable");
        for (NodeId node : candidates) {
            if (!addsSite(node, self) && candidates(blob, self).stream().anyMatch(other -> addsSite(other, self))) {
                throw new IOException("no node in another site could store a copy: " + failure.getMessage(), failure);
            }
            try {
                peers.send(node, blob, size, sha256);
                return local.at(List.of(cluster.self(), node), false);
            } catch (IOException unusable) {
                failure = unusable;
            }
        }
        throw new IOException("no second node could store a copy: " + failure.getMessage(), failure);
    }

    /** Copies a local blob to the bucket, and returns false if the bucket fails or has been disabled meanwhile. */
    @SuppressWarnings("ReferenceEquality")
    public boolean copyToBucket(UploadRecord.Stored file, long size) throws IOException {
        try (InputStream content = new VerifyingInputStream(disk.open(file.blob(), 0), size, file.sha256())) {
            try {
                BlobStore target = bucket.store();
                target.put(file.blob(), size, content);
                if (target.size(file.blob()) != size) {
                    throw new IOException("the bucket does not have the object that it has accepted");
                }
                return bucket.isEnabled() && target == bucket.store();
            } catch (ChecksumException damagedHere) {
                throw damagedHere;
            } catch (IOException unusable) {
                bucket.failed(unusable);
                return false;
            }
        }
    }

    public List<NodeId> members() {
        return cluster.members().all().stream().map(MemberView.Member::id).toList();
    }

    /** Returns whether a bucket is configured and this cluster may delete from it. */
    public boolean ownsBucket() {
        return bucket.isOwnedBy(members());
    }

    /**
     * Returns the voting members that are up and are no witnesses, sorted by a hash of the blob name and the node ID. All
     * nodes therefore compute the same order for one blob, while different blobs get different orders.
     */
    List<NodeId> rankedNodes(String blob) {
        return cluster.members().servers().stream()
                .filter(peer -> peer.voting() && peer.up())
                .map(MemberView.Member::id)
                .sorted(Comparator.comparing(node -> UUID.nameUUIDFromBytes((blob + node).getBytes(UTF_8))))
                .toList();
    }

    /** Returns the nodes that could store a further copy. Those in a site that has no copy yet are first. */
    List<NodeId> candidates(String blob, List<NodeId> holders) {
        return rankedNodes(blob).stream()
                .filter(node -> !holders.contains(node))
                .sorted(Comparator.comparing(node -> !addsSite(node, holders)))
                .toList();
    }

    /** Returns whether the node shares its site with none of the holders. A node without a label shares it with nobody. */
    boolean addsSite(NodeId node, List<NodeId> holders) {
        Sites sites = cluster.sites();
        return holders.stream().noneMatch(holder -> Placement.isSameSite(sites.siteOf(node), sites.siteOf(holder)));
    }

    /** Returns the site of all the holders, or an empty string if they are in several sites or have no label. */
    public String onlySite(List<NodeId> holders) {
        List<String> sites =
                holders.stream().map(cluster.sites()::siteOf).distinct().toList();
        return sites.size() == 1 ? sites.get(0) : "";
    }

    /**
     * Opens a stored file. If a copy fails, the stream continues with another. A stream from offset 0 also verifies the
     * checksum.
     */
    public InputStream open(UploadRecord upload, UploadRecord.Stored file, long offset) {
        InputStream content = new FailoverInputStream(() -> sources(upload, file), offset, upload.size());
        return offset == 0 ? new VerifyingInputStream(content, upload.size(), file.sha256()) : content;
    }

    /**
     * Returns the locations from which to try reading a file, in order: the local disk, the S3 bucket, the recorded
     * holders, and then the other nodes. The other nodes are included because they may have a copy after a restore from
     * a backup. Within each group, the nodes of this site are first.
     */
    List<Source> sources(UploadRecord upload, UploadRecord.Stored known) {
        UploadRecord current = store.get(upload.id());
        UploadRecord.Stored file =
                current != null && current.state() instanceof UploadRecord.Stored moved ? moved : known;
        List<Source> sources = new ArrayList<>();
        sources.add(offset -> {
            if (disk.size(file.blob()) != upload.size()) {
                throw new IOException("no reachable node has a copy");
            }
            return disk.open(file.blob(), offset);
        });
        if (file.inS3()) {
            sources.add(offset -> bucket.store().open(file.blob(), offset));
        }
        rankedNodes(file.blob()).stream()
                .filter(node -> !node.equals(cluster.self()))
                .sorted(Comparator.comparing((NodeId node) -> !file.holders().contains(node))
                        .thenComparing(cluster.sites().nearestTo(cluster.sites().siteOf(cluster.self()))))
                .forEach(node -> sources.add(offset -> peers.open(node, file.blob(), upload.size(), offset)));
        return sources;
    }

    /**
     * Records that the content of an upload did not match its checksum when it was read. The content may have come from
     * any holder, so each holder verifies its copy in its next repair pass. Further failures send no requests until a
     * pass on this node has cleared the suspicion. Does not block.
     */
    public void suspect(UploadRecord upload) {
        if (!suspects.add(upload.id())) {
            return;
        }
        LOG.warn(
                "an upload of {} does not match its checksum; the nodes that hold a copy will verify it",
                upload.account());
        for (NodeId holder : holders(upload.id())) {
            if (!holder.equals(cluster.self())) {
                cluster.rpc().call(holder, VERIFY, upload.id().getBytes(UTF_8)).whenComplete((response, failure) -> {
                    if (failure != null) {
                        LOG.warn(
                                "cannot ask node {} to verify its copy of an upload: {}",
                                holder,
                                FailureCauses.describe(failure));
                    }
                });
            }
        }
    }

    /** Handles another node's request to verify a copy. Only files that this node holds are recorded. */
    private CompletionStage<byte[]> onVerifyRequest(byte[] request) {
        String id = new String(request, UTF_8);
        if (isHeldHere(id)) {
            suspects.add(id);
        }
        return CompletableFuture.completedFuture(new byte[0]);
    }

    boolean isHeldHere(String uploadId) {
        return holders(uploadId).contains(cluster.self());
    }

    private List<NodeId> holders(String uploadId) {
        UploadRecord upload = store.get(uploadId);
        return upload != null && upload.state() instanceof UploadRecord.Stored file ? file.holders() : List.of();
    }
}
