package org.trestle.xmpp.session;

import java.util.HashSet;
import java.util.Set;
import org.trestle.xmpp.stream.WebQuery;

/**
 * Carries a session's URL parameters and verified token in the marks of its {@link SessionState}. A node of an earlier
 * release passes unknown marks on unchanged, so they survive every move at every feature level.
 */
final class QueryMarks {
    private static final String ROOM = "url:room=";
    private static final String PREFIX = "url:prefix=";
    private static final String TOKEN = "url:token=";

    private QueryMarks() {}

    /** Returns the marks with the query added. */
    static Set<String> add(Set<String> marks, WebQuery query) {
        if (query.room().isEmpty() && query.prefix().isEmpty() && query.token().isEmpty()) {
            return marks;
        }
        Set<String> all = new HashSet<>(marks);
        all.add(ROOM + query.room());
        all.add(PREFIX + query.prefix());
        all.add(TOKEN + query.token());
        return all;
    }

    /** Removes the query from the marks and returns it; its values are empty if the marks have none. */
    static WebQuery remove(Set<String> marks) {
        return new WebQuery(remove(marks, ROOM), remove(marks, PREFIX), remove(marks, TOKEN), "");
    }

    private static String remove(Set<String> marks, String name) {
        String mark =
                marks.stream().filter(each -> each.startsWith(name)).findFirst().orElse(name);
        marks.remove(mark);
        return mark.substring(name.length());
    }

    /**
     * Returns the query of a session that resumes on another stream. The session keeps its own token. It takes the
     * stream's only if it has none, as when its replica came from a node of an earlier release.
     */
    static WebQuery resumed(WebQuery session, WebQuery stream) {
        boolean adopt = session.token().isEmpty()
                && (!stream.token().isEmpty() || session.room().isEmpty());
        return adopt ? stream : session;
    }
}
