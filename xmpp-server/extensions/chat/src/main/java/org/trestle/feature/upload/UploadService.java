package org.trestle.feature.upload;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.upload.catalog.SlotIssuer;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadSettingsStore;
import org.trestle.feature.upload.catalog.UploadStore;
import org.trestle.feature.upload.http.UploadRoute;
import org.trestle.feature.upload.storage.BlockingAsyncAdapter;
import org.trestle.feature.upload.storage.NodeBlobCopier;
import org.trestle.feature.upload.storage.S3BucketProvider;
import org.trestle.feature.upload.storage.UploadContentStore;
import org.trestle.feature.upload.storage.UploadMaintenance;
import org.trestle.net.http.HttpRoute;
import org.trestle.protocol.jid.Jid;
import org.trestle.store.blob.DiskBlobStore;

/** The upload service of one node. Thread-safe. */
public final class UploadService implements AutoCloseable {
    /** The permission to upload one file. The PUT request must carry {@code authorization} in the header of that name. */
    public record Slot(String url, String authorization) {}

    /** The subdirectory of the data directory that holds this node's copies. */
    public static final String DIRECTORY = "uploads";

    final Cluster cluster;
    final UploadStore store;
    final UploadSettingsStore settings;
    final S3BucketProvider bucket;
    final UploadContentStore contents;
    final UploadMaintenance maintenance;
    final Supplier<Instant> clock;

    final SlotIssuer slots;

    private final ExecutorService listings = BlockingAsyncAdapter.newExecutor("upload-listing", 1);
    private final NodeBlobCopier peers;
    private final UploadRoute route;
    private final Supplier<@Nullable String> defaultOrigin;

    /**
     * @param defaultOrigin supplies the origin (scheme, host and port) of file URLs when none is configured; it
     *     supplies null if this node serves no HTTPS
     */
    public UploadService(
            Cluster cluster,
            DiskBlobStore disk,
            S3BucketProvider.Connector buckets,
            Supplier<@Nullable String> defaultOrigin,
            Timers timers,
            MeterRegistry registry) {
        this.cluster = cluster;
        this.defaultOrigin = defaultOrigin;
        this.clock = timers::now;
        store = new UploadStore(cluster.tables());
        settings = new UploadSettingsStore(cluster.tables());
        bucket = new S3BucketProvider(settings, cluster::self, buckets);
        peers = new NodeBlobCopier(cluster, disk, timers::nanos);
        contents = new UploadContentStore(cluster, store, disk, peers, bucket);
        maintenance = new UploadMaintenance(contents, settings, timers, registry);
        slots = new SlotIssuer(cluster.tables(), store, settings, clock, registry);
        route = new UploadRoute(cluster, store, settings, contents, clock, registry);
        Gauge.builder("upload.files", store, all -> all.totals().files()).register(registry);
        Gauge.builder(
                        "upload.underreplicated",
                        maintenance,
                        task -> task.health().underReplicated())
                .register(registry);
    }

    public HttpRoute route() {
        return route;
    }

    /** Returns the origin of the URLs that this node issues, or null if it has none. */
    @Nullable
    String origin() {
        String url = settings.policy().url();
        return url.isEmpty() ? defaultOrigin.get() : url;
    }

    /** Returns why this node issues no slots, or null if it does. */
    @Nullable
    String whyNotOffered() {
        if (!settings.policy().enabled()) {
            return "disabled";
        }
        return origin() == null ? "not offered, because this node serves no HTTPS and no URL is set" : null;
    }

    /**
     * Returns the number of uploaded files whose only intact copy is on the given member. The other holders read their
     * copies, so the call blocks. Returns 0 if no other member could receive the files: if there is none, or if this
     * node is out of service.
     */
    public long soleCopies(NodeId member) {
        List<MemberView.Member> peers = cluster.members().servers();
        List<NodeId> others = peers.stream()
                .map(MemberView.Member::id)
                .filter(id -> !id.equals(member))
                .toList();
        if (!cluster.serving() || others.isEmpty() || others.size() == peers.size()) {
            return 0;
        }
        return store.all()
                .filter(upload -> upload.state() instanceof UploadRecord.Stored file
                        && !file.inS3()
                        && file.holders().contains(member)
                        && file.holders().stream()
                                .filter(others::contains)
                                .allMatch(holder -> maintenance.scrubber().reportsDamage(holder, upload)))
                .count();
    }

    /** Returns, by site label, the number of files that have no copy outside that site. Scans all upload records. */
    public Map<String, Long> filesInOneSite() {
        List<NodeId> members = contents.members();
        return store.all()
                .flatMap(upload -> Stream.ofNullable(upload.stored()))
                .filter(file -> !file.inS3())
                .map(file -> contents.onlySite(
                        file.holders().stream().filter(members::contains).toList()))
                .filter(site -> !site.isEmpty())
                .collect(Collectors.groupingBy(site -> site, Collectors.counting()));
    }

    /** Verifies this node's copies, starts the repair of the damaged ones, and returns their number. Blocks. */
    public int countDamagedCopies() {
        return maintenance.scrubber().countDamagedCopies();
    }

    public boolean isOffered() {
        return whyNotOffered() == null;
    }

    public long maxFileBytes() {
        return settings.policy().maxFileBytes();
    }

    /**
     * Reserves space for a file that is no larger than {@link #maxFileBytes}. The slot ends with the credential. A stage that fails with
     * a {@code StanzaErrorException} carries the error for the client.
     *
     * @param owner the bare JID of an account, or the domain of a gateway
     */
    public CompletionStage<Slot> reserve(
            Jid owner, LoginCredential credential, String filename, long size, @Nullable String contentType) {
        String origin = origin();
        return slots.issue(owner, credential, filename, size, contentType)
                .thenApply(slot -> new Slot(
                        origin + slot.path(), UploadRoute.authorization((UploadRecord.Reserved) slot.state())));
    }

    /** Returns the stored files that an account owns, newest first. They may be too many to decode on an event loop. */
    CompletionStage<List<UploadRecord>> filesOf(String account) {
        return BlockingAsyncAdapter.submit(
                listings,
                () -> store.of(account)
                        .filter(upload ->
                                upload.stored() != null && upload.usage().isOwned())
                        .sorted(Comparator.comparing(UploadRecord::created).reversed())
                        .toList());
    }

    @Override
    public void close() {
        BlockingAsyncAdapter.stop(listings);
        maintenance.close();
        route.close();
        peers.close();
        store.close();
    }
}
