package org.trestle.migration.source;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.IntPredicate;

/** Reads a text byte by byte with one byte of lookahead, and knows the line and column. */
public final class ByteScanner implements Closeable {
    public static final int END = -1;

    /**
     * The maximum nesting depth of values. It is deeper than any real stanza, and protects the recursive parsers from
     * stack overflow.
     */
    private static final int MAX_DEPTH = 256;

    /** The limit for one record, which is held in memory. It leaves room for large avatars and rosters. */
    public static final int MAX_RECORD_BYTES = 16 << 20;

    /** A parsed value takes far more memory than its text, which may have two bytes. */
    private static final int VALUE_OVERHEAD_BYTES = 64;

    private final String file;
    private final InputStream in;
    private final byte[] buffer = new byte[4096];
    private int position;
    private int limit;
    private long line = 1;
    private long column = 1;
    private int recordBytes;

    public ByteScanner(String file, InputStream in) {
        this.file = file;
        this.in = in;
    }

    public int peek() throws IOException {
        if (position == limit) {
            position = 0;
            limit = in.readNBytes(buffer, 0, buffer.length);
        }
        return position < limit ? buffer[position] & 0xFF : END;
    }

    public int next() throws IOException {
        int next = peek();
        if (next == END) {
            throw damaged("the file ends in the middle of a record; it may be truncated");
        }
        if (++recordBytes > MAX_RECORD_BYTES) {
            throw damaged("a record is larger than 16 MiB");
        }
        position++;
        line += next == '\n' ? 1 : 0;
        column = next == '\n' ? 1 : column + 1;
        return next;
    }

    public void startRecord() {
        recordBytes = 0;
    }

    /** Counts a value toward the size of the record, and checks its nesting depth. */
    public void startValue(int depth) throws DamagedInputException {
        recordBytes += VALUE_OVERHEAD_BYTES;
        if (depth > MAX_DEPTH) {
            throw damaged("values are nested more than " + MAX_DEPTH + " levels deep");
        }
    }

    /** Skips white space, and returns the next byte without consuming it. */
    public int peekToken() throws IOException {
        while (peek() == ' ' || peek() == '\n' || peek() == '\t' || peek() == '\r') {
            next();
        }
        return peek();
    }

    /** Consumes the character if it is the next token. */
    public boolean accept(char expected) throws IOException {
        return peekToken() == expected && next() == expected;
    }

    public void expect(char expected) throws IOException {
        if (!accept(expected)) {
            throw unexpected("\"" + expected + "\"");
        }
    }

    /** Consumes bytes while they match. */
    public String take(IntPredicate matches) throws IOException {
        StringBuilder text = new StringBuilder();
        while (peek() != END && matches.test(peek())) {
            text.append((char) next());
        }
        return text.toString();
    }

    public static boolean isDigit(int c) {
        return c >= '0' && c <= '9';
    }

    public static boolean isWordPart(int c) {
        return isDigit(c) || c == '_' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    }

    /**
     * Returns the byte for the escape sequence that consists of a backslash and this letter. These sequences are the
     * same in Lua and Erlang.
     */
    public static int escaped(int letter) {
        int index = "bfnrtv".indexOf(letter);
        return index < 0 ? letter : "\b\f\n\r\t\013".charAt(index);
    }

    public DamagedInputException unexpected(String expected) throws IOException {
        int found = peek();
        if (found == END) {
            return damaged("the file ends where " + expected + " is expected; it may be truncated");
        }
        String shown = found > ' ' && found < 0x7f ? "\"" + (char) found + "\"" : "the byte " + found;
        return damaged("expected " + expected + " but found " + shown);
    }

    public DamagedInputException damaged(String cause) {
        return new DamagedInputException(file, line, column, cause);
    }

    public long line() {
        return line;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
