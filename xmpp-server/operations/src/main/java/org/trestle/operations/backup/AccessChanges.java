package org.trestle.operations.backup;

import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.trestle.admin.backup.AccessKind;
import org.trestle.base.text.NameLists;

/** Names the holders of access that a backup has and the running cluster has taken away, by kind. */
final class AccessChanges {
    /** The most names that are printed for one kind. The rest are counted. */
    private static final int MAX_LISTED_NAMES = 1_000;

    private final Map<AccessKind, Set<String>> names = new EnumMap<>(AccessKind.class);

    void add(AccessKind kind, String name) {
        names.computeIfAbsent(kind, first -> new TreeSet<>()).add(name);
    }

    void remove(AccessKind kind, String name) {
        names.computeIfPresent(kind, (same, all) -> all.remove(name) && all.isEmpty() ? null : all);
    }

    boolean isEmpty() {
        return names.isEmpty();
    }

    /** Returns a text such as {@code disabled users: a@x, b@x; deleted operators: ops}. */
    String describe() {
        return names.entrySet().stream()
                .map(kind -> kind.getKey().label() + ": " + list(kind.getValue()))
                .collect(Collectors.joining("; "));
    }

    private static String list(Set<String> names) {
        return NameLists.abbreviate(names, MAX_LISTED_NAMES);
    }
}
