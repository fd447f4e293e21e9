package org.trestle.cluster.raft;

import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.atomix.protocols.raft.storage.snapshot.SnapshotDescriptor;
import io.atomix.protocols.raft.storage.snapshot.SnapshotReader;
import io.atomix.protocols.raft.storage.snapshot.SnapshotWriter;
import io.atomix.storage.StorageException;
import io.atomix.storage.buffer.Buffer;
import io.atomix.storage.buffer.FileBuffer;
import io.atomix.storage.buffer.HeapBuffer;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.log.StateMachine;

/**
 * A snapshot that is streamed to a file in Atomix's format. Atomix alone holds up to three copies of a snapshot in
 * memory while creating or receiving it. Chunks from a leader are appended as they arrive. For a local snapshot, Atomix
 * writes its sessions, and a separate thread appends the state while further commands are applied.
 */
final class SnapshotOnDisk extends Snapshot {
    /**
     * The byte offsets of three fields in Atomix's snapshot file: the flag that marks the snapshot as complete, the
     * length of the content, and the length of the state machine's data.
     */
    private static final int LOCKED_AT = 20;

    private static final int CONTENT_AT = SnapshotDescriptor.BYTES;
    private static final int PART_AT = CONTENT_AT + 4;

    /**
     * A snapshot that is being received is flushed to disk after this many bytes, so that the final flush does not
     * block the Raft thread for long.
     */
    private static final int FLUSH = 8 << 20;

    private final SnapshotFiles files;
    private final Path finalFile;
    private Path file;
    private final FileChannel channel;
    private StateMachine.@Nullable Image state;
    private volatile CompletableFuture<Void> written = CompletableFuture.completedFuture(null);
    private long unflushed;
    private boolean isLocal;

    /** Writes to {@code file}, which is renamed to {@code finalFile} on completion. */
    SnapshotOnDisk(SnapshotFiles files, SnapshotDescriptor descriptor, Path file, Path finalFile) {
        super(descriptor, files);
        this.finalFile = finalFile;
        this.files = files;
        this.file = file;
        try {
            channel = FileChannel.open(
                    file,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.TRUNCATE_EXISTING,
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE);
            ByteBuffer header = ByteBuffer.allocate(PART_AT)
                    .putLong(descriptor.index())
                    .putLong(descriptor.timestamp())
                    .putInt(descriptor.version());
            channel.write(header.rewind());
        } catch (IOException failure) {
            throw files.writeFailed(failure);
        }
    }

    @Override
    public SnapshotWriter openWriter() {
        return openWriter(new SnapshotWriter(HeapBuffer.allocate(4096, Integer.MAX_VALUE), this), descriptor);
    }

    /**
     * Appends the writer's content to the file. It is either a chunk from the leader or Atomix's part of a local
     * snapshot.
     */
    @Override
    protected void closeWriter(SnapshotWriter writer) {
        super.closeWriter(writer);
        state = files.captured();
        byte[] piece = new byte[writer.buffer().position()];
        writer.buffer().read(0, piece, 0, piece.length);
        try {
            write(ByteBuffer.wrap(piece));
            if (state == null) {
                files.receivedBytes(piece.length);
            }
            unflushed += piece.length;
            if (unflushed >= FLUSH) {
                unflushed = 0;
                channel.force(false);
            }
        } catch (IOException failure) {
            throw files.writeFailed(failure);
        }
    }

    private void write(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            channel.write(bytes);
        }
    }

    @Override
    public Snapshot persist() {
        StateMachine.Image image = state;
        state = null;
        isLocal = image != null;
        if (image == null) {
            try {
                finish();
            } catch (IOException failure) {
                throw files.writeFailed(failure);
            }
        } else {
            written = files.inBackground(() -> {
                append(image);
                finish();
            });
        }
        return this;
    }

    private void append(StateMachine.Image image) throws IOException {
        long header = channel.position();
        channel.position(header + SnapshotBody.HEADER);
        OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel), 1 << 16);
        byte[] fields = SnapshotBody.write(image, out);
        out.flush();
        channel.write(ByteBuffer.wrap(fields), header);
        channel.write(ByteBuffer.allocate(4).putInt(0, (int) (channel.position() - PART_AT - 4)), PART_AT);
    }

    private void finish() throws IOException {
        channel.write(ByteBuffer.allocate(4).putInt(0, (int) (channel.position() - CONTENT_AT - 4)), CONTENT_AT);
        channel.force(true);
    }

    /**
     * Marks the snapshot as complete and flushes it to disk. Atomix calls this method ten seconds after
     * {@link #persist}, and deletes the log entries that the snapshot covers immediately afterwards. A local snapshot is
     * abandoned instead if other members may still need those entries.
     */
    @Override
    public Snapshot complete() {
        written.join();
        if (isLocal && !files.mayReplaceLog()) {
            close();
            delete();
            return this;
        }
        try {
            channel.write(ByteBuffer.wrap(new byte[] {1}), LOCKED_AT);
            channel.force(true);
            channel.close();
            // Rename the file to its final name, unless a snapshot at this or a later index already exists. In that
            // case, Atomix deletes this snapshot.
            if (!files.has(index())) {
                file = Files.move(file, finalFile, StandardCopyOption.ATOMIC_MOVE);
                DurableFiles.force(finalFile.resolveSibling(""));
            }
        } catch (IOException failure) {
            throw files.writeFailed(failure);
        }
        return super.complete();
    }

    @Override
    public SnapshotReader openReader() {
        Buffer buffer = FileBuffer.allocate(file.toFile(), SnapshotDescriptor.BYTES);
        SnapshotDescriptor stored = new SnapshotDescriptor(buffer);
        int length = buffer.position(CONTENT_AT).readInt();
        return openReader(new SnapshotReader(buffer.mark().limit(PART_AT + length), this), stored);
    }

    @Override
    public boolean isPersisted() {
        return true;
    }

    @Override
    public void close() {
        try {
            channel.close();
        } catch (IOException failure) {
            throw new StorageException(failure);
        }
    }

    @Override
    public void delete() {
        try {
            Files.deleteIfExists(file);
        } catch (IOException failure) {
            throw new StorageException(failure);
        }
    }
}
