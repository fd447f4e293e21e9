package org.trestle.testing.crash;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;

/** Stands in for the {@link RandomAccessFile} of Atomix. */
public final class RecordingRandomAccessFile extends RandomAccessFile {
    private final RecordingChannel channel;

    public RecordingRandomAccessFile(File file, String mode) throws IOException {
        super(file, mode);
        channel = new RecordingChannel(getChannel(), file.toPath());
    }

    /** Replaces {@link #getChannel} and {@link #getFD}, which are final. */
    public RecordingChannel recordingChannel() {
        return channel;
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value});
    }

    @Override
    public void write(byte[] bytes) throws IOException {
        write(bytes, 0, bytes.length);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        channel.failIfDue(ByteBuffer.wrap(bytes, offset, length), getFilePointer());
        super.write(bytes, offset, length);
        channel.observe();
    }

    @Override
    public void setLength(long length) throws IOException {
        channel.failIfDue(ByteBuffer.allocate(0), 0);
        super.setLength(length);
        channel.observe();
    }
}
