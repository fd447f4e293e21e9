package org.trestle.node.upload;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.node.upload.UploadCluster.content;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.Change;
import org.trestle.net.http.HttpLimits;
import org.trestle.node.backup.BackupSection;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.upload.catalog.UploadStore;

final class UploadBackupTest {
    @Test
    void aNewClusterServesTheSavedFilesUnderTheirPaths(@TempDir Path directory) throws Exception {
        try (UploadCluster old = new UploadCluster(directory.resolve("old"), 3, HttpLimits.DEFAULT);
                UploadCluster restored = new UploadCluster(directory.resolve("new"), 1, HttpLimits.DEFAULT)) {
            Map<String, byte[]> files = new HashMap<>();
            for (int size : new int[] {1, 512 << 10, 1_300_000}) {
                files.put(old.node(size % 3).upload("a", null, content(size)), content(size));
            }
            Change.Builder rows = Change.of();
            old.members.tables.rows(UploadStore.TABLE).forEach(row -> rows.put(row.table(), row.key(), row.value()));
            String late = old.node(0).upload("late", null, content(5));
            Deque<BackupSection.Entry> entries = new ArrayDeque<>();
            new UploadBackup(old.node(0).service).save(owner -> true, entries::add);
            assertEquals(
                    4, entries.stream().mapToInt(BackupSection.Entry::items).sum());

            restored.members.tables.commit(rows.build());
            new UploadBackup(restored.node(0).service).restore(entries::poll);
            for (Map.Entry<String, byte[]> file : files.entrySet()) {
                assertArrayEquals(
                        file.getValue(), restored.node(0).get(file.getKey()).body());
            }
            assertEquals(404, restored.node(0).get(late).statusCode());
        }
    }

    @Test
    void aFileThatCannotBeReadFailsTheBackup(@TempDir Path directory) throws Exception {
        try (UploadCluster cluster = new UploadCluster(directory, 1, HttpLimits.DEFAULT)) {
            cluster.node(0).upload("a", null, content(10));
            Files.write(cluster.node(0).files().get(0), new byte[10]);
            ConsoleException refused = assertThrows(
                    ConsoleException.class,
                    () -> new UploadBackup(cluster.node(0).service).save(owner -> true, entry -> {}));
            assertTrue(String.valueOf(refused.getMessage()).contains("xmpp upload del "));
        }
    }
}
