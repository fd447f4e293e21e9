package org.trestle.node.ssh;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.trestle.node.pki.FileArea;
import org.trestle.node.pki.PkiException;

/** An upload to the file area. It is written to a temporary file, which is deleted if the upload is not completed. */
final class Upload implements SeekableByteChannel {
    /** The maximum file size, the same as on the local console. */
    private static final int MOST_BYTES = 16 << 20;

    private static final int MOST_FILES = 200;

    private final FileArea files;
    private final String name;
    private final Path aside;
    private final FileChannel channel;

    Upload(FileArea files, String name) throws IOException, PkiException {
        if (!files.has(name) && files.list().size() >= MOST_FILES) {
            throw new AccessDeniedException(
                    name, null, "the limit of " + MOST_FILES + " files is reached; remove some first");
        }
        this.files = files;
        this.name = name;
        this.aside = files.aside();
        this.channel = FileChannel.open(aside, StandardOpenOption.READ, StandardOpenOption.WRITE);
    }

    /** Moves the completed upload into place. */
    void keep() throws IOException {
        channel.force(true);
        files.keep(aside, name);
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
        if (channel.position() + source.remaining() > MOST_BYTES) {
            throw new FileSystemException(name, null, "the maximum file size is 16 MiB");
        }
        return channel.write(source);
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
        return channel.read(target);
    }

    @Override
    public long position() throws IOException {
        return channel.position();
    }

    @Override
    public SeekableByteChannel position(long position) throws IOException {
        channel.position(position);
        return this;
    }

    @Override
    public long size() throws IOException {
        return channel.size();
    }

    @Override
    public SeekableByteChannel truncate(long size) throws IOException {
        channel.truncate(size);
        return this;
    }

    @Override
    public boolean isOpen() {
        return channel.isOpen();
    }

    @Override
    public void close() throws IOException {
        channel.close();
        Files.deleteIfExists(aside);
    }
}
