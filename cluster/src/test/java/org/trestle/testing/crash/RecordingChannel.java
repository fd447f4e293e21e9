package org.trestle.testing.crash;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.util.Set;

/** Stands in for {@link FileChannel} and {@link java.io.FileDescriptor}. A flush is recorded instead of performed. */
public final class RecordingChannel extends FileChannel {
    private final FileChannel file;
    private final Path path;
    private final Object fileKey;

    RecordingChannel(FileChannel file, Path path) throws IOException {
        this.file = file;
        this.path = path;
        this.fileKey = DirectoryObserver.fileKey(path);
        observe();
    }

    public static RecordingChannel open(Path path, OpenOption... options) throws IOException {
        return open(path, Set.of(options));
    }

    public static RecordingChannel open(Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
            throws IOException {
        FileRecording.observe(path, null);
        return new RecordingChannel(FileChannel.open(path, options, attributes), path);
    }

    void observe() throws IOException {
        FileRecording.observe(path, null);
    }

    /** Writes half of the sectors and throws, if this write is to fail. */
    void failIfDue(ByteBuffer source, long position) throws IOException {
        if (FileRecording.failsWrite(path)) {
            int intoSector = (int) ((position + source.remaining() / 2) % DiskChange.SECTOR_BYTES);
            observed(file.write(source.slice().limit(Math.max(0, source.remaining() / 2 - intoSector)), position));
            throw new IOException("Input/output error");
        }
    }

    private <T> T observed(T result) throws IOException {
        observe();
        return result;
    }

    @Override
    public void force(boolean metadata) throws IOException {
        if (!isOpen()) {
            throw new ClosedChannelException();
        }
        FileRecording.observe(path, fileKey);
    }

    public void sync() throws IOException {
        force(true);
    }

    @Override
    public RecordingChannel truncate(long size) throws IOException {
        file.truncate(size);
        return observed(this);
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
        failIfDue(source, position());
        return observed(file.write(source));
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
        failIfDue(source, position);
        return observed(file.write(source, position));
    }

    @Override
    public long write(ByteBuffer[] sources, int offset, int length) throws IOException {
        failIfDue(sources[offset], position());
        return observed(file.write(sources, offset, length));
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long position, long count) throws IOException {
        return observed(file.transferFrom(source, position, count));
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
        return file.read(target);
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        return file.read(target, position);
    }

    @Override
    public long read(ByteBuffer[] targets, int offset, int length) throws IOException {
        return file.read(targets, offset, length);
    }

    @Override
    public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
        return file.transferTo(position, count, target);
    }

    @Override
    public long position() throws IOException {
        return file.position();
    }

    @Override
    public long size() throws IOException {
        return file.size();
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long position, long size) throws IOException {
        return file.map(mode, position, size);
    }

    @Override
    public FileLock lock(long position, long size, boolean shared) throws IOException {
        return file.lock(position, size, shared);
    }

    @Override
    public FileLock tryLock(long position, long size, boolean shared) throws IOException {
        return file.tryLock(position, size, shared);
    }

    @Override
    public RecordingChannel position(long position) throws IOException {
        file.position(position);
        return this;
    }

    @Override
    protected void implCloseChannel() throws IOException {
        file.close();
    }
}
