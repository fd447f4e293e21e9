package org.trestle.runtime.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** {@code /proc} serves as a directory in which no user, not even root, can create executable files. */
@EnabledOnOs(OS.LINUX)
final class NativeLibraryDirectoryTest {
    @TempDir
    Path directory;

    @Test
    void choosesFirstDirectoryThatAllowsExecution() throws Exception {
        Path data = directory.resolve("data/native");
        assertEquals(directory, NativeLibraryDirectory.firstExecutable(List.of(directory, data)));
        assertEquals(data, NativeLibraryDirectory.firstExecutable(List.of(Path.of("/proc"), data)));
        assertNull(NativeLibraryDirectory.firstExecutable(List.of(Path.of("/proc/none"), Path.of("/proc"))));
        try (Stream<Path> left = Files.list(data)) {
            assertEquals(0, left.count(), "no file is left behind");
        }
    }
}
