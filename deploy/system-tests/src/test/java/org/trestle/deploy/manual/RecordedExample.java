package org.trestle.deploy.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A code block of the manual with the output of real programs. It follows a comment with "recorded:" and its name. */
public record RecordedExample(String name, String text) {
    /** The groups are the opening lines, their indentation, the name and the text. */
    private static final Pattern BLOCK =
            Pattern.compile("(?ms)^(( *)<!-- recorded: ([\\w-]+) -->\n *```\\w+\n)(.*?)(?=^ *```$)");

    private static final Pattern VOLATILE = Pattern.compile(String.join(
            "|",
            // Fingerprints, random IDs and names, and the build
            "\\b[0-9A-F]{2}([:-][0-9A-F]{2})+\\b(?![.Z:T-])",
            "\\b\\p{XDigit}{8,}(-\\p{XDigit}+)*\\b",
            "(?<=guest)\\d+|(?<=media\\d-)\\w+|(?<=instance=')[^']+",
            "\\(commit [^)]*\\)",
            // Times, durations and sizes
            "(\\d{4}-\\d\\d-\\d\\dT)?\\d\\d:\\d\\d:\\d\\d(\\.\\d+)?Z?",
            "(\\d+ min )?[\\d.]+ (m?s|[KMG]iB)\\b",
            "\\d\\.\\d+E\\d",
            // The probe gets random relayed ports, and takes the other relays in any order.
            "(?<=\\) with )[\\d.]+:\\d+|(?<=, )xmpp\\d(?= \\((UDP|TCP|TLS))|(?<=UDP |TCP |TLS )10\\.0\\.0\\.1[23]",
            // A connector dials two nodes at once, and either can answer first.
            "(?<=Connected to : )xmpp\\d,? xmpp\\d|(?<=\"node\":\")[\\d.]+",
            // The first heartbeat of a call can precede the record of its participant.
            "(?<=members='|seats=')\\d"));

    /** Lines whose number varies: a starting connector's moves between its connections, and the progress of a drain. */
    private static final Pattern VOLATILE_LINES = Pattern.compile("(?m)^(Failover +|client sessions|calls):.*");

    /** The examples that need machines or a Kubernetes, and that the tests of those record with {@link #verify}. */
    static final Set<String> OF_DEPLOYMENTS = Set.of("playbook-recap", "kubernetes-quorum");

    /** Compares this output with the example of the same name. With {@code -Dtrestle.golden=write}, it first updates the page. */
    public void verify(Path page) throws IOException {
        if ("write".equals(System.getProperty("trestle.golden"))) {
            Files.writeString(page, replaceAll(Files.readString(page), Map.of(name, text)));
        }
        assertEquals(
                findAll(Files.readString(page)).stream()
                        .filter(shown -> shown.name.equals(name))
                        .map(shown -> withoutVolatileValues(shown.text))
                        .toList(),
                List.of(withoutVolatileValues(text)),
                name + " in " + page + " is out of date; run this test with -Dtrestle.golden=write");
    }

    static List<RecordedExample> findAll(String markdown) {
        return BLOCK.matcher(markdown)
                .results()
                .map(block -> new RecordedExample(
                        block.group(3), block.group(4).indent(-block.group(2).length())))
                .toList();
    }

    /** Returns the page with the output of that name in each example that has one. */
    static String replaceAll(String markdown, Map<String, String> outputs) {
        return BLOCK.matcher(markdown).replaceAll(block -> {
            if (!outputs.containsKey(block.group(3))) {
                return Matcher.quoteReplacement(block.group());
            }
            String text = outputs.get(block.group(3))
                    .stripTrailing()
                    .indent(block.group(2).length());
            return Matcher.quoteReplacement(block.group(1) + text.replaceAll("(?m) +$", ""));
        });
    }

    /** Masks the values that differ between runs, and the spacing that depends on their width. */
    static String withoutVolatileValues(String output) {
        String lines = VOLATILE_LINES.matcher(output).replaceAll("");
        return VOLATILE.matcher(lines.strip().replaceAll("\\s+", " ")).replaceAll("#");
    }
}
