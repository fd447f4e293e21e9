package org.trestle.feature.upload.storage;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.upload.catalog.UploadSettingsStore;
import org.trestle.store.blob.BlobStore;
import org.trestle.store.blob.S3Location;

/** Gives access to the configured bucket, and remembers whether it works. Thread-safe. */
public final class S3BucketProvider {
    private static final Logger LOG = LoggerFactory.getLogger(S3BucketProvider.class);
    private static final int PROBE_BYTES = 32;

    private final UploadSettingsStore settings;
    private final Supplier<NodeId> self;
    private final Connector connector;
    private final AtomicReference<@Nullable String> failure = new AtomicReference<>();
    private volatile @Nullable Opened opened;

    /** Creates the store for a location, without contacting it. */
    public interface Connector {
        BlobStore connect(S3Location location) throws IOException;
    }

    private record Opened(S3Location location, BlobStore store) {}

    public S3BucketProvider(UploadSettingsStore settings, Supplier<NodeId> self, Connector connector) {
        this.connector = connector;
        this.settings = settings;
        this.self = self;
    }

    /** Returns a blob store for the given S3 location, which may differ from the configured bucket. */
    public BlobStore open(S3Location location) throws IOException {
        return connector.connect(location);
    }

    /** Returns the store of the configured bucket, and fails if there is none. */
    BlobStore store() throws IOException {
        UploadSettingsStore.Bucket bucket = settings.bucket();
        if (bucket == null) {
            throw new IOException("no bucket is configured");
        }
        Opened current = opened;
        if (current == null || !current.location().equals(bucket.location())) {
            current = new Opened(bucket.location(), open(bucket.location()));
            opened = current;
        }
        return current.store();
    }

    boolean isConfigured() {
        return settings.bucket() != null;
    }

    boolean isOwnedBy(List<NodeId> members) {
        return isConfigured() && settings.ownsBucket(members);
    }

    /** Returns whether uploaded files are to be stored in the S3 bucket instead of on the nodes' disks. */
    public boolean isEnabled() {
        UploadSettingsStore.Bucket bucket = settings.bucket();
        return bucket != null && bucket.enabled();
    }

    /** Returns why the bucket cannot be used, or null if it works or none is configured. */
    public @Nullable String failure() {
        return isConfigured() ? failure.get() : null;
    }

    void failed(IOException cause) {
        if (failure.getAndSet(FailureCauses.describe(cause)) == null) {
            LOG.warn(
                    "S3 storage is unavailable; new uploads stay on the nodes' disks: {}",
                    FailureCauses.describe(cause));
        }
    }

    /**
     * Tests the S3 bucket and updates {@link #failure}. After an earlier failure, the test includes a write, because a
     * full or read-only bucket still answers reads.
     */
    public void check() {
        try {
            if (isEnabled() && failure.get() != null) {
                probe(store());
            } else if (isConfigured()) {
                store().ping();
            }
            if (failure.getAndSet(null) != null && isConfigured()) {
                LOG.info("S3 storage is available again");
            }
        } catch (IOException unusable) {
            failed(unusable);
        }
    }

    /** Verifies that a bucket permits listing, writing, reading and deleting. */
    public void probe(BlobStore store) throws IOException {
        byte[] content = new byte[PROBE_BYTES];
        ThreadLocalRandom.current().nextBytes(content);
        String name = "probe-" + self.get() + "-" + HexFormat.of().formatHex(content, 0, 4);
        store.ping();
        store.put(name, content.length, new ByteArrayInputStream(content));
        try (InputStream stored = store.open(name, 0)) {
            if (!Arrays.equals(content, stored.readNBytes(PROBE_BYTES + 1))) {
                throw new IOException("the bucket returned other content than was stored");
            }
        } finally {
            store.delete(name);
        }
    }
}
