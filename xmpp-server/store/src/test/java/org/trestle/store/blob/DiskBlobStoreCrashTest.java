package org.trestle.store.blob;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.io.DurableFiles;
import org.trestle.testing.crash.DiskFault;
import org.trestle.testing.crash.FileRecording;
import org.trestle.testing.crash.RecordFileOperations;

@ExtendWith(RecordFileOperations.class)
final class DiskBlobStoreCrashTest {
    private static final List<String> NAMES = List.of("first-aa", "second-aa", "third-bb");
    private static final byte[] CONTENT = "content ".repeat(150).getBytes(StandardCharsets.US_ASCII);

    private static DiskBlobStore open(Path data) throws IOException {
        return new DiskBlobStore(data.resolve("files/uploads"), () -> Long.MAX_VALUE);
    }

    @Test
    void everyCrashKeepsThePublishedBlobsAndLeavesNoPartialOne(@TempDir Path data, @TempDir Path crashed)
            throws Exception {
        FileRecording<Integer> recording = FileRecording.of(data, 0, files -> {
            DiskBlobStore store = open(data);
            for (String name : NAMES) {
                store.put(name, CONTENT.length, new ByteArrayInputStream(CONTENT));
                files.acknowledge(NAMES.indexOf(name) + 1);
            }
        });
        recording.forEachCrash(crashed, published -> {
            DiskBlobStore store = open(crashed);
            Set<String> names = new HashSet<>(NAMES.subList(0, published));
            store.list(names::add);
            for (String name : names) {
                try (InputStream blob = store.open(name, 0)) {
                    assertArrayEquals(CONTENT, blob.readAllBytes(), name);
                }
            }
        });
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void everyVisibleBlobIsDurableAfterAFailedWriteOrFlush(@TempDir Path data, @TempDir Path crashed) {
        DiskFault.forEach(fault -> {
            DurableFiles.deleteTree(data);
            FileRecording<Boolean> recording = FileRecording.of(data, true, files -> {
                files.inject(fault);
                DiskBlobStore store = open(data);
                for (String name : NAMES) {
                    fault.retrying(() -> store.size(name) < 0 ? upload(store, name, fault) : name);
                }
            });
            recording.atTheEnd().forEachCrash(crashed, any -> {
                for (String name : NAMES) {
                    try (InputStream blob = open(crashed).open(name, 0)) {
                        assertArrayEquals(CONTENT, blob.readAllBytes(), name);
                    }
                }
            });
        });
    }

    private static String upload(DiskBlobStore store, String name, DiskFault fault) throws Exception {
        try (DiskBlobStore.Staged staged = store.stage(name, CONTENT.length)) {
            staged.append(CONTENT);
            return fault.retrying(staged::publish);
        }
    }
}
