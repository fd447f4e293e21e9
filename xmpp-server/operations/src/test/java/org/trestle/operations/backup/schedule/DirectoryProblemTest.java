package org.trestle.operations.backup.schedule;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import org.junit.jupiter.api.Test;

/** The exceptions are those of Linux, because a test that runs as root is denied nothing. */
final class DirectoryProblemTest {
    private static final String DIRECTORY = "/var/backups/trestle";
    private static final String PROBE = DIRECTORY + "/trestle-1.probe";

    @Test
    void eachCauseHasItsOwnRemedy() {
        assertProblem(new NoSuchFileException(DIRECTORY), "no such directory", "install -d -o");
        assertProblem(new AccessDeniedException(PROBE), "permission denied", "chown");
        assertProblem(
                new FileSystemException(PROBE, null, "Read-only file system"),
                "read-only",
                "ReadWritePaths=-" + DIRECTORY);
        assertProblem(new IOException("No space left on device"), "No space", "free space");
        assertProblem(new FileSystemException(PROBE, null, "Stale file handle"), "Stale file handle", "server");
    }

    private static void assertProblem(IOException failure, String cause, String remedy) {
        DirectoryProblem problem = DirectoryProblem.of(DIRECTORY, failure);

        assertTrue(problem.cause().contains(cause), problem::describe);
        assertTrue(problem.remedy().contains(remedy), problem::describe);
        assertFalse(problem.describe().contains(PROBE), problem::describe);
        assertEquals(remedy.startsWith("ReadWritePaths"), problem.remedy().contains("ReadWritePaths"));
    }
}
