package org.trestle.cluster.raft;

import io.atomix.protocols.raft.storage.system.Configuration;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.log.LogException;

/**
 * Verifies the whole log before Atomix opens it, because Atomix silently ends the log at the first unreadable record
 * and deletes the later files. This check repairs only what a crash can leave, and logs it.
 *
 * <p>The flushed index tells an unfinished flush from damage, but is left to the kernel's writeback. After a power failure, damage to the
 * entries of about the last 30 s can therefore be taken for an unfinished flush.
 */
final class LogVerifier {
    static final String ADVICE =
            " Move this node's data aside with \"trestle data set-aside\". Then join it to its cluster as a new node,"
                    + " or, if no other node has the data, restore a backup.";

    private static final Logger LOG = LoggerFactory.getLogger(LogVerifier.class);

    private final Path directory;
    private final int entryBytes;

    /** The segments that are deleted if the rest of the log is intact. */
    private final List<Path> leftovers = new ArrayList<>();

    /**
     * The result of the check.
     *
     * @param last the index of the last entry, or 0 in an empty log
     * @param configuration the newest member configuration in the log, if any; in Raft it takes effect as soon as it is
     *     appended, but Atomix forgets it at a restart
     */
    record Found(long last, @Nullable Configuration configuration) {}

    private LogVerifier(Path directory, int entryBytes) {
        this.directory = directory;
        this.entryBytes = entryBytes;
    }

    static Found run(Path directory, int entryBytes) throws LogException {
        try {
            return new LogVerifier(directory, entryBytes).check();
        } catch (AccessDeniedException refused) {
            throw new LogException(
                    "this node's user may not open " + refused.getFile()
                            + ": give it all files of the data directory (chown -R)",
                    refused);
        } catch (IOException failure) {
            throw new LogException("the log in " + directory + " cannot be read: " + failure + "." + ADVICE, failure);
        }
    }

    private Found check() throws LogException, IOException {
        try {
            makeDurable();
        } catch (AccessDeniedException refused) {
            throw refused;
        } catch (IOException failure) {
            throw new LogException(
                    "the log in " + directory + " cannot be written: " + failure
                            + "; check that its disk has free space, look for errors in the kernel log, and start the node again",
                    failure);
        }
        long snapshot = snapshot();
        Found found = verify(withoutCompacted(segments(), snapshot), snapshot);
        for (Path file : leftovers) {
            LOG.warn("{} was being created or deleted when this node stopped, and is not needed; it is deleted", file);
            DurableFiles.delete(file);
        }
        return found;
    }

    /**
     * The last process may have left writes that are only in the page cache, because it was killed or its flush failed. The files
     * that it changed in place are therefore copied. That precedes the check, because the kernel may drop a failed page at any time.
     */
    private void makeDurable() throws IOException {
        DurableFiles.force(directory);
        for (Path file : files(name -> name.equals(TermFile.FILE) || name.equals(FlushedIndexFile.FILE))) {
            DurableFiles.rewrite(file);
        }
        LogReplacementFile.recover(directory, segmentFiles());
        // Atomix's flush of a full segment succeeds if a concurrent flush has received the error, so two segments are
        // in doubt.
        List<Path> segments = segmentFiles();
        for (Path file : segments.subList(Math.max(0, segments.size() - 2), segments.size())) {
            DurableFiles.rewrite(file);
        }
        // The other files were flushed, unless an operator has just restored them.
        for (Path file : files(name -> name.startsWith(LogDirectory.PREFIX))) {
            DurableFiles.force(file);
        }
    }

    private Found verify(List<LogSegmentScanner> segments, long snapshot) throws LogException, IOException {
        if (segments.isEmpty()) {
            if (snapshot > 0 || FlushedIndexFile.read(directory) > 0 || TermFile.read(directory) > 0) {
                throw new LogException(
                        "the files " + LogDirectory.PREFIX + "-*.log are missing in " + directory + "." + ADVICE);
            }
            return new Found(0, null);
        }
        LogSegmentScanner head = segments.get(0);
        if (head.first > snapshot + 1) {
            throw new LogException(head.file + " begins with entry " + head.first + ", and entries " + (snapshot + 1)
                    + " to " + (head.first - 1) + " are missing." + ADVICE);
        }
        for (int i = 0; i + 1 < segments.size(); i++) {
            closed(segments.get(i), segments.get(i + 1));
        }
        LogSegmentScanner newest = segments.getLast();
        meta(segments.stream().mapToLong(segment -> segment.lastTerm).max().orElse(0));
        storedConfiguration();
        newest(newest);
        Configuration configuration = null;
        for (LogSegmentScanner segment : segments) {
            configuration = segment.configuration == null ? configuration : segment.configuration;
        }
        return new Found(newest.last, configuration);
    }

