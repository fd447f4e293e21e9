package org.trestle.xmpp.session;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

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
        for (String entry : entries) {
            int separator = entry.indexOf(SessionAttribute.SEPARATOR);
            entriesByName.put(separator < 0 ? entry : entry.substring(0, separator), entry);
        }
    }
}
