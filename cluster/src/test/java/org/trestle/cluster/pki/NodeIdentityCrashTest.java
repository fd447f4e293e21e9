package org.trestle.cluster.pki;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.api.NodeId;
import org.trestle.testing.crash.DiskFault;
import org.trestle.testing.crash.FileRecording;
import org.trestle.testing.crash.RecordFileOperations;

@ExtendWith(RecordFileOperations.class)
@Tag("slow")
@Tag("selection")
final class NodeIdentityCrashTest {
    private static final NodeId NODE = new NodeId("0123456789abcdef");
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

    @Test
    void everyCrashLeavesTheLastIdentityOrTheNextOne(@TempDir Path data, @TempDir Path crashed) throws Exception {
        NodeIdentity created = NodeIdentity.create(NODE, ClusterCa.create(NOW), NOW);
        ClusterCa cluster = ClusterCa.create(NOW);
        NodeIdentity admitted = NodeIdentity.of(
                NODE,
                created.key(),
                cluster.issue(NODE, created.certificate().getPublicKey(), NOW),
                List.of(cluster.certificate()));
        NodeIdentity rotated = admitted.renewed(ClusterCa.create(NOW), NOW);
        List<X509Certificate> versions = List.of(created.certificate(), admitted.certificate(), rotated.certificate());
        FileRecording<Integer> recording = FileRecording.of(data, -1, files -> {
            created.save(data.resolve("cluster"));
            files.acknowledge(0);
            admitted.save(data.resolve("cluster"));
            files.acknowledge(1);
            rotated.replace(data.resolve("cluster"));
            files.acknowledge(2);
        });
        recording.forEachCrash(crashed, saved -> {
            Path directory = crashed.resolve("cluster");
            int found = NodeIdentity.exists(directory)
                    ? versions.indexOf(NodeIdentity.load(directory).certificate())
                    : -1;
            assertTrue(found == saved || found == saved + 1, "found version " + found);
        });
    }

    @Test
    void theIdentityThatIsLoadedAfterAFailedWriteAndARestartIsDurable(@TempDir Path data, @TempDir Path crashed) {
        NodeIdentity created = NodeIdentity.create(NODE, ClusterCa.create(NOW), NOW);
        NodeIdentity rotated = created.renewed(ClusterCa.create(NOW), NOW);
        DiskFault.forEach(fault -> {
            DurableFiles.deleteTree(data);
            FileRecording<List<X509Certificate>> recording = FileRecording.of(data, List.of(), files -> {
                files.inject(fault);
                NodeIdentity loaded = fault.retrying(() -> {
                    DurableFiles.forceDirectories(data, 0);
                    if (!NodeIdentity.exists(data)) {
                        created.save(data);
                        rotated.replace(data);
                    }
                    return NodeIdentity.load(data);
                });
                files.acknowledge(List.of(loaded.certificate()));
            });
            recording
                    .atTheEnd()
                    .forEachCrash(
                            crashed,
                            loaded -> assertEquals(
                                    loaded, List.of(NodeIdentity.load(crashed).certificate())));
        });
    }
}
