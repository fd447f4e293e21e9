package org.trestle.operations.settings;

import com.google.common.collect.ImmutableMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * An entry as the settings file states it.
 *
 * @param unread the reasons why optional references could not be read, by field
 * @param objections the reasons why the files of secrets are ambiguous, by field
 * @param lines the line of each field
 */
record DeclaredEntry(
        String name,
        int line,
        Map<String, List<String>> values,
        Map<String, String> unread,
        Map<String, String> objections,
        Map<String, Integer> lines) {
    DeclaredEntry(String name, int line) {
        this(name, line, new LinkedHashMap<>(), new LinkedHashMap<>(), new LinkedHashMap<>(), new HashMap<>());
    }

    /** Returns an entry that the file does not have. */
    static DeclaredEntry omitted(String name) {
        return new DeclaredEntry(name, 0);
    }

    boolean isInFile() {
        return line > 0;
    }

    DeclaredEntry copy() {
        return new DeclaredEntry(
                name, line, new LinkedHashMap<>(values), new LinkedHashMap<>(unread), objections, lines);
    }

    /** Returns an unmodifiable copy, which needs a fraction of the memory. */
    DeclaredEntry compact() {
        return new DeclaredEntry(
                name,
                line,
                ImmutableMap.copyOf(values),
                ImmutableMap.copyOf(unread),
                ImmutableMap.copyOf(objections),
                Map.copyOf(lines));
    }

    int lineOf(String field) {
        return lines.getOrDefault(field, line);
    }

    /** Omits the values, which include secrets. */
    @Override
    public String toString() {
        return name;
    }
}
