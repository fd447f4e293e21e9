package org.trestle.store.blob;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DiskBlobStoreTest extends BlobStoreConformance {
    @TempDir
    Path directory;

    @Override
    DiskBlobStore newStore() throws IOException {
        return new DiskBlobStore(directory.resolve("blobs"), DiskBlobStore.aboveReserve(directory));
    }

    @Test
    void deletesIncompleteBlobsWhenItOpens() throws Exception {
        try (DiskBlobStore.Staged staged = newStore().stage("0123-abcd", 2)) {
            staged.append(new byte[1]);
            newStore();
            try (Stream<Path> files = Files.walk(directory)) {
                assertEquals(List.of(), files.filter(Files::isRegularFile).toList());
            }
        }
    }
}
