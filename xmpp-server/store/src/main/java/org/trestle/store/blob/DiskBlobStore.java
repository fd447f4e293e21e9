package org.trestle.store.blob;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.trestle.base.crypto.Digests;
import org.trestle.base.io.DurableFiles;

/**
 * Stores each blob as a file, in a subdirectory that is named after the last two characters of the blob's name. A blob
 * is written in {@code incoming}, flushed and then renamed, so a crash leaves no partial blob.
 */
public final class DiskBlobStore implements BlobStore {
    private static final String INCOMING = "incoming";
    private static final int BUFFER_BYTES = 64 * 1024;

    /** A blob is flushed in steps of this size, because one large flush would stall the flushes of the Raft log. */
    private static final long FLUSH_BYTES = 4 << 20;

    private static final long MIN_RESERVE_BYTES = 256L << 20;
    private static final long MAX_RESERVE_BYTES = 4L << 30;

    private final Path directory;
    private final FreeSpace freeSpace;
    private final Object directoryLock = new Object();
    private final AtomicLong stagedCount = new AtomicLong();

    /** Measures the disk space that blobs may still use. */
    public interface FreeSpace {
        long bytes() throws IOException;
    }

    /** Opens a store, and deletes the incomplete blobs that a crash has left. The directory is created when it is needed. */
    public DiskBlobStore(Path directory, FreeSpace freeSpace) throws IOException {
        this.directory = directory;
        this.freeSpace = freeSpace;
        DurableFiles.deleteTree(directory.resolve(INCOMING));
        DurableFiles.forceDirectories(directory, 0);
    }

    /**
     * Returns a measure of the file system's free space minus a reserve for other data. The reserve is a tenth of the
     * file system's size, but at least 256 MiB and at most 4 GiB.
     */
    public static FreeSpace aboveReserve(Path existing) throws IOException {
        FileStore disk = Files.getFileStore(existing);
        return () -> disk.getUsableSpace()
                - Math.max(MIN_RESERVE_BYTES, Math.min(MAX_RESERVE_BYTES, disk.getTotalSpace() / 10));
    }

    /** Returns how many more bytes the store accepts. */
    public long freeBytes() throws IOException {
        return Math.max(0, freeSpace.bytes());
    }

    private void requireSpace(long bytes) throws IOException {
        if (freeBytes() < bytes) {
            throw new NoSpaceException("the disk has no space for " + bytes + " more bytes of uploads");
        }
    }

    private Path file(String name) {
        return directory
                .resolve(BlobStore.checkName(name).substring(name.length() - 2))
                .resolve(name);
    }

    /** Begins a blob whose content arrives in pieces. The caller must close the result. */
    public Staged stage(String name, long size) throws IOException {
        Path target = file(name);
        requireSpace(size);
        Path incoming = directory.resolve(INCOMING);
        createDirectory(incoming);
        return new Staged(incoming.resolve(name + "." + stagedCount.incrementAndGet()), target, size);
    }

    /** The lock keeps a second upload from relying on a new directory before it is durable. */
    private void createDirectory(Path path) throws IOException {
        synchronized (directoryLock) {
            DurableFiles.createDirectories(path);
        }
    }

    /** A blob that is being written. Only one thread at a time may use it. */
    public final class Staged implements Closeable {
        private final Path temporary;
        private final Path target;
        private final long size;
        private final FileChannel channel;
        private final MessageDigest digest = Digests.sha256();
        private long writtenBytes;
        private long flushedBytes;

        private Staged(Path temporary, Path target, long size) throws IOException {
            this.temporary = temporary;
            this.target = target;
            this.size = size;
            this.channel = FileChannel.open(
                    temporary,
                    Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        }

        public void append(byte[] piece) throws IOException {
            if (piece.length > size - writtenBytes) {
                throw new IOException("the content is longer than its declared size");
            }
            requireSpace(piece.length);
            try {
                ByteBuffer buffer = ByteBuffer.wrap(piece);
                while (buffer.hasRemaining()) {
                    channel.write(buffer);
                }
                digest.update(piece);
                writtenBytes += piece.length;
                if (writtenBytes - flushedBytes >= FLUSH_BYTES) {
                    channel.force(false);
                    flushedBytes = writtenBytes;
                }
            } catch (IOException failure) {
                throw abandon(failure);
            }
        }

        public long writtenBytes() {
            return writtenBytes;
        }

        /** Makes the blob durable and visible, and returns its SHA-256 hash in hexadecimal digits. */
        public String publish() throws IOException {
            if (writtenBytes != size) {
                throw new EOFException("the content ended after " + writtenBytes + " of " + size + " bytes");
            }
            boolean isNew = Files.notExists(target);
            try {
                channel.force(true);
                createDirectory(Objects.requireNonNull(target.getParent()));
                DurableFiles.rename(temporary, target);
            } catch (IOException failure) {
                if (isNew && Files.notExists(temporary)) {
                    target.toFile()
                            .delete(); // Other nodes would count this copy, although a crash can undo its renaming.
                }
                throw abandon(failure);
            }
            return HexFormat.of().formatHex(digest.digest());
        }

        /** Makes every retry fail too, because a second flush would not report the lost write. */
        private IOException abandon(IOException failure) throws IOException {
            channel.close();
            return failure;
        }

        /** Discards the content, unless it has been published. */
        @Override
        public void close() throws IOException {
            channel.close();
            Files.deleteIfExists(temporary);
        }
    }

    @Override
    public void put(String name, long size, InputStream content) throws IOException {
        try (Staged staged = stage(name, size)) {
            while (staged.writtenBytes() < size) {
                byte[] piece = content.readNBytes((int) Math.min(BUFFER_BYTES, size - staged.writtenBytes()));
                if (piece.length == 0) {
                    break;
                }
                staged.append(piece);
            }
            staged.publish();
        }
    }

    @Override
    public InputStream open(String name, long offset) throws IOException {
        return Channels.newInputStream(FileChannel.open(file(name)).position(offset));
    }

    @Override
    public long size(String name) throws IOException {
        try {
            return Files.size(file(name));
        } catch (NoSuchFileException absent) {
            return -1;
        }
    }

    @Override
    public void delete(String name) throws IOException {
        Files.deleteIfExists(file(name));
    }

    @Override
    public void list(Consumer<String> visitor) throws IOException {
        if (!Files.isDirectory(directory)) {
            return;
        }
        try (DirectoryStream<Path> groups = Files.newDirectoryStream(directory, "??")) {
            for (Path group : groups) {
                try (DirectoryStream<Path> files = Files.newDirectoryStream(group)) {
                    for (Path file : files) {
                        String name = file.getFileName().toString();
                        if (NAME.matcher(name).matches()) {
                            visitor.accept(name);
                        }
                    }
                }
            }
        }
    }
}
