package org.trestle.xmpp.session;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The values of one session's {@linkplain SessionAttribute attributes}. They are kept in encoded form, which preserves those that
 * this release does not know. Confined to the session's event loop.
 */
public final class SessionAttributes {
    private final Map<String, String> entriesByName = new HashMap<>(4);

    public <T> T get(SessionAttribute<T> attribute) {
        return attribute.decode(entriesByName.get(attribute.name()));
    }

    /** Stores a value without replicating it, and returns whether it differs from the previous one. */
    public <T> boolean put(SessionAttribute<T> attribute, T value) {
        String entry = attribute.encode(value);
        String previous =
                entry == null ? entriesByName.remove(attribute.name()) : entriesByName.put(attribute.name(), entry);
        return !Objects.equals(previous, entry);
    }

    /** Stores or, for null, removes a text under a name that no {@link SessionAttribute} declares. */
    public void putText(String name, @Nullable String text) {
        entriesByName.compute(name, (same, previous) -> text == null ? null : name + SessionAttribute.SEPARATOR + text);
    }

    /** Removes and returns the texts whose names start with this prefix. */
    public List<String> removeAll(String prefix) {
        List<String> texts = entriesByName.entrySet().stream()
                .filter(each -> each.getKey().startsWith(prefix))
                .map(each -> each.getValue().substring(each.getKey().length() + 1))
                .toList();
        entriesByName.keySet().removeIf(name -> name.startsWith(prefix));
        return texts;
    }

    /** Returns the encoded entries of all attributes except the given ones. */
    public Set<String> entriesExcept(SessionAttribute<?>... excluded) {
        Set<String> entries = new HashSet<>(entriesByName.values());
        for (SessionAttribute<?> attribute : excluded) {
            entries.remove(entriesByName.get(attribute.name()));
        }
        return entries;
    }

    /** Adds the encoded entries from a replica. */
    public void putEntries(Collection<String> entries) {
        entries.forEach(entry -> entriesByName.put(nameOf(entry), entry));
    }

    public static String nameOf(String entry) {
        int separator = entry.indexOf(SessionAttribute.SEPARATOR);
        return separator < 0 ? entry : entry.substring(0, separator);
    }
}
