package org.trestle.runtime.shell;

import java.io.IOException;
import java.io.OutputStream;

/** A file that is being written for the operator. It appears, complete, only when {@link #finish} succeeds. */
public abstract class AtomicFileOutputStream extends OutputStream {

    /** Moves the file to its final location, and returns its path. */
    public abstract String finish() throws IOException, ConsoleException;

    @Override
    public void write(int octet) throws IOException {
        write(new byte[] {(byte) octet}, 0, 1);
    }

    @Override
    public abstract void write(byte[] bytes, int offset, int length) throws IOException;
}
