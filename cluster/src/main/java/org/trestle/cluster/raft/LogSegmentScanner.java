package org.trestle.cluster.raft;

import io.atomix.protocols.raft.storage.log.entry.ConfigurationEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.protocols.raft.storage.system.Configuration;
import io.atomix.utils.serializer.Serializer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.log.LogException;

/** Scans one Atomix log segment up to the first byte that is not part of an intact record. */
final class LogSegmentScanner {
    static final int HEADER = 64;
    static final int VERSION = 1;
    static final int RECORD_HEADER = 4 + 4;
    private static final int SECTOR_BYTES = 512;
    private static final int CHUNK_BYTES = 64 << 10;
    private static final byte[] ZEROS = new byte[4096];
    private static final Serializer ENTRIES = Serializer.using(AtomixSerialization.STORAGE);

    final Path file;
    final long first;
    /** The offset after the last intact record. */
    final int end;

    /** Whether only zeros follow the last intact record. */
    final boolean clean;
    /** Whether the record at {@link #end} is unreadable in a way that no interrupted flush explains. */
    final boolean damaged;

    final long last;
    final long lastTerm;
    final @Nullable Configuration configuration;

    private LogSegmentScanner(Path file, long first, Reading reading, byte[] bytes) {
        this.file = file;
        this.first = first;
        this.end = reading.position;
        this.last = reading.index - 1;
        this.lastTerm = reading.term;
        this.configuration = reading.configuration;
        this.clean = isZero(bytes, end);
        int following = next(bytes, end);
        this.damaged = following > 0 && !hasUnwrittenSector(bytes, end, following);
    }

    /** Returns whether the file has no header, and nothing else but parts of a first entry of this size. */
    static boolean isNeverFlushed(Path file, int entryBytes) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return isZero(in.readNBytes(SECTOR_BYTES), 0) && isZero(read(file), HEADER + RECORD_HEADER + entryBytes);
        }
    }

    /** Records are written over zeros, and the sectors of one flush reach the disk in any order. */
    private static boolean hasUnwrittenSector(byte[] bytes, int from, int to) {
        for (int sector = from - from % SECTOR_BYTES; sector < to; sector += SECTOR_BYTES) {
            if (isZero(Arrays.copyOfRange(bytes, Math.max(from, sector), sector + SECTOR_BYTES), 0)) {
                return true;
            }
        }
        return false;
    }

    static LogSegmentScanner of(Path file, int entryBytes) throws LogException, IOException {
        byte[] bytes = read(file);
        if (bytes.length < HEADER) {
            throw new LogException(
                    file + " is truncated: " + bytes.length + " bytes are fewer than its header." + LogVerifier.ADVICE);
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        int version = in.getInt();
        long id = in.getLong();
        long first = in.getLong();
        int size = in.getInt();
        if (version != VERSION
                || first < 1
                || !file.getFileName().toString().equals(LogDirectory.PREFIX + "-" + id + ".log")) {
            throw new LogException(file + " is damaged at position 0: its header cannot be read." + LogVerifier.ADVICE);
        }
        if (bytes.length < size) {
            throw new LogException(
                    file + " is truncated: " + bytes.length + " of " + size + " bytes are there." + LogVerifier.ADVICE);
        }
        Reading reading = new Reading(first);
        reading.run(bytes, entryBytes);
        return new LogSegmentScanner(file, first, reading, bytes);
    }

    /**
     * Reads the whole file. It reads in chunks, because the JDK would otherwise cache a file-sized buffer for the
     * lifetime of this thread.
     */
    private static byte[] read(Path file) throws IOException {
        byte[] bytes = new byte[Math.toIntExact(Files.size(file))];
        try (InputStream in = Files.newInputStream(file)) {
            for (int at = 0; at < bytes.length; at += CHUNK_BYTES) {
                in.readNBytes(bytes, at, Math.min(CHUNK_BYTES, bytes.length - at));
            }
        }
        return bytes;
    }

    private static final class Reading {
        int position = HEADER;
        long index;
        long term;

        @Nullable
        Configuration configuration;

        Reading(long first) {
            index = first;
        }

        void run(byte[] bytes, int entryBytes) {
            int length;
            while ((length = intact(bytes, position, entryBytes)) > 0) {
                int body = position + RECORD_HEADER;
                Object entry = ENTRIES.decode(Arrays.copyOfRange(bytes, body, body + length));
                if (entry instanceof RaftLogEntry known) {
                    term = known.term();
                }
                if (entry instanceof ConfigurationEntry change) {
                    configuration = new Configuration(index, change.term(), change.timestamp(), change.members());
                }
                index++;
                position = body + length;
            }
        }
    }

    /** Returns the length of the record at {@code position}, or 0 if it is missing or corrupt. */
    private static int intact(byte[] bytes, int position, int entryBytes) {
        try {
            ByteBuffer in = ByteBuffer.wrap(bytes).position(position);
            int length = in.getInt();
            int checksum = in.getInt();
            if (length <= 0 || length > entryBytes || length > in.remaining()) {
                return 0;
            }
            CRC32 crc = new CRC32();
            crc.update(bytes, in.position(), length);
            return (int) crc.getValue() == checksum ? length : 0;
        } catch (BufferUnderflowException end) {
            return 0;
        }
    }

    /**
     * Returns the offset of an intact record that follows a corrupt one, or -1. Relies on the corrupt record's length
     * field.
     */
    private static int next(byte[] bytes, int position) {
        if (position + RECORD_HEADER > bytes.length) {
            return -1;
        }
        int length = ByteBuffer.wrap(bytes).getInt(position);
        if (length <= 0 || length > bytes.length - position - RECORD_HEADER) {
            return -1;
        }
        int following = position + RECORD_HEADER + length;
        return following + RECORD_HEADER <= bytes.length && intact(bytes, following, bytes.length) > 0 ? following : -1;
    }

    /**
     * Returns whether all bytes from {@code from} on are zero. Most of a segment file usually consists of unwritten
     * zeros, so the bytes are compared page by page, which the JDK vectorizes.
     */
    private static boolean isZero(byte[] bytes, int from) {
        for (int i = from; i < bytes.length; i += ZEROS.length) {
            int length = Math.min(ZEROS.length, bytes.length - i);
            if (!Arrays.equals(bytes, i, i + length, ZEROS, 0, length)) {
                return false;
            }
        }
        return true;
    }
}
