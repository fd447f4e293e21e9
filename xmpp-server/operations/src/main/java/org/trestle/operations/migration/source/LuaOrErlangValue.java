package org.trestle.operations.migration.source;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A parsed Lua or Erlang value. An accessor throws {@link IllegalArgumentException} if the value has another shape, so that an
 * unknown record is skipped and reported.
 *
 * @param scalar the bytes of a string, number, atom or boolean; null for a table, tuple or list
 * @param items the positional elements
 * @param fields the named elements of a Lua table
 */
public record LuaOrErlangValue(
        byte @Nullable [] scalar, List<LuaOrErlangValue> items, Map<String, LuaOrErlangValue> fields) {
    /** Stands for a missing value. It has no elements. */
    public static final LuaOrErlangValue EMPTY = new LuaOrErlangValue(null, List.of(), Map.of());

    public static LuaOrErlangValue of(byte[] scalar) {
        return new LuaOrErlangValue(scalar, List.of(), Map.of());
    }

    public static LuaOrErlangValue of(String scalar) {
        return of(scalar.getBytes(StandardCharsets.UTF_8));
    }

    public static LuaOrErlangValue of(List<LuaOrErlangValue> items) {
        return new LuaOrErlangValue(null, items, Map.of());
    }

    public boolean isScalar() {
        return scalar != null;
    }

    public byte[] bytes() {
        if (scalar == null) {
            throw new IllegalArgumentException("a text is missing or has an unknown form");
        }
        return scalar;
    }

    public String text() {
        return new String(bytes(), StandardCharsets.UTF_8);
    }

    public String textOr(String fallback) {
        return isScalar() ? text() : fallback;
    }

    public boolean is(String text) {
        return isScalar() && text().equals(text);
    }

    public boolean flagOr(boolean fallback) {
        return isScalar() ? is("true") : fallback;
    }

    public long number() {
        return Long.parseLong(text());
    }

    public LuaOrErlangValue get(int index) {
        if (index >= items.size()) {
            throw new IllegalArgumentException("the record has fewer fields than expected");
        }
        return items.get(index);
    }

    /** Returns a named element, or {@link #EMPTY}. */
    public LuaOrErlangValue get(String name) {
        return fields.getOrDefault(name, EMPTY);
    }
}
