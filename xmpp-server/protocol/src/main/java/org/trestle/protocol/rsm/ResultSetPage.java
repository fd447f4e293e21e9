package org.trestle.protocol.rsm;

import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;

/**
 * The requested page of a result set (XEP-0059).
 *
 * @param from the index in {@code all} of the first item
 * @param to the index after the last item
 * @param backwards whether the requester pages towards the beginning
 */
public record ResultSetPage<T>(List<T> all, Function<T, String> id, int from, int to, boolean backwards) {
    public static final String NAMESPACE = "http://jabber.org/protocol/rsm";

    /**
     * Returns a page of the items in {@code known} that match {@code filter}. The request's {@code after} or
     * {@code before} element may name any item in {@code known}, even one that does not match.
     */
    public static <T> ResultSetPage<T> of(Element query, List<T> known, Predicate<T> filter, Function<T, String> id)
            throws StanzaErrorException {
        String after = text(query, "after");
        String before = text(query, "before");
        List<String> ids = known.stream().map(id).toList();
        List<T> all = known.stream().filter(filter).toList();
        int from = after == null
                ? Math.min(all.size(), number(query, "index", 0))
                : count(known, indexOf(ids, after) + 1, filter);
        int to = before == null || before.isEmpty() ? all.size() : count(known, indexOf(ids, before), filter);
        return new ResultSetPage<>(all, id, from, Math.max(from, to), before != null)
                .atMost(number(query, "max", all.size()));
    }

    private static <T> int count(List<T> known, int first, Predicate<T> filter) {
        return (int) known.stream().limit(first).filter(filter).count();
    }

    /** Returns the index of an ID, or refuses the request if the ID is unknown. */
    public static int indexOf(List<String> ids, String id) throws StanzaErrorException {
        int index = ids.indexOf(id);
        if (index < 0) {
            throw new StanzaErrorException(Condition.ITEM_NOT_FOUND, "no item with this ID exists");
        }
        return index;
    }

    private static @Nullable String text(Element query, String name) {
        Element set = query.child("set", NAMESPACE);
        Element given = set == null ? null : set.child(name, NAMESPACE);
        return given == null ? null : given.text().trim();
    }

    private static int number(Element query, String name, int defaultValue) throws StanzaErrorException {
        String text = text(query, name);
        try {
            int number = text == null ? defaultValue : Integer.parseInt(text);
            if (number < 0) {
                throw new StanzaErrorException(Condition.BAD_REQUEST, name + " must not be negative");
            }
            return number;
        } catch (NumberFormatException unreadable) {
            throw new StanzaErrorException(Condition.BAD_REQUEST, name + " must be a number");
        }
    }

    /**
     * Returns this page reduced to at most {@code items} items. The first items are kept when the requester pages
     * forwards, and the last ones when it pages backwards.
     */
    public ResultSetPage<T> atMost(int items) {
        int size = Math.min(items, to - from);
        return backwards
                ? new ResultSetPage<>(all, id, to - size, to, true)
                : new ResultSetPage<>(all, id, from, from + size, false);
    }

    public List<T> items() {
        return all.subList(from, to);
    }

    /** Returns whether this is the last page in the direction of paging. */
    public boolean isLast() {
        return backwards ? from == 0 : to == all.size();
    }

    /** Returns the {@code set} element that describes this page to the requester. */
    public Element set() {
        Element.Builder set = Element.of("set", NAMESPACE);
        if (from < to) {
            set.child(Element.of("first", NAMESPACE)
                    .attribute("index", Integer.toString(from))
                    .text(id.apply(all.get(from)))
                    .build());
            set.child("last", id.apply(all.get(to - 1)));
        }
        return set.child("count", Integer.toString(all.size())).build();
    }
}
