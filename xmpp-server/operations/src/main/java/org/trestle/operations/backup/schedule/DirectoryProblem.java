package org.trestle.operations.backup.schedule;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;

/** Why this node cannot write backups to a directory, and what to do about it. */
record DirectoryProblem(String cause, String remedy) {
    /** The package's service has other directories at these places than the operator's shell. */
    private static final Pattern HIDDEN_BY_SYSTEMD = Pattern.compile("/(home|root|run/user|tmp|var/tmp)(/.*)?");

    /** Writes a file to the directory, and deletes it. Returns null if that works. Blocks. */
    static @Nullable DirectoryProblem of(String directory) {
        try {
            Path path = Path.of(directory);
            if (!Files.readAttributes(path, BasicFileAttributes.class).isDirectory()) {
                return new DirectoryProblem("it is not a directory", "choose another path");
            }
            Files.delete(writeProbe(path));
            // Older backups are found by listing the directory.
            path.getFileSystem().provider().checkAccess(path, AccessMode.READ);
            return null;
        } catch (IOException failure) {
            return of(directory, failure);
        } catch (InvalidPathException invalid) {
            return new DirectoryProblem("the path is invalid (" + invalid.getReason() + ")", "choose another path");
        }
    }

    /** Creates a file with a new name. It has content, because a full disk still accepts an empty file. */
    static Path writeProbe(Path directory) throws IOException {
        Path probe = Files.createTempFile(directory, BackupSeries.PREFIX, ".probe");
        try {
            return Files.write(probe, new byte[1], StandardOpenOption.WRITE, StandardOpenOption.SYNC);
        } catch (IOException failure) {
            Files.deleteIfExists(probe);
            throw failure;
        }
    }

    static DirectoryProblem of(String directory, IOException failure) {
        String user = System.getProperty("user.name");
        String hidden = HIDDEN_BY_SYSTEMD.matcher(directory).matches()
                ? "; the package's service cannot see home directories or temporary ones, so use a path below /var/backups there"
                : "";
        if (failure instanceof NoSuchFileException) {
            return new DirectoryProblem(
                    "there is no such directory",
                    "mount a shared volume there, or create it with \"install -d -o " + user + " " + directory + "\""
                            + hidden);
        }
        if (failure instanceof AccessDeniedException) {
            Path closed = closedParent(Path.of(directory));
            return closed == null
                    ? new DirectoryProblem(
                            "permission denied for the user " + user,
                            "run \"chown " + user + " " + directory + "\" and \"chmod u+rwx " + directory + "\"")
                    : new DirectoryProblem(
                            "permission denied for the user " + user + " to enter " + closed,
                            "let that user enter it, or choose another path" + hidden);
        }
        String reason = reasonOf(failure);
        if (reason.contains("Read-only")) {
            return new DirectoryProblem(
                    "the file system is read-only for this node",
                    "mount it for writing; for a systemd service, add ReadWritePaths=-" + directory
                            + " under [Service] with \"systemctl edit trestle\", and restart the node");
        }
        return new DirectoryProblem(
                reason,
                reason.contains("No space") || reason.contains("quota")
                        ? "free space on its file system"
                        : "check the path, and the disk or server of its file system");
    }

    /** The messages of some exceptions consist of nothing but the file's name. */
    static String reasonOf(IOException failure) {
        if (failure instanceof AccessDeniedException) {
            return "permission denied";
        }
        return failure instanceof FileSystemException system && system.getReason() != null
                ? system.getReason()
                : FailureCauses.describe(failure);
    }

    private static @Nullable Path closedParent(Path directory) {
        for (Path parent = directory.getParent(); parent != null; parent = parent.getParent()) {
            if (Files.exists(parent) && !Files.isExecutable(parent)) {
                return parent;
            }
        }
        return null;
    }

    String describe() {
        return cause + "; " + remedy;
    }
}
