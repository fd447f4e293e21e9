package org.trestle.feature.upload;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.upload.UploadCluster.content;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.capability.BackupSection;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.StateOnDisk;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.feature.upload.catalog.UploadSettingsStore;
import org.trestle.feature.upload.catalog.UploadStore;
import org.trestle.net.http.HttpLimits;
import org.trestle.store.blob.S3Location;

@Tag("slow")
final class UploadBackupTest {
    private static final S3Location LOCATION =
            S3Location.of("https://s3.example.com/files", null, false, "").withKeys("key", "secret", "");

    private final List<BackupSection.Entry> entries = new ArrayList<>();
    private final Map<String, byte[]> files = new LinkedHashMap<>();
    private UploadCluster old;
    private UploadCluster restored;
    private TablesSnapshot saved;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        old = new UploadCluster(directory.resolve("old"), 3, HttpLimits.DEFAULT);
        restored = new UploadCluster(directory.resolve("new"), 2, HttpLimits.DEFAULT);
        restored.nodes.forEach(node -> node.member.suspendsRepairs = true);
    }

    @AfterEach
    void stop() {
        old.close();
        restored.close();
    }

    private String upload(int size) throws Exception {
        String path = old.node(0).upload("a", null, content(size));
        files.put(path, content(size));
        saved = old.members.tables.image();
        return path;
    }

    private List<String> save(boolean includesS3) throws Exception {
        return new UploadBackup(old.node(0).service)
                .save(
                        new BackupSection.Selection(StateOnDisk.of(saved), owner -> true, owner -> includesS3),
                        entries::add);
    }

    private void restoreTables() {
        Change.Builder rows = Change.of();
        saved.names()
                .forEach(table -> saved.rows(table).forEachRemaining(row -> rows.put(table, row.key(), row.value())));
        restored.members.tables.commit(rows.build());
        // The nodes of a restored cluster have new IDs, but both test clusters use the same ones.
        UploadStore store = restored.node(0).service.store;
        store.all()
                .filter(upload -> !upload.stored().inS3())
                .forEach(upload ->
                        store.save(upload.with(upload.stored().at(List.of(new NodeId("f".repeat(16))), false))));
    }

    private List<String> restore(int node) throws Exception {
        return new UploadBackup(restored.node(node).service).restore(new ArrayDeque<>(entries)::poll, owner -> true);
    }

    private void assertFilesAreServed() throws Exception {
        for (Map.Entry<String, byte[]> file : files.entrySet()) {
            assertArrayEquals(
                    file.getValue(), restored.node(0).get(file.getKey()).body());
        }
    }

    private static void damage(UploadCluster.Node node, int size) throws IOException {
        for (Path file : node.files()) {
            if (Files.size(file) == size) {
                Files.write(file, new byte[size]);
            }
        }
    }

    private static void assertListsOnly(String path, List<String> missing) {
        assertEquals(1, missing.size(), missing::toString);
        assertTrue(missing.get(0).contains(path.split("/", -1)[2]), missing::toString);
    }

    @Test
    void aNewClusterServesTheSavedFilesUnderTheirPaths() throws Exception {
        for (int size : new int[] {1, 512 << 10, 1_300_000}) {
            upload(size);
        }
        String late = old.node(0).upload("late", null, content(5));
        assertEquals(List.of(), save(false));
        assertEquals(3, entries.stream().mapToInt(BackupSection.Entry::items).sum());

        restoreTables();
        assertEquals(List.of(), restore(0));
        assertFilesAreServed();
        assertEquals(404, restored.node(0).get(late).statusCode());
    }

    @Test
    void aDamagedCopyIsReplacedByTheOther() throws Exception {
        upload(1_300_000);
        old.nodes.forEach(node -> node.member.suspendsRepairs = true);
        damage(old.node(0), 1_300_000);
        assertEquals(List.of(), save(false));

        restoreTables();
        assertEquals(List.of(), restore(0));
        assertFilesAreServed();
    }

    @Test
    void aLostFileIsListedAndRaisesAnAlarmUntilItIsDeleted() throws Exception {
        String lost = upload(1_300_000);
        upload(10);
        files.remove(lost);
        for (UploadCluster.Node node : old.nodes) {
            damage(node, 1_300_000);
        }

        assertListsOnly(lost, save(false));
        assertTrue(old.node(0).alarms().contains(UploadDiagnostics.UPLOADS_LOST));
        restoreTables();
        assertListsOnly(lost, restore(0));
        assertFilesAreServed();

        UploadStore store = old.node(0).service.store;
        store.delete(store.all().filter(upload -> upload.path().equals(lost)).toList());
        assertFalse(old.node(0).alarms().contains(UploadDiagnostics.UPLOADS_LOST));
    }

    @Test
    void aFileThatIsDeletedDuringTheBackupIsNotMissing() throws Exception {
        String deleted = upload(10);
        old.node(0).service.store.delete(old.node(0).service.store.all().toList());
        old.await("the content is deleted", () -> old.holders().isEmpty());
        assertEquals(List.of(), save(false));

        restoreTables();
        assertEquals(List.of(), restore(0));
        assertEquals(404, restored.node(0).get(deleted).statusCode());
    }

    @Test
    void anUnreadableFileThatThisNodeHasNotAppliedIsMissing() throws Exception {
        String unapplied = upload(10);
        old.node(0).service.store.delete(old.node(0).service.store.all().toList());
        old.await("the content is deleted", () -> old.holders().isEmpty());
        TablesSnapshot rows = saved;
        saved = (TablesSnapshot) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {TablesSnapshot.class},
                (proxy, method, arguments) ->
                        method.getName().equals("index") ? Long.MAX_VALUE : method.invoke(rows, arguments));
        assertListsOnly(unapplied, save(false));
    }

    @Test
    void aJoiningNodeRestoresTheFilesThatTheFirstHasNoSpaceFor() throws Exception {
        upload(10);
        String large = upload(5_000);
        save(false);
        restoreTables();
        restored.node(0).freeBytes = 1_000;

        assertListsOnly(large, restore(0));
        assertTrue(new UploadBackup(restored.node(1).service).needsRestoreOnJoin());
        assertEquals(List.of(), restore(1));
        assertFalse(new UploadBackup(restored.node(1).service).needsRestoreOnJoin());
        assertFilesAreServed();
    }

    @Test
    void theContentOfABucketIsSavedOnRequest() throws Exception {
        old.node(0).service.settings.save(new UploadSettingsStore.Bucket(LOCATION, true));
        String path = upload(700_000);
        assertEquals(1, old.objectsInBucket());
        assertEquals(List.of(), save(false));
        assertEquals(List.of(), entries);
        restoreTables();
        assertListsOnly(path, restore(0));

        assertEquals(List.of(), save(true));
        assertEquals(List.of(), restore(0));
        assertEquals(1, restored.objectsInBucket());
        assertFilesAreServed();

        old.bucketDown = true;
        assertListsOnly(path, save(true));
        assertFalse(old.node(0).alarms().contains(UploadDiagnostics.UPLOADS_LOST), "the bucket may still have it");
    }
}
