package org.trestle.node.console;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.trestle.node.config.Words;
import org.trestle.node.shell.ConsoleException;

/** Matches typed words against command names, and lists the words that may follow. */
public final class CommandWords {
    private final List<Verb<?>> verbs;

    public CommandWords(List<Verb<?>> verbs) {
        this.verbs = List.copyOf(verbs);
    }

    /**
     * Returns the longest command whose name is a prefix of the input, or null. A command that has subcommands and
     * takes no arguments matches only if no further word follows.
     */
    public @Nullable Verb<?> find(List<String> typed) {
        Verb<?> found = null;
        for (Verb<?> verb : verbs) {
            List<String> path = verb.path();
            if (path.size() > typed.size() || !typed.subList(0, path.size()).equals(path)) {
                continue;
            }
            boolean meant = path.size() == typed.size()
                    || verb.usage().most() > 0
                    || next(path).isEmpty()
                    || typed.get(path.size()).startsWith("-");
            if (meant && (found == null || path.size() > found.path().size())) {
                found = verb;
            }
        }
        return found;
    }

    /**
     * Normalizes the case of command words, because older runbooks write {@code callBridge}. Arguments are not changed.
     */
    List<String> inOurCase(List<String> typed) {
        List<String> words = new ArrayList<>(typed);
        for (int i = 0; i < words.size(); i++) {
            String word = words.get(i);
            String ours = next(words.subList(0, i)).stream()
                    .filter(word::equalsIgnoreCase)
                    .findFirst()
                    .orElse(null);
            if (ours == null) {
                break;
            }
            words.set(i, ours);
        }
        return words;
    }

    /** Expands abbreviated command words: {@code xm cl st} becomes {@code xmpp cluster status}. */
    public List<String> inFull(List<String> typed) throws ConsoleException {
        List<String> words = inOurCase(typed);
        for (int i = 0; i < words.size(); i++) {
            List<String> before = words.subList(0, i);
            List<String> meant = beginningWith(words.get(i), before);
            if (meant.size() > 1) {
                throw new ConsoleException("\"" + String.join(" ", words.subList(0, i + 1))
                        + "\" is ambiguous: it may be " + Words.alternatives(meant));
            }
            if (meant.isEmpty()) {
                break;
            }
            words.set(i, meant.get(0));
        }
        return words;
    }

    /**
     * Returns the command words that {@code word} abbreviates: only the word itself on an exact match, and none where
     * an argument is expected.
     */
    private List<String> beginningWith(String word, List<String> before) {
        Set<String> next = next(before);
        if (next.contains(word)) {
            return List.of(word);
        }
        Verb<?> whole = find(before);
        if (word.isEmpty() || (whole != null && whole.usage().most() > 0)) {
            return List.of();
        }
        String start = word.toLowerCase(Locale.ROOT);
        return next.stream().filter(each -> each.startsWith(start)).toList();
    }

    ConsoleException unknown(List<String> typed) {
        int depth = 0;
        while (depth < typed.size() && !next(typed.subList(0, depth + 1)).isEmpty()) {
            depth++;
        }
        List<String> known = List.copyOf(next(typed.subList(0, depth)));
        String before = String.join(" ", typed.subList(0, depth));
        if (depth == typed.size()) {
            return new ConsoleException("\"" + before + "\" needs a subcommand: " + Words.alternatives(known));
        }
        String word = typed.get(depth);
        List<String> near = before.isEmpty() ? inFamilies(word) : List.of();
        if (near.isEmpty()) {
            near = Words.near(word, known);
        }
        String prefix = before.isEmpty() ? "" : before + " ";
        return new ConsoleException("unknown command \"" + prefix + word + "\"; "
                + (near.isEmpty()
                        ? "available: " + String.join(", ", known)
                        : "did you mean "
                                + Words.alternatives(near.stream()
                                        .map(match -> "\"" + prefix + match + "\"")
                                        .toList())
                                + "?"));
    }

    /**
     * Returns the commands that match if the user omitted their first word. This happens with "doctor", which stands
     * alone in a shell.
     */
    private List<String> inFamilies(String word) {
        return verbs.stream()
                .filter(verb -> verb.path().size() > 1 && verb.path().get(1).equals(word))
                .map(verb -> verb.path().get(0) + " " + word)
                .distinct()
                .toList();
    }

    /** Returns the command words that may follow these words. */
    public Set<String> next(List<String> words) {
        Set<String> next = new TreeSet<>();
        for (Verb<?> verb : verbs) {
            List<String> path = verb.path();
            if (path.size() > words.size() && path.subList(0, words.size()).equals(words)) {
                next.add(path.get(words.size()));
            }
        }
        return next;
    }

    /** Returns all commands whose names begin with these words. */
    public List<Verb<?>> under(List<String> words) {
        return verbs.stream()
                .filter(verb -> verb.path().size() >= words.size()
                        && verb.path().subList(0, words.size()).equals(words))
                .toList();
    }
}
