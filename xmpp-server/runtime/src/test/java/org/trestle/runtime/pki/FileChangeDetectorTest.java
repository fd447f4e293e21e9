package org.trestle.runtime.pki;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FileChangeDetectorTest {
    @TempDir
    Path folder;

    private FileChangeDetector watch;

    @BeforeEach
    void setUp() throws Exception {
        write("key", "1");
        write("crt", "1");
        watch = new FileChangeDetector(
                () -> List.of(folder.resolve("key"), folder.resolve("crt"), folder.resolve("none")));
        watch.changed();
        assertTrue(watch.changed(), "the files may have changed before the detector started");
        assertFalse(watch.changed());
    }

    private void write(String name, String content) throws Exception {
        Files.writeString(folder.resolve(name), content);
    }

    @Test
    void waitsUntilAllFilesAreStable() throws Exception {
        write("key", "22");
        assertFalse(watch.changed());
        write("crt", "22");
        assertFalse(watch.changed());
        assertTrue(watch.changed());
        assertFalse(watch.changed());
    }

    @Test
    void detectsAReplacedFile() throws Exception {
        write("new", "2");
        Files.setLastModifiedTime(folder.resolve("new"), Files.getLastModifiedTime(folder.resolve("key")));
        Files.move(folder.resolve("new"), folder.resolve("key"), StandardCopyOption.REPLACE_EXISTING);
        assertFalse(watch.changed());
        assertTrue(watch.changed());
    }

    @Test
    void detectsAChangedLinkTarget() throws Exception {
        write("key2", "1");
        Files.delete(folder.resolve("key"));
        Files.createSymbolicLink(folder.resolve("key"), folder.resolve("key2"));
        assertFalse(watch.changed());
        assertTrue(watch.changed());
    }

    @Test
    void detectsDeletedAndCreatedFiles() throws Exception {
        Files.delete(folder.resolve("crt"));
        assertFalse(watch.changed());
        assertTrue(watch.changed());
        write("none", "1");
        assertFalse(watch.changed());
        assertTrue(watch.changed());
    }
}
