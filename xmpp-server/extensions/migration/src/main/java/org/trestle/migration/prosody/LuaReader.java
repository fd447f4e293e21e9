package org.trestle.migration.prosody;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.migration.source.ByteScanner;
import org.trestle.migration.source.LuaOrErlangValue;

/** Parses the Lua literals that Prosody writes. A {@code .dat} file is {@code return VALUE;}, and a {@code .list} file repeats {@code item(VALUE);}. */
final class LuaReader implements Closeable {
    /** The field name that represents the Lua table key {@code false}. Prosody stores metadata under this key. */
    static final String METADATA = "\0false";

    private final ByteScanner in;

    LuaReader(ByteScanner in) {
        this.in = in;
    }

    /** Returns the next value of the file, or null at its end. */
    @Nullable
    LuaOrErlangValue next() throws IOException {
        in.startRecord();
        if (in.peekToken() == ByteScanner.END) {
            return null;
        }
        String keyword = in.take(ByteScanner::isWordPart);
        if (!keyword.equals("return") && !keyword.equals("item")) {
            throw in.damaged("a record must start with \"return\" or \"item\"");
        }
        boolean parenthesized = in.accept('(');
        LuaOrErlangValue value = value(0);
        if (parenthesized) {
            in.expect(')');
        }
        in.accept(';');
        return value;
    }

    /** Evaluates a value as a condition. In Lua, every value except {@code nil} and {@code false} is true. */
    static boolean isTrue(LuaOrErlangValue value) {
        value.markRead();
        return value.isScalar() ? !value.is("false") : !value.isEmpty();
    }

    long line() {
        return in.line();
    }

    private LuaOrErlangValue value(int depth) throws IOException {
        in.startValue(depth);
        int first = in.peekToken();
        if (first == '{') {
            return table(depth);
        }
        if (first == '"' || first == '\'') {
            return string(in.next());
        }
        String word = in.take(c -> ByteScanner.isWordPart(c) || c == '.' || c == '-' || c == '+');
        if (word.isEmpty()) {
            throw in.unexpected("a value");
        }
        return word.equals("nil") ? LuaOrErlangValue.empty() : LuaOrErlangValue.of(word);
    }

    private LuaOrErlangValue table(int depth) throws IOException {
        in.expect('{');
        List<LuaOrErlangValue> items = new ArrayList<>();
        Map<String, LuaOrErlangValue> fields = new LinkedHashMap<>();
        while (!in.accept('}')) {
            if (in.accept('[')) {
                boolean quoted = in.peekToken() == '"' || in.peekToken() == '\'';
                String key = value(depth + 1).textOr("");
                in.expect(']');
                in.expect('=');
                LuaOrErlangValue value = value(depth + 1);
                if (!quoted && key.equals(Integer.toString(items.size() + 1))) {
                    items.add(value);
                } else {
                    fields.put(!quoted && key.equals("false") ? METADATA : key, value);
                }
            } else {
                LuaOrErlangValue value = value(depth + 1);
                if (in.accept('=')) {
                    fields.put(value.textOr(""), value(depth + 1));
                } else {
                    items.add(value);
                }
            }
            if (!in.accept(';') && !in.accept(',') && in.peekToken() != '}') {
                throw in.unexpected("\";\" or \"}\"");
            }
        }
        return LuaOrErlangValue.of(items, fields);
    }

    private LuaOrErlangValue string(int quote) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (int c = in.next(); c != quote; c = in.next()) {
            bytes.write(c == '\\' ? escape() : c);
        }
        return LuaOrErlangValue.of(bytes.toByteArray());
    }

    private int escape() throws IOException {
        if (!ByteScanner.isDigit(in.peek())) {
            int letter = in.next();
            return letter == 'a' ? 7 : ByteScanner.escaped(letter);
        }
        int value = 0;
        for (int digits = 0; digits < 3 && ByteScanner.isDigit(in.peek()); digits++) {
            value = value * 10 + in.next() - '0';
        }
        return value;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
