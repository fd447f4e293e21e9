package org.trestle.testing.crash;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;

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
        super.write(value);
        channel.observe();
    }

    @Override
    public void write(byte[] bytes) throws IOException {
        super.write(bytes);
        channel.observe();
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        super.write(bytes, offset, length);
        channel.observe();
    }

    @Override
    public void setLength(long length) throws IOException {
        super.setLength(length);
        channel.observe();
    }
}
