package org.trestle.operations.sessions;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One page of connections: users sorted by JID, then call bridges. A page starts after a JID and not at an offset, so each
 * node sends only one page, however far into the list it is. Connections with the same JID are never split between pages.
 *
 * @param total the number of matches on all pages
 * @param offset the number of matches on earlier pages
 * @param unresponsive the names of the nodes that did not respond
 */
public record SessionPage(long total, long offset, List<ConnectionInfo> found, List<String> unresponsive) {
    static final SessionPage EMPTY = new SessionPage(0, 0, List.of(), List.of());

    /**
     * Sorts client sessions before call bridges. A session's JID has a resource, whereas a call bridge's JID is a
     * domain.
     */
    private static final Comparator<String> JID_ORDER =
            Comparator.comparing((String jid) -> jid.indexOf('/') < 0).thenComparing(Comparator.naturalOrder());

    /**
     * Selects a page in one pass, with memory for only that page.
     *
     * @param after the last JID of the previous page; empty for the first page
     */
    static SessionPage select(Stream<ConnectionInfo> matches, String after, int limit) {
        TreeMap<String, List<ConnectionInfo>> first = new TreeMap<>(JID_ORDER);
        long total = 0;
        long offset = 0;
        for (Iterator<ConnectionInfo> all = matches.iterator(); all.hasNext(); total++) {
            ConnectionInfo connection = all.next();
            if (!after.isEmpty() && JID_ORDER.compare(connection.jid(), after) <= 0) {
                offset++;
            } else if (first.size() < limit || JID_ORDER.compare(connection.jid(), first.lastKey()) <= 0) {
                first.computeIfAbsent(connection.jid(), jid -> new ArrayList<>(1))
                        .add(connection);
                if (first.size() > limit) {
                    first.pollLastEntry();
                }
            }
        }
        List<ConnectionInfo> found = new ArrayList<>();
        for (List<ConnectionInfo> sameJid : first.values()) {
            if (found.size() < limit) {
                sameJid.sort(Comparator.comparing(ConnectionInfo::node));
                found.addAll(sameJid);
            }
        }
        return new SessionPage(total, offset, found, List.of());
    }

    /** Merges this page with a page from another node. Both pages must start after the same JID. */
    SessionPage merge(SessionPage other, int limit) {
        return new SessionPage(
                total + other.total,
                offset + other.offset,
                select(Stream.concat(found.stream(), other.found.stream()), "", limit).found,
                Stream.concat(unresponsive.stream(), other.unresponsive.stream())
                        .toList());
    }

    /** Returns the number of matches on later pages. */
    long remaining() {
        return total - offset - found.size();
    }

    /** Returns the JID after which the next page starts, or null if there is no next page. */
    @Nullable
    String next() {
        return remaining() > 0 && !found.isEmpty() ? found.getLast().jid() : null;
    }
}
