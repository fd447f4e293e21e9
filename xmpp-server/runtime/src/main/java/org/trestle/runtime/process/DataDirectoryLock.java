package org.trestle.runtime.process;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.DurableFiles;
import org.trestle.runtime.shell.NodeProcessProbe;

/** An exclusive lock on the data directory. Two nodes in one directory would corrupt each other's log. */
public final class DataDirectoryLock implements AutoCloseable {

    private final Path path;
    private final FileChannel lock;

    private DataDirectoryLock(Path path, FileChannel lock) {
        this.path = path;
        this.lock = lock;
    }

    /**
     * Locks the directory. If it does not exist, it is created with access for its owner only.
     * The changes that an earlier process has made to it and its direct subdirectories become durable.
     */
    public static DataDirectoryLock acquire(Path path) throws StartException {
        try {
            DurableFiles.createDirectories(
                    path, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            FileChannel channel = FileChannel.open(
                    path.resolve(NodeProcessProbe.LOCK_FILE),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE);
            FileLock held = tryLock(channel);
            if (held == null) {
                String other = holder(channel);
                channel.close();
                throw new StartException("another node is running in " + path + other
                        + ": stop it first, or use another directory (--node DIR, or trestle.data)");
            }
            channel.lock(NodeProcessProbe.PROBED_BYTE, 1, false);
            DurableFiles.forceDirectories(path, 1);
            channel.truncate(0);
            channel.write(
                    ByteBuffer.wrap(Long.toString(ProcessHandle.current().pid()).getBytes(StandardCharsets.US_ASCII)));
            return new DataDirectoryLock(path, channel);
        } catch (AccessDeniedException denied) {
            throw new StartException(
                    "the data directory " + path + " cannot be used: this user (" + System.getProperty("user.name")
                            + ") may not write " + denied.getFile()
                            + "; run as its owner, or use another directory (--node DIR, or trestle.data)",
                    denied);
        } catch (IOException unusable) {
            throw new StartException(
                    "the data directory " + path + " cannot be used: " + unusable.getMessage() + "; "
                            + remedy(path, unusable),
                    unusable);
        }
    }

    /** Never suggests another directory for a failing disk, because the node would start there without its data. */
    static String remedy(Path path, IOException failure) {
        // The JDK has no types for these errors. The launcher fixes the locale of their messages.
        String message = String.valueOf(failure.getMessage());
        if (message.contains("No space left") || message.contains("quota exceeded")) {
            return "free some space on its disk, and start the node again; \"df -h " + path
                    + "\" names the disk, and \"df -i\" shows whether it has run out of inodes";
        }
        if (!Files.isDirectory(path)) {
            return "mount its disk, or use another directory (--node DIR, or trestle.data)";
        }
        return "check that its disk is mounted for writing, and look for errors in the kernel log";
    }

    private static @Nullable FileLock tryLock(FileChannel channel) throws IOException {
        try {
            return channel.tryLock(0, NodeProcessProbe.PROBED_BYTE, false);
        } catch (OverlappingFileLockException inThisProcess) {
            return null;
        }
    }

    private static String holder(FileChannel channel) throws IOException {
        ByteBuffer pid = ByteBuffer.allocate(20);
        channel.read(pid, 0);
        String text = new String(pid.array(), 0, pid.position(), StandardCharsets.US_ASCII).strip();
        return text.isEmpty() ? "" : " (process " + text + ")";
    }

    public Path path() {
        return path;
    }

    @Override
    public void close() {
        try {
            lock.close();
        } catch (IOException unlockedAnyway) {
            return; // The failure is harmless, because the operating system releases the lock when the process exits.
        }
    }
}
