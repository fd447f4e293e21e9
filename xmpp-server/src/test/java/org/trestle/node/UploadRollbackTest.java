package org.trestle.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.upload.UploadService;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadStore;
import org.trestle.store.blob.DiskBlobStore;

/** On a real node, files stay with the messages that link them through the deletion of an account and through a rollback. */
@Tag("slow")
@Tag("selection")
final class UploadRollbackTest {
    private static final String ALICE = "alice@example.com";
    private static final String ROOM = "team@conference.example.com";
    private static final String PASSPHRASE = " --password-file passphrase";

    private NodeUnderTest node;
    private UploadStore uploads;
    private DiskBlobStore disk;
    private int files;

    @BeforeEach
    void start(@TempDir Path place) throws Exception {
        Map<String, byte[]> local = new HashMap<>(Map.of("passphrase", "correct horse battery".getBytes(UTF_8)));
        node = new NodeUnderTest(place, "n1", local).start().awaitServing();
        uploads = new UploadStore(node.node().cluster().tables());
        disk = new DiskBlobStore(node.data.resolve(UploadService.DIRECTORY), () -> Long.MAX_VALUE);
        node.run("xmpp domain example.com");
        node.run("xmpp user add alice");
        node.run("xmpp user add bob");
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private UploadRecord upload() throws IOException {
        String id = "%032x".formatted(++files);
        NodeId self = node.node().cluster().self();
        String blob = self + "-" + id + "-00000000";
        try (DiskBlobStore.Staged staged = disk.stage(blob, 1)) {
            staged.append(new byte[1]);
            UploadRecord.Stored content = new UploadRecord.Stored(blob, staged.publish(), List.of(self), false);
            UploadRecord upload =
                    new UploadRecord(ALICE, id, "a", "text/plain", 1, Instant.now(), content, Change.ABSENT);
            uploads.save(upload).toCompletableFuture().join();
            return upload;
        }
    }

    private boolean hasContent(UploadRecord upload) throws IOException {
        List<String> blobs = new ArrayList<>();
        disk.list(blobs::add);
        return blobs.contains(upload.stored().blob());
    }

    private void delete(UploadRecord upload) throws Exception {
        node.run("xmpp upload del " + upload.id());
        NodeUnderTest.until("the content is deleted", () -> !hasContent(upload));
    }

    @Test
    void aRoomReturnsWithTheFilesThatItLinks() throws Exception {
        UploadRecord linked = upload();
        UploadRecord other = upload();
        node.run("xmpp room create " + ROOM);
        node.run("xmpp room send " + ROOM + " https://example.com" + linked.path());
        node.run("backup snapshot night" + PASSPHRASE);
        node.run("xmpp room destroy " + ROOM + " --force");
        delete(linked);
        delete(other);

        node.run("backup rollback night --force" + PASSPHRASE);

        assertEquals(List.of(linked.id()), uploads.all().map(UploadRecord::id).toList());
        assertTrue(hasContent(linked));
    }

    @Test
    void theFilesOfADeletedAccountStayAndReturnToIt() throws Exception {
        UploadRecord saved = upload();
        node.run("backup snapshot night" + PASSPHRASE);
        UploadRecord later = upload();

        String result = node.run("xmpp user del alice");
        assertTrue(result.contains("2 uploaded files"), result);
        NodeUnderTest.until(
                "the files have no owner", () -> uploads.totals(ALICE).files() == 0);
        node.run("backup rollback night --force" + PASSPHRASE);

        assertTrue(uploads.get(saved.id()).usage().isOwned());
        assertFalse(uploads.get(later.id()).usage().isOwned());
        assertTrue(hasContent(saved) && hasContent(later));
    }

    @Test
    void aDeletedFileOfADeletedAccountStaysDeleted() throws Exception {
        UploadRecord upload = upload();
        node.run("xmpp user del alice");
        node.run("backup snapshot night" + PASSPHRASE);
        delete(upload);

        node.run("backup rollback night --force" + PASSPHRASE);

        assertNull(uploads.get(upload.id()));
    }
}
