package org.trestle.cluster.raft;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.raft.CommittedHistory.Span;

/**
 * Stores the {@link CommittedHistory} beside the log, because snapshots replace the entries and Raft forgets its commit
 * index at a restart. Each span has a slot with its own checksum. The file is written without fsync: a power failure may
 * lose or shorten spans, but leaves no wrong one. Releases that do not know the file ignore it, which leaves a gap.
 * Confined to the Raft thread, except for {@link #latest}.
 *
 * <p>A shortened span can hide a difference within its entries, but cannot cause a false alarm. A leader that is resumed from a snapshot of
 * its memory may continue its term, which is found only while one member's log still has the index of the other's last entry.
 */
final class CommittedHistoryFile implements AutoCloseable {
    static final String FILE = "history";

    private static final int SLOT_BYTES = 64;

    private record Stored(int slot, Span span) {}

    private final FileChannel file;
    private final Deque<Stored> stored = new ArrayDeque<>();
    private final Deque<Integer> freeSlots = new ArrayDeque<>();
    private volatile @Nullable Span latest;

    CommittedHistoryFile(Path directory) throws IOException {
        file = FileChannel.open(
                directory.resolve(FILE), StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
        List<Stored> found = new ArrayList<>();
        long size = file.size();
        for (int slot = 0; slot < CommittedHistory.MAX_SPANS; slot++) {
            Span span = (long) slot * SLOT_BYTES < size ? read(slot) : null;
            if (span == null) {
                freeSlots.add(slot);
            } else {
                found.add(new Stored(slot, span));
            }
        }
        found.sort(Comparator.comparingLong(each -> each.span().first()));
        stored.addAll(found);
        publish();
    }

    CommittedHistory history() {
        return new CommittedHistory(stored.stream().map(Stored::span).toList());
    }

    /** Returns the span of the last committed entry, or null if none is known. Thread-safe. */
    @Nullable
    Span latest() {
        return latest;
    }

    /** Returns the index of the last committed entry, or 0 if none is known. */
    long lastIndex() {
        Span span = latest;
        return span == null ? 0 : span.last();
    }

    /** Adds committed entries that follow all known ones. */
    void add(Span span) throws IOException {
        Stored newest = stored.peekLast();
        if (newest != null && newest.span().term() == span.term()) {
            replaceNewest(newest.span().through(span.last(), span.lastAt()));
        } else {
            int slot = freeSlots.isEmpty() ? stored.removeFirst().slot() : freeSlots.remove();
            stored.add(new Stored(slot, span));
            write(slot, span);
        }
        publish();
    }

    /** Forgets the entries after {@code index}. */
    void truncate(long index) throws IOException {
        while (!stored.isEmpty() && stored.getLast().span().first() > index) {
            int slot = stored.removeLast().slot();
            file.write(ByteBuffer.allocate(SLOT_BYTES), (long) slot * SLOT_BYTES);
            freeSlots.add(slot);
        }
        if (!stored.isEmpty() && stored.getLast().span().last() > index) {
            replaceNewest(stored.getLast().span().through(index, CommittedHistory.UNKNOWN_TIME));
        }
        file.force(false);
        publish();
    }

    private void replaceNewest(Span span) throws IOException {
        int slot = stored.removeLast().slot();
        stored.add(new Stored(slot, span));
        write(slot, span);
    }

    private void publish() {
        latest = stored.isEmpty() ? null : stored.getLast().span();
    }

    private @Nullable Span read(int slot) throws IOException {
        byte[] bytes = new byte[SLOT_BYTES];
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        boolean intact = file.read(buffer, (long) slot * SLOT_BYTES) == SLOT_BYTES
                && buffer.getInt(Span.BYTES) == checksum(bytes);
        return intact ? Span.read(new DataInputStream(new ByteArrayInputStream(bytes))) : null;
    }

    private void write(int slot, Span span) throws IOException {
        ByteArrayOutputStream fields = new ByteArrayOutputStream(Span.BYTES);
        span.write(new DataOutputStream(fields));
        byte[] bytes = fields.toByteArray();
        file.write(
                ByteBuffer.allocate(SLOT_BYTES)
                        .put(bytes)
                        .putInt(checksum(bytes))
                        .clear(),
                (long) slot * SLOT_BYTES);
    }

    private static int checksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, Span.BYTES);
        return (int) crc.getValue();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
