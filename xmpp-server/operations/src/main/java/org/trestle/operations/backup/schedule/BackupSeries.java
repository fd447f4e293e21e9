package org.trestle.operations.backup.schedule;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.NodeId;
import org.trestle.operations.backup.BackupCreator;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.blob.DiskBlobStore;

/** The backups of one cluster at one destination. It never touches a file of another series. All methods block. */
final class BackupSeries {
    static final String PREFIX = "trestle-";

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final BackupDestination destination;
    private final String series;
    private final Path dataDirectory;

    BackupSeries(BackupDestination destination, String series, Path dataDirectory) {
        this.destination = destination;
        this.series = series;
        this.dataDirectory = dataDirectory;
    }

    /** Returns the name of the backup that begins at a time. Names sort by time. */
    String nameAt(Instant time) {
        return PREFIX + series + "-" + TIME.format(time);
    }

    /** Writes a backup, and reads it back from the destination. A backup that cannot be read is deleted. */
    BackupCreator.Written add(String name, BackupCreator creator, BackupSchedule schedule, NodeId node)
            throws IOException, ConsoleException {
        // The name is constant, so the next attempt replaces the file that a crash has left behind.
        Path unfinished = destination.workDirectory().resolve(PREFIX + node + ".part");
        BackupCreator.Written written;
        Files.deleteIfExists(unfinished);
        try {
            try (FileChannel file = FileChannel.open(
                    unfinished,
                    Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
                written = creator.write(
                        keepingReserve(Channels.newOutputStream(file)), schedule.passphrase(), schedule.includesS3());
                file.force(true);
            }
            destination.publish(unfinished, name);
        } finally {
            Files.deleteIfExists(unfinished);
        }
        try (InputStream stored = destination.open(name)) {
            BackupCreator.verify(stored, schedule.passphrase());
        } catch (IOException unreadable) {
            destination.delete(name);
            throw new IOException(
                    "the new backup could not be read back: " + FailureCauses.describe(unreadable), unreadable);
        }
        return written;
    }

    /** Returns a stream that fails before it fills the disk of the Raft log and the store. */
    private OutputStream keepingReserve(OutputStream file) throws IOException {
        if (!Files.getFileStore(destination.workDirectory()).equals(Files.getFileStore(dataDirectory))) {
            return file;
        }
        DiskBlobStore.FreeSpace space = DiskBlobStore.aboveReserve(dataDirectory);
        return new FilterOutputStream(file) {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                if (space.bytes() < length) {
                    throw new IOException("the disk has reached the reserve for the node's other data");
                }
                out.write(bytes, offset, length);
            }
        };
    }

    /**
     * Keeps {@code keep} backups, counting back from {@code latest}, and also {@code latestComplete}. Backups with later
     * names were taken by a clock that was ahead, and are neither counted nor deleted. Returns the number of deleted
     * backups.
     */
    int prune(int keep, String latest, String latestComplete) throws IOException {
        Pattern own = Pattern.compile(Pattern.quote(PREFIX + series) + "-\\d{8}-\\d{6}");
        List<String> surplus = destination.names().stream()
                .filter(own.asMatchPredicate())
                .filter(name -> name.compareTo(latest) <= 0)
                .sorted(Comparator.reverseOrder())
                .skip(keep)
                .filter(name -> !name.equals(latestComplete))
                .toList();
        for (String name : surplus) {
            destination.delete(name);
        }
        return surplus.size();
    }

    /** Returns the number of backups beyond {@code keep}. */
    long excess(int keep) throws IOException {
        return Math.max(
                0,
                destination.names().stream()
                                .filter(name -> name.startsWith(PREFIX + series + "-"))
                                .count()
                        - keep);
    }
}
