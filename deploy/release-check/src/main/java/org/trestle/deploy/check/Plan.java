package org.trestle.deploy.check;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.trestle.deploy.check.TestCatalog.Entry;

/** Assigns every test to exactly one stage, by the selectors in {@code .ci/release-plan}. That file describes their syntax. */
final class Plan {
    static final String FILE = ".ci/release-plan";

    /** The last stage, which has the tests that no selector matches. */
    static final String REST = "rest";

    private static final String EXTENDED = "extended";
    private static final Set<String> TIERS = Set.of("slow", "system", "browser", "release", "kubernetes", EXTENDED);
    private static final Pattern STAGE = Pattern.compile("\\[([\\w-]+)]");
    private static final Pattern SELECTOR = Pattern.compile("@(?<tag>\\w+)|(?<class>[A-Z]\\w+)(?<split>#[1*])?");

    /** A fixture or an order connects the tests of such a class. */
    private static final Pattern INSEPARABLE = Pattern.compile("@BeforeAll|@TestMethodOrder|@Nested");

    /** The tests of one class that run together. The suffix distinguishes the parts of a class. */
    record Part(String stage, String suffix, List<Entry> tests) {}

    private final List<String> stages = new ArrayList<>();
    private final List<Part> parts = new ArrayList<>();
    private final List<String> missingClasses = new ArrayList<>();
    private final Map<String, List<Entry>> classes;
    private final Map<String, List<Entry>> unassigned;
    private final Function<Entry, String> sourceOf;

    /**
     * @param sourceOf returns the source of a test's class
     * @throws IllegalArgumentException if the text has an invalid line
     */
    Plan(String text, List<Entry> tests, Function<Entry, String> sourceOf) {
        this.sourceOf = sourceOf;
        classes = byClass(tests);
        unassigned = byClass(tests);
        for (String line : text.lines().toList()) {
            String word = line.replaceFirst("(^|\\s)#.*", "").strip();
            Matcher stage = STAGE.matcher(word);
            Matcher selector = SELECTOR.matcher(word);
            if (stage.matches()) {
                stages.add(stage.group(1));
            } else if (selector.matches() && !stages.isEmpty()) {
                select(selector);
            } else if (!word.isEmpty()) {
                throw new IllegalArgumentException(
                        FILE + " has the line \"" + word + "\", which is neither a stage nor a selector below one");
            }
        }
        stages.add(REST);
        assign(test -> !isExtended(test), "@other", "");
        assign(test -> true, "@" + EXTENDED, "");
    }

    List<String> stages() {
        return stages;
    }

    List<Part> parts() {
        return parts;
    }

    /** Returns the names in the plan that belong to no test class. */
    List<String> missingClasses() {
        return missingClasses;
    }

    private static Map<String, List<Entry>> byClass(List<Entry> tests) {
        return tests.stream()
                .collect(Collectors.groupingBy(
                        test -> test.module() + " " + test.className(),
                        LinkedHashMap::new,
                        Collectors.toCollection(ArrayList::new)));
    }

    private static boolean isExtended(Entry test) {
        return test.tags().contains(EXTENDED);
    }

    private void select(Matcher selector) {
        String tag = selector.group("tag");
        String name = selector.group("class");
        Predicate<Entry> matches;
        if (tag == null) {
            matches = test -> test.simpleClassName().equals(name);
            if (classes.values().stream().noneMatch(tests -> matches.test(tests.get(0)))) {
                missingClasses.add(name);
            }
        } else {
            matches = test -> tag.equals("default")
                    ? Collections.disjoint(test.tags(), TIERS)
                    : test.tags().contains(tag);
        }
        String split = selector.group("split");
        assign(matches.and(test -> !isExtended(test)), tag == null ? "@main" : "@" + tag, split == null ? "" : split);
    }

    private void assign(Predicate<Entry> matches, String suffix, String split) {
        String stage = stages.getLast();
        classes.forEach((name, all) -> {
            List<Entry> left = unassigned.getOrDefault(name, new ArrayList<>());
            List<Entry> tests = left.stream().filter(matches).toList();
            if (tests.isEmpty()) {
                return;
            }
            String source = split.isEmpty() ? "" : sourceOf.apply(tests.get(0));
            if (split.isEmpty() || INSEPARABLE.matcher(source).find()) {
                parts.add(new Part(stage, tests.size() == all.size() ? "" : suffix, tests));
                left.removeAll(tests);
                return;
            }
            List<String> methods = tests.stream()
                    .map(Entry::method)
                    .distinct()
                    .sorted(Comparator.comparingInt(method -> source.indexOf(" " + method + "(")))
                    .limit(split.equals("#1") ? 1 : tests.size())
                    .toList();
            for (String method : methods) {
                List<Entry> one = tests.stream()
                        .filter(test -> test.method().equals(method))
                        .toList();
                parts.add(new Part(stage, "#" + method, one));
                left.removeAll(one);
            }
        });
    }
}
