package org.trestle.migration.ejabberd;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.migration.source.ByteScanner;
import org.trestle.migration.source.LuaOrErlangValue;

/** Parses Erlang terms as {@code io:format} prints them. Tuples and lists are not distinguished, nor are atoms, strings and binaries. */
final class ErlangReader implements Closeable {
    private final ByteScanner in;

    ErlangReader(ByteScanner in) {
        this.in = in;
    }

    /** Parses a text that contains a single Erlang term, as found in some columns of ejabberd's SQL database. */
    static LuaOrErlangValue parse(String text) {
        try {
            return new ErlangReader(new ByteScanner(
                            "an Erlang term", new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8))))
                    .term(0);
        } catch (IOException invalid) {
            throw new IllegalArgumentException(invalid.getMessage(), invalid);
        }
    }

    /** Returns the next term of a file in which each ends with a period, or null at the end of the file. */
    @Nullable
    LuaOrErlangValue next() throws IOException {
        in.startRecord();
        while (in.peekToken() == '%') {
            in.take(c -> c != '\n');
        }
        if (in.peekToken() == ByteScanner.END) {
            return null;
        }
        LuaOrErlangValue term = term(0);
        in.expect('.');
        return term;
    }

    long line() {
        return in.line();
    }

    private LuaOrErlangValue term(int depth) throws IOException {
        in.startValue(depth);
        if (in.accept('#')) {
            // Skip the # prefix, so that an Erlang map is read as a flat list of its keys and values.
            in.take(ByteScanner::isWordPart);
        }
        int first = in.peekToken();
        if (first == '{' || first == '[') {
            return sequence(in.next() == '{' ? '}' : ']', depth);
        }
        if (first == '"' || first == '\'') {
            return LuaOrErlangValue.of(quoted());
        }
        if (in.accept('<')) {
            return in.accept('<') ? binary() : processId();
        }
        String word = in.take(c -> ByteScanner.isWordPart(c) || c == '@' || c == '-' || (c == '.' && depth > 0));
        if (word.isEmpty()) {
            throw in.unexpected("a term");
        }
        return LuaOrErlangValue.of(word);
    }

    private LuaOrErlangValue sequence(char end, int depth) throws IOException {
        List<LuaOrErlangValue> items = new ArrayList<>();
        if (in.accept(end)) {
            return LuaOrErlangValue.of(items);
        }
        do {
            items.add(term(depth + 1));
        } while (in.accept(',') || in.accept('|') || (in.accept('=') && in.accept('>')));
        in.expect(end);
        return LuaOrErlangValue.of(items);
    }

    private LuaOrErlangValue processId() throws IOException {
        String id = in.take(c -> ByteScanner.isDigit(c) || c == '.');
        in.expect('>');
        return LuaOrErlangValue.of(id);
    }

    private LuaOrErlangValue binary() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        while (!in.accept('>')) {
            if (in.peekToken() == '"') {
                byte[] text = quoted();
                bytes.writeBytes(
                        in.accept('/') && in.take(ByteScanner::isWordPart).equals("utf8") ? asUtf8(text) : text);
            } else {
                String digits = in.take(ByteScanner::isDigit);
                if (digits.isEmpty() || digits.length() > 3) {
                    throw in.unexpected("a byte");
                }
                bytes.write(Integer.parseInt(digits));
            }
            in.accept(',');
        }
        in.expect('>');
        return LuaOrErlangValue.of(bytes.toByteArray());
    }

    /**
     * Converts the bytes of an Erlang string with the suffix {@code /utf8} to UTF-8. The file is in either UTF-8 or
     * Latin-1, so bytes that are not valid UTF-8 are read as Latin-1.
     */
    private static byte[] asUtf8(byte[] text) {
        boolean valid = Arrays.equals(new String(text, StandardCharsets.UTF_8).getBytes(StandardCharsets.UTF_8), text);
        return valid ? text : new String(text, StandardCharsets.ISO_8859_1).getBytes(StandardCharsets.UTF_8);
    }

    private byte[] quoted() throws IOException {
        int quote = in.next();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (int c = in.next(); c != quote; c = in.next()) {
            bytes.write(c == '\\' ? escape() : c);
        }
        return bytes.toByteArray();
    }

    private int escape() throws IOException {
        if (!ByteScanner.isDigit(in.peek())) {
            int letter = in.next();
            int index = "esd".indexOf(letter);
            return index < 0 ? ByteScanner.escaped(letter) : "\033 \177".charAt(index);
        }
        int value = 0;
        for (int digits = 0; digits < 3 && in.peek() >= '0' && in.peek() <= '7'; digits++) {
            value = value * 8 + in.next() - '0';
        }
        return value;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
