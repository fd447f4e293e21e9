package org.trestle.cluster.raft;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogException;
import org.trestle.cluster.log.ReplicatedLogFactory.Start;

/** The directory of one node's log. Verifies that it belongs to this node and locks it against other processes. */
final class LogDirectory {
    static final String PREFIX = "raft";
    private static final String OWNER = "node";
    private static final String LOCK = "lock";

    /** Atomix's copy of {@link #OWNER}, which it writes again. A crash can leave it empty, and Atomix would then never start. */
    private static final String ATOMIX_OWNER = "." + PREFIX + ".lock";

    private final Path path;
    private final FileChannel lockFile;

    private final FlushedIndexFile synced;
    private final CommittedHistoryFile history;
    private final LogVerifier.Found found;

    private LogDirectory(Path path, FileChannel lockFile, LogVerifier.Found found) throws IOException {
        this.path = path;
        this.lockFile = lockFile;
        this.found = found;
        this.synced = new FlushedIndexFile(path);
        this.history = new CommittedHistoryFile(path);
    }

    FlushedIndexFile synced() {
        return synced;
    }

    CommittedHistoryFile history() {
        return history;
    }

    LogVerifier.Found found() {
        return found;
    }

    Path path() {
        return path;
    }

    void close() throws IOException {
        synced.close();
        history.close();
        lockFile.close();
    }

    static LogDirectory open(Path path, NodeId self, Start start, int entryBytes) throws LogException {
        try {
            if (start != Start.RESUME) {
                DurableFiles.createDirectories(path);
            }
            checkOwner(path, self, start);
            FileChannel lockFile =
                    FileChannel.open(path.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            if (lock(lockFile) == null) {
                lockFile.close();
                throw new LogException("the log in " + path + " is in use by another process; stop that one first");
            }
            return checked(path, lockFile, entryBytes);
        } catch (IOException failure) {
            throw new LogException(
                    "cannot open the log in " + path + ": " + failure
                            + "; check that the directory exists and that this " + "user may write to it",
                    failure);
        }
    }

    private static LogDirectory checked(Path path, FileChannel lockFile, int entryBytes)
            throws LogException, IOException {
        boolean usable = false;
        try {
            LogFileNameNormalizer.plain(path);
            Files.deleteIfExists(path.resolve(ATOMIX_OWNER));
            LogDirectory directory = new LogDirectory(path, lockFile, LogVerifier.run(path, entryBytes));
            usable = true;
            return directory;
        } finally {
            if (!usable) {
                lockFile.close();
            }
        }
    }

    private static @Nullable FileLock lock(FileChannel file) throws IOException {
        try {
            return file.tryLock();
        } catch (OverlappingFileLockException thisProcess) {
            return null;
        }
    }

    private static void checkOwner(Path path, NodeId self, Start start) throws IOException, LogException {
        Path marker = path.resolve(OWNER);
        if (Files.exists(marker)) {
            String owner = Files.readString(marker, StandardCharsets.UTF_8).strip();
            if (!owner.equals(self.value())) {
                throw new LogException(
                        "the log in " + path + " belongs to node " + owner + ", not to node " + self
                                + "; a log and its node's identity stay together: put back the identity that belongs to this "
                                + "log, or move the data aside with \"trestle data set-aside\" and join the cluster as a new node");
            }
            return;
        }
        if (start == Start.RESUME) {
            throw new LogException(
                    "there is no log in " + path + ", but this node was a member of a cluster; check that"
                            + " the right volume is mounted. If the log is lost, remove node " + self
                            + " from the cluster on another member, run \"trestle data set-aside\" here, and join this one as a new node");
        }
        DurableFiles.write(marker, (self.value() + "\n").getBytes(StandardCharsets.UTF_8));
    }
}
