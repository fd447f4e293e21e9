package org.trestle.migration.source;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.csv.TextDecoder;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/**
 * Reads the operator's files through the console client, so that the node's own user needs no permission to read them.
 */
public final class InputFiles {
    private static final int BUFFER_BYTES = 8192;
    private static final int SAMPLE_BYTES = 64;

    private final Terminal terminal;

    public InputFiles(Terminal terminal) {
        this.terminal = terminal;
    }

    /** Opens a file, decompresses it if it is in gzip format, and converts UTF-16 and UTF-32 to UTF-8. */
    public InputStream open(String name) throws IOException, ConsoleException {
        InputStream in = new BufferedInputStream(terminal.open(name), BUFFER_BYTES);
        in.mark(2);
        boolean compressed = in.read() == 0x1f && in.read() == 0x8b;
        in.reset();
        InputStream plain = compressed ? new BufferedInputStream(new GZIPInputStream(in, BUFFER_BYTES)) : in;
        plain.mark(SAMPLE_BYTES);
        Charset encoding = TextDecoder.encoding(plain.readNBytes(SAMPLE_BYTES));
        plain.reset();
        return encoding.equals(StandardCharsets.UTF_8) ? plain : new Utf8TranscodingInput(name, plain, encoding);
    }

    /** Returns the sorted names in a directory, or null if there is no such directory. Names of directories end with a slash. */
    public @Nullable List<String> list(String name) throws IOException, ConsoleException {
        return terminal.list(name);
    }
}
