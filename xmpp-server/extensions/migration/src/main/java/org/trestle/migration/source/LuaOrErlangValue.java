package org.trestle.migration.source;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A parsed Lua or Erlang value, or a row of an SQL table. An accessor throws {@link IllegalArgumentException} if the value
 * has another shape, so that an unknown record is skipped and reported. A scalar counts as read only when an accessor has
 * understood it, so an unknown value is reported like an unknown field. Not thread-safe.
 */
public final class LuaOrErlangValue implements TrackedInput {
    /** A tool that has rewritten a table may have added ".0" to its numbers. */
    private static final Pattern WHOLE_NUMBER = Pattern.compile("(-?[0-9]{1,18})(\\.0+)?");

    private enum Use {
        NONE,
        /** The value was found by iteration, so its key is data, such as a JID, and not the name of a field. */
        ENTRY,
        FIELD,
        LEFT_OUT,
        READ
    }

    /** The bytes of a string, number, atom or boolean; null for a table, tuple or list. */
    private final byte @Nullable [] scalar;

    private List<LuaOrErlangValue> items;
    private Map<String, LuaOrErlangValue> fields;
    private Use use = Use.NONE;

    /** Names the value in an error message. */
    private String description = "a value";

    private LuaOrErlangValue(
            byte @Nullable [] scalar, List<LuaOrErlangValue> items, Map<String, LuaOrErlangValue> fields) {
        this.scalar = scalar;
        this.items = items;
        this.fields = fields;
    }

    /** Returns a value without elements, which stands for a missing one. */
    public static LuaOrErlangValue empty() {
        return of(List.of());
    }

    public static LuaOrErlangValue of(byte[] scalar) {
        return new LuaOrErlangValue(scalar, List.of(), Map.of());
    }

    public static LuaOrErlangValue of(String scalar) {
        return of(scalar.getBytes(StandardCharsets.UTF_8));
    }

    public static LuaOrErlangValue of(List<LuaOrErlangValue> items) {
        return of(items, Map.of());
    }

    public static LuaOrErlangValue of(List<LuaOrErlangValue> items, Map<String, LuaOrErlangValue> fields) {
        return new LuaOrErlangValue(null, items, fields);
    }

    public boolean isScalar() {
        return scalar != null;
    }

    /** Returns whether the value is missing, is an empty text, or contains only such values. */
    public boolean isEmpty() {
        return scalar == null
                ? fields.isEmpty() && items.stream().allMatch(LuaOrErlangValue::isEmpty)
                : scalar.length == 0;
    }

    public byte[] bytes() {
        if (scalar == null) {
            throw new IllegalArgumentException(description + " is missing or has an unknown form");
        }
        markRead();
        return scalar;
    }

    public String text() {
        return new String(bytes(), StandardCharsets.UTF_8);
    }

    public String textOr(String fallback) {
        return isScalar() ? text() : fallback;
    }

    /** Returns whether the value is this text. Only then does it count as read. */
    public boolean is(String text) {
        boolean equal = Arrays.equals(scalar, text.getBytes(StandardCharsets.UTF_8));
        if (equal) {
            markRead();
        }
        return equal;
    }

    /** Returns the value if it is {@code fallback} or one of the others. Otherwise it stays unread. */
    public String oneOf(String fallback, String... others) {
        return is(fallback)
                ? fallback
                : Arrays.stream(others).filter(this::is).findFirst().orElse(fallback);
    }

    public boolean flagOr(boolean fallback) {
        return is("true") || is("1") || (!is("false") && !is("0") && fallback);
    }

    public long number() {
        Matcher number = WHOLE_NUMBER.matcher(text());
        if (!number.matches()) {
            throw new IllegalArgumentException(description + " is not a whole number");
        }
        return Long.parseLong(number.group(1));
    }

    public long numberOr(long fallback) {
        return isEmpty() ? fallback : number();
    }

    /** Returns the positional elements. */
    public List<LuaOrErlangValue> items() {
        return items;
    }

    public LuaOrErlangValue get(int index) {
        if (index >= items.size()) {
            throw new IllegalArgumentException("the record has fewer fields than expected");
        }
        return items.get(index);
    }

    /** Returns a named element, or an empty value. */
    public LuaOrErlangValue get(String name) {
        LuaOrErlangValue field = Objects.requireNonNullElseGet(fields.get(name), LuaOrErlangValue::empty);
        field.description = name;
        field.raise(Use.FIELD);
        return field;
    }

    /** Returns the named elements of a table whose keys are data. */
    public Map<String, LuaOrErlangValue> entries() {
        fields.values().forEach(entry -> entry.raise(Use.ENTRY));
        return fields;
    }

    /** Returns the keys of a Lua table that represents a set, whose values do not matter. */
    public Set<String> keys() {
        fields.values().forEach(LuaOrErlangValue::markRead);
        return fields.keySet();
    }

    /** Counts the value as read with all that it contains, because the caller has evaluated or reported it as a whole. */
    public void markRead() {
        raise(Use.READ);
    }

    /** Declares that these fields are unnecessary here. The report names them without counting them as skipped. */
    public void leaveOut(String... names) {
        for (String name : names) {
            get(name).raise(Use.LEFT_OUT);
        }
    }

    private void raise(Use to) {
        use = to.compareTo(use) > 0 ? to : use;
    }

    /** Turns an Erlang record, a tuple of a tag and these fields, into named elements. Further fields get their numbers as names. */
    public LuaOrErlangValue asRecord(List<String> names) {
        get(names.size());
        fields = new LinkedHashMap<>();
        for (int i = 1; i < items.size(); i++) {
            fields.put(i <= names.size() ? names.get(i - 1) : "number " + i, items.get(i));
        }
        items = List.of();
        return this;
    }

    /** Turns an Erlang property list into named elements. As in Erlang, a bare atom is true, and the first of two properties counts. */
    public LuaOrErlangValue asProperties() {
        fields = new LinkedHashMap<>(fields);
        for (LuaOrErlangValue property : items) {
            if (property.isScalar()) {
                fields.putIfAbsent(property.text(), of("true"));
            } else if (property.items.size() == 2) {
                fields.putIfAbsent(property.get(0).text(), property.get(1));
            } else {
                throw new IllegalArgumentException("a list of options has an unknown form");
            }
        }
        items = List.of();
        return this;
    }

    /** Replaces a field that holds a text by the value that the text encodes, and returns that value. */
    public LuaOrErlangValue decode(String name, Function<String, LuaOrErlangValue> parser) {
        fields.put(name, parser.apply(get(name).text()));
        return get(name);
    }

    @Override
    public void listUnread(Consumer<String> unread, Consumer<String> leftOut) {
        listUnread("", unread, leftOut);
    }

    private void listUnread(String path, Consumer<String> unread, Consumer<String> leftOut) {
        if (use == Use.READ) {
            return;
        }
        if (scalar != null && scalar.length > 0) {
            unread.accept(path.isEmpty() ? "without a name" : path);
        }
        items.forEach(item -> item.listUnread(path, unread, leftOut));
        fields.forEach((name, field) -> {
            if (field.use == Use.READ || field.isEmpty()) {
                return;
            }
            String fieldPath = path.isEmpty() ? name : path + "." + name;
            switch (field.use) {
                case NONE -> unread.accept(fieldPath);
                case LEFT_OUT -> leftOut.accept(fieldPath);
                case ENTRY -> field.listUnread(path, unread, leftOut);
                default -> field.listUnread(fieldPath, unread, leftOut);
            }
        });
    }
}
