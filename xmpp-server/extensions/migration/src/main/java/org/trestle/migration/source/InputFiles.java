package org.trestle.migration.source;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.apache.commons.io.input.ProxyInputStream;
import org.apache.commons.io.input.ReaderInputStream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TextDecoder;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/**
 * Reads the operator's files through the console client, so that the node's own user needs no permission to read them.
 */
public final class InputFiles {
    private static final int BUFFER_BYTES = 8192;
    private static final byte[] GZIP_MAGIC = {0x1f, (byte) 0x8b};

    private final Terminal terminal;
    private final long maxNameBytes;

    /** @param maxNameBytes the heap in which the parser of one XML file may remember names */
    public InputFiles(Terminal terminal, long maxNameBytes) {
        this.terminal = terminal;
        this.maxNameBytes = maxNameBytes;
    }

    public long maxNameBytes() {
        return maxNameBytes;
    }

    /** Opens a file, decompresses it if it is in gzip format, and converts UTF-16 and UTF-32 to UTF-8. */
    public InputStream open(String name) throws IOException, ConsoleException {
        return openText(name).bytes();
    }

    /** Like {@link #open}, for a format that may declare its own encoding unless the file has a byte order mark. */
    public TextDecoder.Input openText(String name) throws IOException, ConsoleException {
        InputStream in = new BufferedInputStream(terminal.open(name), BUFFER_BYTES);
        boolean compressed = Arrays.equals(peek(in), GZIP_MAGIC);
        TextDecoder.Input text = TextDecoder.open(compressed ? new GZIPInputStream(in, BUFFER_BYTES) : in);
        InputStream utf8 = new BufferedInputStream(
                text.encoding().equals(StandardCharsets.UTF_8) ? text.bytes() : transcode(name, text));
        if (new String(peek(utf8), StandardCharsets.US_ASCII).contains("\0")) {
            utf8.close();
            throw new DamagedInputException(name, "the file is not UTF-8; " + TextDecoder.ADVICE);
        }
        return new TextDecoder.Input(utf8, StandardCharsets.UTF_8, text.isMarked());
    }

    private static byte[] peek(InputStream in) throws IOException {
        in.mark(2);
        byte[] start = in.readNBytes(2);
        in.reset();
        return start;
    }

    private static InputStream transcode(String name, TextDecoder.Input text) throws IOException {
        InputStream utf8 = ReaderInputStream.builder()
                .setReader(new InputStreamReader(text.bytes(), text.encoding().newDecoder()))
                .setCharset(StandardCharsets.UTF_8)
                .get();
        return new ProxyInputStream(utf8) {
            @Override
            protected void handleIOException(IOException failure) throws IOException {
                throw failure instanceof CharacterCodingException
                        ? new DamagedInputException(
                                name, "the file begins in " + text.encoding() + ", but is truncated or damaged")
                        : failure;
            }
        };
    }

    /** Returns the sorted names in a directory, or null if there is no such directory. Names of directories end with a slash. */
    public @Nullable List<String> list(String name) throws IOException, ConsoleException {
        return terminal.list(name);
    }
}
