package org.trestle.xmpp.feature.muc;

import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;

/**
 * The part of a list that somebody has asked for (XEP-0059).
 *
 * @param from the place of its first item in {@code all}
 * @param to the place behind its last one
 * @param backwards whether the asker pages towards the beginning
 */
public record Page<T>(List<T> all, Function<T, String> id, int from, int to, boolean backwards) {
    public static final String NAMESPACE = "http://jabber.org/protocol/rsm";

    /** Of those among {@code known} that are {@code wanted}; it may begin or end at one that is not. */
    public static <T> Page<T> of(Element query, List<T> known, Predicate<T> wanted, Function<T, String> id)
            throws Refused {
        String after = text(query, "after");
        String before = text(query, "before");
        List<String> ids = known.stream().map(id).toList();
        List<T> all = known.stream().filter(wanted).toList();
        int from = after == null
                ? Math.min(all.size(), number(query, "index", 0))
                : count(known, place(ids, after) + 1, wanted);
        int to = before == null || before.isEmpty() ? all.size() : count(known, place(ids, before), wanted);
        return new Page<>(all, id, from, Math.max(from, to), before != null).atMost(number(query, "max", all.size()));
    }

    private static <T> int count(List<T> known, int first, Predicate<T> wanted) {
        return (int) known.stream().limit(first).filter(wanted).count();
    }

    /** Where this one is among them. */
    public static int place(List<String> ids, String id) throws Refused {
        int place = ids.indexOf(id);
        Refused.when(place < 0, Condition.ITEM_NOT_FOUND, "there is nothing with this id, or no longer");
        return place;
    }

    private static @Nullable String text(Element query, String name) {
        Element set = query.child("set", NAMESPACE);
        Element given = set == null ? null : set.child(name, NAMESPACE);
        return given == null ? null : given.text().trim();
    }

    private static int number(Element query, String name, int usual) throws Refused {
        String text = text(query, name);
        try {
            int number = text == null ? usual : Integer.parseInt(text);
            Refused.when(number < 0, Condition.BAD_REQUEST, name + " is a number from 0");
            return number;
        } catch (NumberFormatException unreadable) {
            throw new Refused(Condition.BAD_REQUEST, name + " is a number");
        }
    }

    /** Cut at the end that the asker pages towards. */
    public Page<T> atMost(int items) {
        int size = Math.min(items, to - from);
        return backwards ? new Page<>(all, id, to - size, to, true) : new Page<>(all, id, from, from + size, false);
    }

    public List<T> items() {
        return all.subList(from, to);
    }

    /** Whether there is no further one in the asker's direction. */
    public boolean isLast() {
        return backwards ? from == 0 : to == all.size();
    }

    /** What tells the asker where he is. */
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
