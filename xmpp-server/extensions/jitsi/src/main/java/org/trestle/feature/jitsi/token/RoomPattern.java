package org.trestle.feature.jitsi.token;

import java.text.Normalizer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Matches the name of a meeting against the {@code room} claim of a token with {@code context.room.regex}. Such tokens are written for
 * Prosody, so the claim is a Lua pattern (Lua 5.4 manual, 6.4.1). It must match the whole name. A hyphen stands for itself, because Lua's
 * lazy repetition would let {@code team-.*} open the meeting {@code teachers}. The matcher does not backtrack.
 */
final class RoomPattern {
    static final String SYNTAX =
            "at most 256 characters of text, ., %a, %d, %l, %w, %x, escapes with %, sets, *, + and ?";

    private static final int MAX_CHARS = 256;
    private static final String ESCAPE = "%(?:[adlwx]|\\p{Punct})";
    /** A set or a single character, and its repetition. */
    private static final Pattern ITEM = Pattern.compile("\\G(?:\\[(?<negated>\\^)?+(?<set>(?:" + ESCAPE
            + "|[^%\\]])++)]|(?<single>" + ESCAPE + "|[^%\\[\\]()*+?^$\\\\|{}]))(?<repeat>[*+?]?)");

    private static final Pattern MEMBER = Pattern.compile("%.|.-[^%]|.");

    private record Item(IntPredicate accepts, boolean isOptional, boolean repeats) {}

    private final List<Item> items;

    private RoomPattern(List<Item> items) {
        this.items = items;
    }

    /** Returns null if the pattern has other syntax than {@link #SYNTAX}. */
    static @Nullable RoomPattern parse(String pattern) {
        if (pattern.length() > MAX_CHARS) {
            return null;
        }
        String body =
                Normalizer.normalize(pattern.startsWith("^") ? pattern.substring(1) : pattern, Normalizer.Form.NFC);
        List<Item> items = new ArrayList<>();
        Matcher item = ITEM.matcher(body);
        int end = 0;
        while (item.find()) {
            String repeat = item.group("repeat");
            items.add(new Item(
                    charactersOf(item),
                    repeat.equals("*") || repeat.equals("?"),
                    repeat.equals("*") || repeat.equals("+")));
            end = item.end();
        }
        return end == body.length() || body.substring(end).equals("$") ? new RoomPattern(items) : null;
    }

    private static IntPredicate charactersOf(Matcher item) {
        String single = item.group("single");
        if (single != null) {
            return single.equals(".") ? any -> true : member(single);
        }
        IntPredicate set = set(item.group("set"));
        return item.group("negated") == null ? set : set.negate();
    }

    private static IntPredicate set(String members) {
        return MEMBER.matcher(members)
                .results()
                .map(each -> member(each.group()))
                .reduce(none -> false, IntPredicate::or);
    }

    /** Reads a class, an escaped character, a range or a character. */
    private static IntPredicate member(String text) {
        return switch (text) {
            case "%a", "%l" -> set("a-z");
            case "%d" -> set("0-9");
            case "%w" -> set("a-z0-9");
            case "%x" -> set("a-f0-9");
            default -> {
                int last = Character.toLowerCase(text.codePointBefore(text.length()));
                int first = text.startsWith("%") ? last : Character.toLowerCase(text.codePointAt(0));
                yield each -> each >= first && each <= last;
            }
        };
    }

    /** @param name in lower case, and not percent-encoded */
    boolean matches(String name) {
        int[] characters = name.codePoints().toArray();
        BitSet matchedLengths = new BitSet();
        matchedLengths.set(0);
        for (Item item : items) {
            BitSet next = new BitSet();
            for (int i = 0; i < characters.length; i++) {
                next.set(
                        i + 1,
                        (matchedLengths.get(i) || (item.repeats && next.get(i))) && item.accepts.test(characters[i]));
            }
            if (item.isOptional) {
                next.or(matchedLengths);
            }
            matchedLengths = next;
        }
        return matchedLengths.get(characters.length);
    }
}
