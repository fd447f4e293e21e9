package org.trestle.cluster.raft;

import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.journal.JournalSegmentDescriptor;
import io.atomix.utils.serializer.Serializer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.zip.CRC32;
import org.trestle.base.io.DurableFiles;

/**
 * Makes it atomic to replace the log after the installation of a snapshot. Atomix deletes all segments before it appends the
 * first new entry, and its snapshots have no term, so a node that crashed in between could not compare a candidate's log with
 * its own. The new log is therefore first written to this file, which takes precedence over all segments.
 */
final class LogReplacementFile {
    private static final String FILE = LogDirectory.PREFIX + ".next";
    private static final long SEGMENT_ID = 1;
    private static final Serializer ENTRIES = Serializer.using(AtomixSerialization.STORAGE);

    private LogReplacementFile() {}

    /** Writes a segment in Atomix's format, with one entry. */
    static void write(Path directory, int segmentBytes, long index, RaftLogEntry entry) throws IOException {
        byte[] body = ENTRIES.encode(entry);
        CRC32 checksum = new CRC32();
        checksum.update(body);
        ByteBuffer segment = ByteBuffer.allocate(
                        LogSegmentScanner.HEADER + LogSegmentScanner.RECORD_HEADER + body.length)
                .putInt(LogSegmentScanner.VERSION)
                .putLong(SEGMENT_ID)
                .putLong(index)
                .putInt(segmentBytes)
                .putInt(Integer.MAX_VALUE) // The number of entries is not limited.
                .position(LogSegmentScanner.HEADER)
                .putInt(body.length)
                .putInt((int) checksum.getValue())
                .put(body);
        DurableFiles.write(directory.resolve(FILE), segment.array());
    }

    static void delete(Path directory) throws IOException {
        DurableFiles.delete(directory.resolve(FILE));
    }

    /** Completes a replacement of these segments, if a crash has interrupted one. */
    static void recover(Path directory, List<Path> segments) throws IOException {
        Path file = directory.resolve(FILE);
        if (!Files.exists(file)) {
            return;
        }
        try (FileChannel segment = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            ByteBuffer header = ByteBuffer.allocate(LogSegmentScanner.HEADER);
            segment.read(header);
            LogTruncator.erase(segment, segment.size(), new JournalSegmentDescriptor(header.clear()).maxSegmentSize());
        }
        for (Path replaced : segments) {
            DurableFiles.delete(replaced);
        }
        DurableFiles.rename(file, directory.resolve(LogDirectory.PREFIX + "-" + SEGMENT_ID + ".log"));
    }
}
