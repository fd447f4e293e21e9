package org.trestle.operations.migration.source;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/**
 * Reads the operator's files through the console client, so that the node's own user needs no permission to read them.
 */
public final class InputFiles {
    private static final int BUFFER_BYTES = 8192;

    private final Terminal terminal;

    public InputFiles(Terminal terminal) {
        this.terminal = terminal;
    }

    /** Opens a file, and decompresses it if it is in gzip format. */
    public InputStream open(String name) throws IOException, ConsoleException {
        InputStream in = new BufferedInputStream(terminal.open(name), BUFFER_BYTES);
        in.mark(2);
        boolean compressed = in.read() == 0x1f && in.read() == 0x8b;
        in.reset();
        return compressed ? new GZIPInputStream(in, BUFFER_BYTES) : in;
    }

    /** Returns the sorted names in a directory, or null if there is no such directory. Names of directories end with a slash. */
    public @Nullable List<String> list(String name) throws IOException, ConsoleException {
        return terminal.list(name);
    }
}
