package org.trestle.xmpp.replication;

import java.util.HashSet;
import java.util.Set;
import org.trestle.xmpp.stream.WebQuery;

/**
 * Carries a session's URL parameters and verified token among the encoded attributes of its {@link SessionState}. A node of an earlier
 * release passes unknown attributes on unchanged, so they survive every move at every feature level.
 */
final class QueryAttributes {
    private static final String ROOM = "url:room=";
    private static final String PREFIX = "url:prefix=";
    private static final String TOKEN = "url:token=";

    private QueryAttributes() {}

    /** Returns the entries with the query added. */
    static Set<String> add(Set<String> entries, WebQuery query) {
        if (query.room().isEmpty() && query.prefix().isEmpty() && query.token().isEmpty()) {
            return entries;
        }
        Set<String> all = new HashSet<>(entries);
        all.add(ROOM + query.room());
        all.add(PREFIX + query.prefix());
        all.add(TOKEN + query.token());
        return all;
    }

    /** Removes the query from the entries and returns it; its values are empty if the entries have none. */
    static WebQuery remove(Set<String> entries) {
        return new WebQuery(remove(entries, ROOM), remove(entries, PREFIX), remove(entries, TOKEN), "");
    }

    private static String remove(Set<String> entries, String name) {
        String entry = entries.stream()
                .filter(each -> each.startsWith(name))
                .findFirst()
                .orElse(name);
        entries.remove(entry);
        return entry.substring(name.length());
    }
}
