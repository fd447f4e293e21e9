package org.trestle.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.trestle.base.io.DurableFiles;

/** Ties the node of {@code trestle dev} to its parent process, and its temporary directory to the node. */
final class DevLifetime {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /** Its input is a pipe from this process, which the kernel closes however this process ends. */
    private static final String CLEANUP_SCRIPT = "trap '' HUP INT TERM; read -r _; rm -rf -- \"$1\"";

    private final Path directory;

    @SuppressWarnings("UnusedVariable") // The reference keeps the pipe open.
    private final Process cleanup;

    /** Creates the directory, and the process that deletes it after a crash or SIGKILL. */
    DevLifetime() throws IOException {
        String configured = System.getenv("TMPDIR");
        Path parent =
                Path.of(configured == null || configured.isEmpty() ? System.getProperty("java.io.tmpdir") : configured);
        directory = Files.createTempDirectory(parent.toAbsolutePath().normalize(), "trestle-dev-");
        try {
            // In a session of its own, it survives a signal to the test's whole process group.
            cleanup = new ProcessBuilder(
                            "setsid", "/bin/sh", "-c", CLEANUP_SCRIPT, "trestle-dev-cleanup", directory.toString())
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
        } catch (IOException unavailable) {
            Files.delete(directory);
            throw unavailable;
        }
    }

    Path directory() {
        return directory;
    }

    /** Deletes the directory now, so that it is gone by the time the parent sees this process end. */
    void deleteDirectory() throws IOException {
        DurableFiles.deleteTree(directory);
    }

    /** Blocks until the parent process has ended. The launcher names it, because it may end before Java has started. */
    static void awaitEndOfParent() throws IOException {
        String parent = System.getProperty("trestle.parent", parent());
        while (parent().equals(parent)) {
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    /** Unlike {@link ProcessHandle#parent}, this works if the parent belongs to another user and is hidden. */
    private static String parent() throws IOException {
        String status = Files.readString(Path.of("/proc/self/stat"));
        return status.substring(status.lastIndexOf(')') + 2).split(" ", 3)[1];
    }
}
