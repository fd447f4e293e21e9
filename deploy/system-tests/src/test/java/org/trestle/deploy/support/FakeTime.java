package org.trestle.deploy.support;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Shifts the clock of a process by an offset that is read from a file. Requires Debian's libfaketime. */
public final class FakeTime implements AutoCloseable {
    /** Null if the library is not installed. */
    private static final @Nullable Path LIBRARY = library();

    private final Path file;

    /** Starts with an offset of zero. */
    public FakeTime() throws IOException {
        file = Files.createTempFile("trestle-time", "");
        add(0);
    }

    private static @Nullable Path library() {
        try (Stream<Path> found =
                Files.find(Path.of("/usr/lib"), 3, (path, type) -> path.endsWith("faketime/libfaketime.so.1"))) {
            return found.findFirst().orElse(null);
        } catch (IOException | UncheckedIOException unreadable) {
            return null;
        }
    }

    public static boolean isInstalled() {
        return LIBRARY != null;
    }

    /** Sets the offset of the process's clock. */
    public void add(int seconds) throws IOException {
        Files.writeString(file, String.format(Locale.ROOT, "%+d", seconds));
    }

    /** Returns the command prefix that applies the offset, or an empty list if libfaketime is missing. */
    public List<String> wrapper() {
        // The monotonic clock is not shifted, because it does not jump on real hosts either.
        return LIBRARY == null
                ? List.of()
                : List.of(
                        "env",
                        "LD_PRELOAD=" + LIBRARY,
                        "FAKETIME_TIMESTAMP_FILE=" + file,
                        "FAKETIME_CACHE_DURATION=1",
                        "FAKETIME_DONT_FAKE_MONOTONIC=1",
                        "FAKETIME_FORCE_MONOTONIC_FIX=0");
    }

    @Override
    public void close() throws IOException {
        Files.delete(file);
    }
}
