package org.trestle.runtime.config;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/** Suggests corrections for a misspelled word. */
public final class SpellingSuggestions {
    private static final int MAX_SUGGESTIONS = 3;

    private SpellingSuggestions() {}

    /** Returns up to three known words that are similar to {@code word}, the most similar first. */
    public static List<String> similar(String word, Collection<String> known) {
        int allowed = Math.max(1, word.length() / 3);
        record Match(String word, int distance) {}
        return known.stream()
                .map(other -> new Match(other, other.startsWith(word) ? 0 : distance(word, other)))
                .filter(match -> match.distance() <= allowed)
                .sorted(Comparator.comparingInt(Match::distance).thenComparing(Match::word))
                .limit(MAX_SUGGESTIONS)
                .map(Match::word)
                .toList();
    }

    /** Joins words as "a", "a or b", or "a, b or c". */
    public static String alternatives(List<String> words) {
        if (words.size() < 2) {
            return String.join("", words);
        }
        int last = words.size() - 1;
        return String.join(", ", words.subList(0, last)) + " or " + words.get(last);
    }

    /** Returns the Levenshtein distance between two words. */
    private static int distance(String from, String to) {
        int[] row = new int[to.length() + 1];
        for (int column = 0; column <= to.length(); column++) {
            row[column] = column;
        }
        for (int line = 1; line <= from.length(); line++) {
            int diagonal = row[0];
            row[0] = line;
            for (int column = 1; column <= to.length(); column++) {
                int replaced = diagonal + (from.charAt(line - 1) == to.charAt(column - 1) ? 0 : 1);
                diagonal = row[column];
                row[column] = Math.min(replaced, Math.min(row[column], row[column - 1]) + 1);
            }
        }
        return row[to.length()];
    }
}
