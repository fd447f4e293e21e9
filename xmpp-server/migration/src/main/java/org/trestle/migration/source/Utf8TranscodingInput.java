package org.trestle.migration.source;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/** Presents a text in UTF-16 or UTF-32 as UTF-8. The result begins with a byte order mark, which overrides any encoding that the text declares. */
final class Utf8TranscodingInput extends InputStream {
    private static final int BUFFER_CHARS = 4096;
    private static final char BYTE_ORDER_MARK = '\uFEFF';

    private final String name;
    private final Charset encoding;
    private final Reader text;
    private ByteBuffer pending = StandardCharsets.UTF_8.encode(String.valueOf(BYTE_ORDER_MARK));
    private boolean started;
    private long line = 1;

    Utf8TranscodingInput(String name, InputStream in, Charset encoding) {
        this.name = name;
        this.encoding = encoding;
        this.text = new InputStreamReader(in, encoding.newDecoder());
    }

    @Override
    public int read() throws IOException {
        return fill() ? pending.get() & 0xFF : -1;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
        if (length > 0 && !fill()) {
            return -1;
        }
        int count = Math.min(length, pending.remaining());
        pending.get(buffer, offset, count);
        return count;
    }

    /** Returns false at the end of the text. */
    private boolean fill() throws IOException {
        while (!pending.hasRemaining()) {
            char[] chars = new char[BUFFER_CHARS];
            int count;
            try {
                // The decoder never splits a surrogate pair between two reads of this size.
                count = text.read(chars);
            } catch (CharacterCodingException invalid) {
                throw new DamagedInputException(
                        name,
                        line,
                        1,
                        "the file begins in " + encoding + ", but is truncated or damaged after this line");
            }
            if (count < 0) {
                return false;
            }
            int from = !started && chars[0] == BYTE_ORDER_MARK ? 1 : 0;
            started = true;
            CharBuffer decoded = CharBuffer.wrap(chars, from, count - from);
            line += decoded.chars().filter(each -> each == '\n').count();
            pending = StandardCharsets.UTF_8.encode(decoded);
        }
        return true;
    }

    @Override
    public void close() throws IOException {
        text.close();
    }
}
