package org.trestle.admin.ssh;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.trestle.runtime.pki.PkiDirectory;
import org.trestle.runtime.pki.PkiException;

/**
 * A file that is being uploaded over SFTP. It is written to a temporary file, which is deleted if the upload is not
 * completed.
 */
final class SftpUploadFile implements SeekableByteChannel {
    /** The maximum file size, the same as on the local console. */
    private static final int MAX_FILE_BYTES = 16 << 20;

    private static final int MAX_FILES = 200;

    private final PkiDirectory files;
    private final String name;
    private final Path temporaryFile;
    private final FileChannel channel;
    private long writtenBytes;
    private boolean failed;

    SftpUploadFile(PkiDirectory files, String name) throws IOException, PkiException {
        if (!files.has(name) && files.list().size() >= MAX_FILES) {
            throw new AccessDeniedException(
                    name, null, "the limit of " + MAX_FILES + " files is reached; remove some first");
        }
        this.files = files;
        this.name = name;
        this.temporaryFile = files.temporaryFile();
        this.channel = FileChannel.open(temporaryFile, StandardOpenOption.READ, StandardOpenOption.WRITE);
    }

    /**
     * Renames the temporary file to its final name. Fails if a write has failed, or if the client left gaps in the
     * file, as a resumed upload does.
     */
    void commit() throws IOException {
        if (failed || writtenBytes < channel.size()) {
            throw new AccessDeniedException(name, null, "only complete files can be uploaded");
        }
        channel.force(true);
        files.keep(temporaryFile, name);
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
        boolean failedBefore = failed;
        // Mark the upload as failed until this write succeeds, in case it throws.
        failed = true;
        if (channel.position() + source.remaining() > MAX_FILE_BYTES) {
            throw new FileSystemException(name, null, "the maximum file size is 16 MiB");
        }
        int length = source.remaining();
        while (source.hasRemaining()) {
            channel.write(source);
        }
        writtenBytes += length;
        failed = failedBefore;
        return length;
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
        Files.deleteIfExists(temporaryFile);
    }
}
