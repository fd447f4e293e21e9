package org.trestle.operations.backup;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The lockouts that an operator has asked to lift. A rollback and a settings file leave all others in place. */
public record RestoredAccess(Set<String> names) {
    public static final String OPTION = "--restore-access";

    private static final String ALL = "all";

    /** @param option the value of {@link #OPTION}, or null */
    public static RestoredAccess of(@Nullable String option) {
        return new RestoredAccess(Stream.of((option == null ? "" : option).split(","))
                .map(RestoredAccess::key)
                .filter(name -> !name.isEmpty())
                .collect(Collectors.toSet()));
    }

    public boolean includes(String name) {
        return names.contains(ALL) || names.contains(key(name));
    }

    /** Returns the selected names that are not among those of the lockouts. */
    List<String> unknownAmong(Set<String> lockouts) {
        Set<String> known = lockouts.stream().map(RestoredAccess::key).collect(Collectors.toSet());
        return names.stream()
                .filter(name -> !name.equals(ALL) && !known.contains(name))
                .sorted()
                .toList();
    }

    private static String key(String name) {
        return name.strip().toLowerCase(Locale.ROOT);
    }
}
