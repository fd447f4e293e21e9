package org.trestle.xmpp.replication;

import java.util.HashSet;
import java.util.Set;
import org.trestle.xmpp.stream.ConferenceUrlParameters;

/**
 * Stores a session's URL parameters and verified token as extra attributes of its encoded {@link SessionState}. Nodes
 * of earlier releases preserve attributes that they do not know, so the values survive a session's move through a
 * mixed-version cluster.
 */
final class SessionUrlParameterCodec {
    private static final String ROOM = "url:room=";
    private static final String PREFIX = "url:prefix=";
    private static final String TOKEN = "url:token=";

    private SessionUrlParameterCodec() {}

    /**
     * Returns the encoded session attributes {@code entries}, extended by the room, prefix and token of the URL query.
     */
    static Set<String> add(Set<String> entries, ConferenceUrlParameters query) {
        if (query.room().isEmpty() && query.prefix().isEmpty() && query.token().isEmpty()) {
            return entries;
        }
        Set<String> all = new HashSet<>(entries);
        all.add(ROOM + query.room());
        all.add(PREFIX + query.prefix());
        all.add(TOKEN + query.token());
        return all;
    }

    /**
     * Removes the URL query's room, prefix and token from the encoded session attributes, and returns them. Missing
     * values are empty strings.
     */
    static ConferenceUrlParameters remove(Set<String> entries) {
        return new ConferenceUrlParameters(remove(entries, ROOM), remove(entries, PREFIX), remove(entries, TOKEN), "");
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
