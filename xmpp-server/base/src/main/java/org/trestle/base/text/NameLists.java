package org.trestle.base.text;

import java.util.Collection;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Writes a list of names for a message that must stay short, such as "a, b and 7 more". */
public final class NameLists {
    private NameLists() {}

    public static String abbreviate(Collection<String> names, int maxNames) {
        return abbreviate(names, maxNames, name -> name);
    }

    public static <T> String abbreviate(Collection<T> items, int maxNames, Function<T, String> name) {
        String first = items.stream().limit(maxNames).map(name).collect(Collectors.joining(", "));
        return items.size() > maxNames ? first + " and " + (items.size() - maxNames) + " more" : first;
    }
}
