package org.trestle.deploy.history;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The result of checking a history: the rules that hold, and the lines that violate the others. */
public final class HistoryVerdict {
    private final DoubleNodeFailureDetector failures = new DoubleNodeFailureDetector();
    private final NoLossRule lost = new NoLossRule(failures);
    private final SessionSurvivalRule sessions = new SessionSurvivalRule(failures);
    private final NoDuplicatesRule duplicates = new NoDuplicatesRule();
    private final ArchiveExactlyOnceRule archives = new ArchiveExactlyOnceRule();
    private final List<HistoryRule> rules = List.of(
            lost,
            duplicates,
            new OrderingRule(),
            new SingleOwnerRule(),
            sessions,
            new RoomConsistencyRule(),
            new RoomAccessRule(),
            new FencingRule(),
            new ConnectorRule(),
            new DurabilityRule(),
            archives,
            new StoredContentRule());
    private final FaultStatistics tally = new FaultStatistics();
    private long lines;

    private HistoryVerdict() {}

    /** Checks a history file. Throws an {@link IllegalArgumentException} that names the line if one is malformed. */
    public static HistoryVerdict on(Path history) throws IOException {
        try (BufferedReader reader = Files.newBufferedReader(history)) {
            HistoryVerdict verdict = new HistoryVerdict();
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                verdict.accept(line);
            }
            return verdict.end();
        }
    }

    static HistoryVerdict on(Iterable<String> history) {
        HistoryVerdict verdict = new HistoryVerdict();
        history.forEach(verdict::accept);
        return verdict.end();
    }

    /** Checks the events of a history that was recorded in memory. */
    public static HistoryVerdict of(List<HistoryEvent> history) {
        HistoryVerdict verdict = new HistoryVerdict();
        history.forEach(verdict::accept);
        return verdict.end();
    }

    private void accept(String text) {
        accept(HistoryEvent.parse(lines + 1, text));
    }

    private void accept(HistoryEvent event) {
        lines++;
        failures.accept(event);
        tally.accept(event);
        rules.forEach(rule -> rule.accept(event));
    }

    private HistoryVerdict end() {
        rules.forEach(HistoryRule::end);
        return this;
    }

    /** Returns whether the history violates no rule. */
    public boolean holds() {
        return rules.stream().allMatch(rule -> rule.count() == 0);
    }

    /**
     * A violation of a rule.
     *
     * @param rule the simple name of the rule's class
     * @param events the events that demonstrate it, oldest first
     */
    public record Finding(String rule, String reason, List<HistoryEvent> events) {}

    /** Returns the violations of all rules, including those that a rule has exempted. */
    public List<Finding> findingsIncludingExempted() {
        return rules.stream()
                .flatMap(rule -> Stream.concat(rule.violations().stream(), rule.exemptions().stream())
                        .map(violation ->
                                new Finding(rule.getClass().getSimpleName(), violation.reason(), violation.lines())))
                .toList();
    }

    List<HistoryRule> rules() {
        return rules;
    }

    /**
     * Returns a Markdown table that counts the tolerated cases: documented exceptions to the rules, such as messages
     * lost when two nodes fail.
     */
    public String exceptionTable() {
        return String.format(Locale.ROOT, """
                | exception | occurred |
                |---|---|
                | a session ended because its node was one of two that failed | %,d |
                | a direct message to a session on one of two failed nodes was lost | %,d |
                | an unconfirmed message was delivered again after a new login (XEP-0198) | %,d |
                """, sessions.exempted(), lost.exempted(), duplicates.exempted());
    }

    /** Returns a sentence that states how many archives and records were checked. */
    public String archiveSummary() {
        return archives.summary();
    }

    /** Returns a Markdown table of the faults and their effect on users. */
    public String table() {
        return tally.table();
    }

    /** Returns a Markdown table of the rules and their numbers of violations. */
    public String ruleTable() {
        StringBuilder text = new StringBuilder("| rule | broken |\n|---|---|\n");
        rules.forEach(
                rule -> text.append(String.format(Locale.ROOT, "| %s | %,d |%n", rule.description(), rule.count())));
        return text.toString();
    }

    /** Returns a report that lists each rule with its first violations and their lines. */
    public String report(int maxViolations) {
        StringBuilder text = new StringBuilder();
        for (HistoryRule rule : rules) {
            text.append(rule.count() == 0 ? "holds:  " : "BROKEN: ").append(rule.description());
            text.append(rule.count() == 0 ? "\n" : ", " + rule.count() + " times\n");
            rule.violations().stream().limit(maxViolations).forEach(violation -> {
                text.append("        ").append(violation.reason()).append(":\n");
                violation
                        .lines()
                        .forEach(line ->
                                text.append(String.format(Locale.ROOT, "        %8d  %s%n", line.line(), line)));
            });
        }
        return text + exceptionTable() + archiveSummary() + "\n" + lines + " lines\n";
    }
}
