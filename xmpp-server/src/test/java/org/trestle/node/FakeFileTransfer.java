package org.trestle.node;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.upload.UploadCapability;
import org.trestle.feature.upload.UploadDiagnostics;
import org.trestle.feature.upload.UploadService;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadStore;
import org.trestle.feature.upload.links.LinkTracker;
import org.trestle.store.blob.DiskBlobStore;

/** The uploads of a {@link FakeNode}. A directory takes the place of every bucket. */
final class FakeFileTransfer {
    private FakeFileTransfer() {}

    static UploadCapability.Parts uploads(Cluster cluster, Path data) {
        try {
            UploadService service = new UploadService(
                    cluster,
                    new DiskBlobStore(data.resolve(UploadService.DIRECTORY), () -> Long.MAX_VALUE),
                    location -> new DiskBlobStore(data.resolve("bucket"), () -> Long.MAX_VALUE),
                    () -> "https://xmpp1.example.com:8443",
                    new FrozenTimers(),
                    new SimpleMeterRegistry());
            return new UploadCapability.Parts(
                    service,
                    new UploadDiagnostics("xmpp1", service),
                    new LinkTracker(
                            cluster,
                            FakeStore.store(cluster),
                            new UploadStore(cluster.tables()),
                            () -> false,
                            new FrozenTimers(),
                            new SimpleMeterRegistry()));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    static void addFiles(Cluster cluster) {
        UploadRecord.Stored content = new UploadRecord.Stored("some-blob", "", List.of(cluster.self()), false);
        Instant now = new FrozenTimers().now();
        try (UploadStore store = new UploadStore(cluster.tables())) {
            store.save(new UploadRecord(
                    "alice@example.com",
                    "1".repeat(32),
                    "my photo.jpg",
                    "image/jpeg",
                    2_500_000,
                    now,
                    content,
                    Change.ABSENT));
            store.save(new UploadRecord(
                    "alice@example.com", "2".repeat(32), "notes.txt", "text/plain", 512, now, content, Change.ABSENT));
        }
    }
}
