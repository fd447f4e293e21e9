package org.trestle.base.io;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * File operations that survive a power loss. A file is written under a temporary name, flushed to disk and then
 * renamed.
 */
public final class DurableFiles {

    private static final int PAGE_BYTES = 4 << 10;

    private static final int BUFFER_BYTES = 64 << 10;

    private DurableFiles() {}

    private interface ChannelContent {
        void write(FileChannel channel) throws IOException;
    }

    /** Writes the content of a file. */
    public interface Content {
        void write(OutputStream out) throws IOException;
    }

    /**
     * Atomically replaces {@code file} through a temporary file whose name ends in {@code .new}. The file is readable
     * only by its owner. After a crash it has either the old or the new content, never a part of it.
     */
    public static void write(Path file, byte[] content) throws IOException {
        write(file, out -> out.write(content));
    }

    /** Atomically replaces {@code file} with streamed content, for data that is too large to hold in memory twice. */
    public static void write(Path file, Content content) throws IOException {
        replace(file, channel -> {
            OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel), BUFFER_BYTES);
            content.write(out);
            out.flush();
        });
    }

    /**
     * Atomically replaces a file with a sparse copy, so that the disk has what a reader sees. A flush cannot ensure that: after a
     * failed write, Linux keeps the page in its cache, marks it as clean, and reports the error only once.
     */
    public static void rewrite(Path file) throws IOException {
        try (InputStream in = new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES)) {
            long size = Files.size(file);
            replace(file, copy -> {
                byte[] page = new byte[PAGE_BYTES];
                byte[] zeros = new byte[PAGE_BYTES];
                for (long at = 0; at < size; at += PAGE_BYTES) {
                    ByteBuffer read = ByteBuffer.wrap(page, 0, in.readNBytes(page, 0, PAGE_BYTES));
                    boolean isHole = at + PAGE_BYTES < size && Arrays.equals(page, zeros);
                    while (!isHole && read.hasRemaining()) {
                        copy.write(read, at + read.position());
                    }
                }
            });
        }
    }

    private static void replace(Path file, ChannelContent content) throws IOException {
        Path directory = parent(file);
        createDirectories(directory);
        Path temporary = directory.resolve(file.getFileName() + ".new");
        Files.deleteIfExists(temporary);
        try (FileChannel channel = FileChannel.open(
                temporary,
                java.util.Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
            content.write(channel);
            channel.force(true);
        }
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        force(directory);
    }

    /** Creates a directory and its missing parents. A flushed file is lost with its directory unless that is durable too. */
    public static void createDirectories(Path directory, FileAttribute<?>... attributes) throws IOException {
        if (!Files.isDirectory(directory)) {
            createDirectories(parent(directory), attributes);
            Files.createDirectories(directory, attributes);
            try {
                force(parent(directory));
            } catch (IOException failure) {
                directory.toFile().delete(); // A retry would otherwise take the directory for durable.
                throw failure;
            }
        }
    }

    /** Renames a file or directory. The rename is durable when this returns. */
    public static void rename(Path from, Path to) throws IOException {
        try {
            Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        } catch (AtomicMoveNotSupportedException twoFileSystems) {
            throw new IOException(from + " and " + to + " must be on one file system", twoFileSystems);
        }
        force(parent(to));
    }

    /** Deletes a file and flushes its directory to disk. */
    public static void delete(Path file) throws IOException {
        if (Files.deleteIfExists(file)) {
            force(parent(file));
        }
    }

    /** Deletes a directory recursively. Does nothing if it does not exist. */
    public static void deleteTree(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return;
        }
        List<Path> deepestFirst;
        try (Stream<Path> tree = Files.walk(directory)) {
            deepestFirst = tree.sorted(Comparator.reverseOrder()).toList();
        }
        for (Path path : deepestFirst) {
            Files.delete(path);
        }
        force(parent(directory));
    }

    /**
     * Flushes a directory and its subdirectories down to {@code depth} levels below it, if this user may use them. A process does
     * this at its start, because its predecessor may have renamed or deleted a file and then failed to flush the directory.
     */
    public static void forceDirectories(Path directory, int depth) throws IOException {
        if (!Files.isDirectory(directory) || !Files.isReadable(directory)) {
            return;
        }
        force(directory);
        if (depth > 0) {
            try (DirectoryStream<Path> children = Files.newDirectoryStream(directory, Files::isWritable)) {
                for (Path child : children) {
                    forceDirectories(child, depth - 1);
                }
            }
        }
    }

    /** Flushes a file, or the entries of a directory, to disk. */
    public static void force(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    private static Path parent(Path path) {
        Path parent = path.toAbsolutePath().getParent();
        if (parent == null) {
            throw new IllegalArgumentException(path + " has no directory");
        }
        return parent;
    }
}
