package org.trestle.deploy.manual;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Parses a tutorial page: each {@code sh} block is a step, and a {@code text} block after it is that step's expected output. */
public final class TutorialPage {
    private static final Pattern BLOCK = Pattern.compile("^```(\\w*)\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);
    private static final Pattern RECORDED = Pattern.compile("<!-- recorded: ([\\w-]+) -->\n\\z");

    /**
     * Shell commands, and the lines that their output must contain. In an expected line, "..." matches any text.
     *
     * @param example the name of the {@link RecordedExample} that has the whole output, or an empty string
     */
    public record Step(String commands, List<String> expected, String example) {

        /** Returns whether the output contains the expected lines in order. Other lines and the width of spaces are ignored. */
        public boolean matches(String output) {
            int matched = 0;
            for (String line : output.lines().toList()) {
                if (matched < expected.size() && squeeze(line).matches(regex(expected.get(matched)))) {
                    matched++;
                }
            }
            return matched == expected.size();
        }

        private static String regex(String expectedLine) {
            return Arrays.stream(squeeze(expectedLine).split(Pattern.quote("..."), -1))
                    .map(Pattern::quote)
                    .collect(Collectors.joining(".*"));
        }

        private static String squeeze(String line) {
            return line.strip().replaceAll("\\s+", " ");
        }
    }

    private TutorialPage() {}

    /** Returns the steps of a page. Rejects any other kind of code block, so that no block on a page goes untested. */
    public static List<Step> steps(String markdown) {
        List<Step> steps = new ArrayList<>();
        Matcher block = BLOCK.matcher(markdown);
        while (block.find()) {
            int last = steps.size() - 1;
            if (block.group(1).equals("sh")) {
                steps.add(new Step(block.group(2), List.of(), ""));
            } else if (block.group(1).equals("text")
                    && last >= 0
                    && steps.get(last).expected().isEmpty()) {
                Matcher recorded = RECORDED.matcher(markdown).region(0, block.start());
                steps.set(
                        last,
                        new Step(
                                steps.get(last).commands(),
                                block.group(2).lines().toList(),
                                recorded.find() ? recorded.group(1) : ""));
            } else {
                throw new IllegalArgumentException("neither commands nor their output:\n" + block.group());
            }
        }
        return steps;
    }
}
