package org.trestle.deploy.history;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** The result of checking a history: the rules that hold, and the lines that violate the others. */
public final class Verdict {
    private final DoubleFailures failures = new DoubleFailures();
    private final NothingLost lost = new NothingLost(failures);
    private final SessionsSurvive sessions = new SessionsSurvive(failures);
    private final NothingTwice twice = new NothingTwice();
    private final List<Rule> rules = List.of(
            lost,
            twice,
            new InOrder(),
            new OneOwner(),
            sessions,
            new RoomsAgree(),
            new OnlyOccupantsRead(),
            new MinorityIsSilent(),
            new ValuesStay());
    private final Tally tally = new Tally();
    private long lines;

    private Verdict() {}

    /** Checks a history file. Throws an {@link IllegalArgumentException} that names the line if one is malformed. */
    public static Verdict on(Path history) throws IOException {
        try (BufferedReader reader = Files.newBufferedReader(history)) {
            Verdict verdict = new Verdict();
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                verdict.take(line);
            }
            return verdict.end();
        }
    }

    static Verdict on(Iterable<String> history) {
        Verdict verdict = new Verdict();
        history.forEach(verdict::take);
        return verdict.end();
    }

    private void take(String text) {
        Event event = Event.parse(++lines, text);
        failures.take(event);
        tally.take(event);
        rules.forEach(rule -> rule.take(event));
    }

    private Verdict end() {
        rules.forEach(Rule::end);
        return this;
    }

    /** Whether no rule was broken. */
    public boolean holds() {
        return rules.stream().allMatch(rule -> rule.count() == 0);
    }

    List<Rule> rules() {
        return rules;
    }

    /** How often each documented exception to the rules has occurred, as a table in Markdown. */
    public String exceptionTable() {
        return String.format(Locale.ROOT, """
                | exception | occurred |
                |---|---|
                | a session ended because its node was one of two that failed | %,d |
                | a direct message to a session on one of two failed nodes was lost | %,d |
                | an unconfirmed message was delivered again after a new login (XEP-0198) | %,d |
                """, sessions.excused(), lost.excused(), twice.excused());
    }

    /** Returns a Markdown table of the faults and their effect on users. */
    public String table() {
        return tally.table();
    }

    /** Returns a Markdown table of the rules and their numbers of violations. */
    public String ruleTable() {
        StringBuilder text = new StringBuilder("| rule | broken |\n|---|---|\n");
        rules.forEach(rule -> text.append(String.format(Locale.ROOT, "| %s | %,d |%n", rule.words(), rule.count())));
        return text.toString();
    }

    /** Returns a report that lists each rule with its first violations and their lines. */
    public String words(int most) {
        StringBuilder text = new StringBuilder();
        for (Rule rule : rules) {
            text.append(rule.count() == 0 ? "holds:  " : "BROKEN: ").append(rule.words());
            text.append(rule.count() == 0 ? "\n" : ", " + rule.count() + " times\n");
            rule.violations().stream().limit(most).forEach(violation -> {
                text.append("        ").append(violation.why()).append(":\n");
                violation
                        .lines()
                        .forEach(line ->
                                text.append(String.format(Locale.ROOT, "        %8d  %s%n", line.line(), line)));
            });
        }
        return text + exceptionTable() + lines + " lines\n";
    }
}
