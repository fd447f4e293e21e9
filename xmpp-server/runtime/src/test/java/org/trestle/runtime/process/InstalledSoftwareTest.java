package org.trestle.runtime.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.runtime.shell.BuildInfo;

final class InstalledSoftwareTest {
    private static final BuildInfo BUILD = new BuildInfo("2.0.0", "a");
    private static final String JAVA = "Java " + Runtime.version() + " is running, but has been ";

    @TempDir
    Path java;

    private Path classes;
    private InstalledSoftware running;

    @BeforeEach
    void start() throws IOException {
        classes = Files.writeString(Files.createDirectory(java.resolve("lib")).resolve("modules"), "classes");
        Files.writeString(java.resolve("release"), "JAVA_RUNTIME_VERSION=\"17.0.1+1\"");
        running = InstalledSoftware.read(BUILD, java);
    }

    private @Nullable String pending(BuildInfo installed) {
        return running.differenceTo(InstalledSoftware.read(installed, java));
    }

    @Test
    void nothingIsPendingWithoutAnUpdate() {
        assertNull(pending(BUILD));
        assertNull(InstalledSoftware.pendingUpdate());
    }

    @Test
    void anotherBuildOfTrestleIsPending() {
        assertEquals(
                "2.0.0 (commit a) is running, but 2.0.0 (commit b) is installed", pending(new BuildInfo("2.0.0", "b")));
    }

    @Test
    void anotherBuildOfJavaIsPending() throws IOException {
        Files.writeString(java.resolve("release"), "JAVA_RUNTIME_VERSION=\"17.0.1+2\"");
        assertEquals(JAVA + "updated", pending(BUILD));
    }

    @Test
    void aBuildThatItsReleaseFileDoesNotNameIsPending() throws IOException {
        Files.setLastModifiedTime(classes, FileTime.fromMillis(0));
        assertEquals(JAVA + "updated", pending(BUILD));
    }

    /** A directory in place of a file cannot be read, even by root. */
    @Test
    void anUnreadableFileIsNeitherARemovalNorAnUpdate() throws IOException {
        Files.delete(java.resolve("release"));
        Files.createDirectory(java.resolve("release"));
        assertNull(pending(BUILD));

        Path lib = java.resolve("lib");
        assertEquals(new BuildInfo("development", null), BuildInfo.tryRead(lib));
        Files.createDirectory(lib.resolve("build.properties"));
        assertNull(BuildInfo.tryRead(lib));
    }

    @Test
    void aRemovedJavaIsPending() throws IOException {
        Files.delete(classes);
        assertEquals(JAVA + "removed", pending(BUILD));
    }
}