    private List<Path> segmentFiles() throws IOException {
        return files(name -> name.matches(LogDirectory.PREFIX + "-[0-9]+\\.log"));
    }

    /** The deletions of a compaction reach the disk in any order, which leaves gaps that the snapshot covers. */
    private List<LogSegmentScanner> withoutCompacted(List<LogSegmentScanner> segments, long snapshot) {
        for (int i = segments.size() - 1; i > 0; i--) {
            LogSegmentScanner before = segments.get(i - 1);
            if (segments.get(i).first <= snapshot && before.clean && before.last + 1 < segments.get(i).first) {
                segments.subList(0, i).forEach(compacted -> leftovers.add(compacted.file));
                return segments.subList(i, segments.size());
            }
        }
        return segments;
    }

    private List<LogSegmentScanner> segments() throws LogException, IOException {
        List<Path> files = segmentFiles();
        List<LogSegmentScanner> segments = new ArrayList<>();
        for (Path file : files) {
            boolean newest = file.equals(files.getLast());
            long lastBefore = segments.isEmpty() ? 0 : segments.getLast().last;
            if (newest
                    && FlushedIndexFile.read(directory) <= lastBefore
                    && LogSegmentScanner.isNeverFlushed(file, entryBytes)) {
                leftovers.add(file);
            } else {
                segments.add(LogSegmentScanner.of(file, entryBytes));
            }
        }
        segments.sort(Comparator.comparingLong(segment -> segment.first));
        return segments;
    }

    private List<Path> files(java.util.function.Predicate<String> named) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> named.test(file.getFileName().toString()))
                    .sorted(Comparator.comparingLong(LogVerifier::number))
                    .toList();
        }
    }

    private static long number(Path file) {
        String digits = file.getFileName().toString().replaceAll("[^0-9]", "");
        return digits.isEmpty() || digits.length() > 18 ? 0 : Long.parseLong(digits);
    }

    private long snapshot() throws LogException, IOException {
        long newest = 0;
        for (Path file : files(name -> name.endsWith(".snapshot"))) {
            SnapshotFileVerifier scan = SnapshotFileVerifier.of(file);
            newest = scan.complete ? Math.max(newest, scan.index) : newest;
        }
        return newest;
    }

    private void closed(LogSegmentScanner segment, LogSegmentScanner next) throws LogException {
        if (segment.last + 1 == next.first) {
            return;
        }
        if (!segment.clean) {
            throw damaged(segment);
        }
        throw new LogException(segment.file + " ends with entry " + segment.last + " at position " + segment.end
                + ", but " + next.file + " begins with entry " + next.first + "." + ADVICE);
    }

    private void newest(LogSegmentScanner segment) throws LogException, IOException {
        long synced = FlushedIndexFile.read(directory);
        if (segment.damaged || (!segment.clean && segment.last < synced)) {
            throw damaged(segment);
        }
        if (segment.last < synced) {
            throw new LogException(segment.file + " ends with entry " + segment.last + " at position " + segment.end
                    + ", but entries up to " + synced + " were acknowledged." + ADVICE);
        }
        if (!segment.clean) {
            LOG.warn(
                    "{}: the end of the log, from position {}, was being written when this node stopped; it was never "
                            + "acknowledged, and is cut off",
                    segment.file,
                    segment.end);
            try (FileChannel file = FileChannel.open(segment.file, StandardOpenOption.WRITE)) {
                LogTruncator.erase(file, segment.end, file.size());
            }
        }
    }

    private static LogException damaged(LogSegmentScanner segment) {
        return new LogException(segment.file + " is damaged at position " + segment.end + ": entry "
                + (segment.last + 1) + " cannot be read." + ADVICE);
    }

    private void meta(long highestTerm) throws LogException, IOException {
        Path file = directory.resolve(TermFile.FILE);
        long term = TermFile.read(directory);
        if (term < highestTerm) {
            throw new LogException(file + " is damaged at position 0: it says that the term is " + term
                    + ", but there are entries of term " + highestTerm + " in the log." + ADVICE);
        }
    }

    private void storedConfiguration() throws LogException, IOException {
        Path file = directory.resolve(ConfigurationFile.FILE);
        try {
            Configuration stored = ConfigurationFile.read(directory);
            LOG.debug("stored configuration of members: {}", stored);
        } catch (RuntimeException failure) {
            throw new LogException(file + " is damaged: the list of members cannot be read." + ADVICE, failure);
        }
    }
}
