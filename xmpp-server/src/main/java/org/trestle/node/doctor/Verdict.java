package org.trestle.node.doctor;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Finding;
import org.trestle.node.console.Finding.Layer;
import org.trestle.node.console.Purpose;
import org.trestle.node.console.Schema;
import org.trestle.turn.journal.Printable;

/**
 * The result of the doctor: which services work, and why the others do not.
 *
 * @param findings ordered with the root cause first: outages before warnings, and lower layers before the layers that
 *     depend on them
 * @param unknown the checks that failed or timed out
 */
public record Verdict(List<Finding> findings, List<String> unknown) {
    private static final Comparator<Finding> CAUSE_FIRST = Comparator.comparing(
                    (Finding finding) -> finding.stops().isEmpty())
            .thenComparing(Finding::layer)
            .thenComparing(finding ->
                    finding.stops().stream().min(Comparator.naturalOrder()).orElse(Purpose.MEDIA));

    /** @param because null if the service works */
    private record Answer(Purpose purpose, @Nullable Finding because) {}

    private static final Fields<Answer> ANSWER = Fields.<Answer>of()
            .with("question", Schema.TEXT, answer -> answer.purpose().word())
            .with("works", Schema.FLAG, answer -> answer.because() == null)
            .optional("because", Finding.TOLD, Answer::because);

    public static final Fields<Verdict> TOLD = Fields.<Verdict>of()
            .with("success", Schema.FLAG, Verdict::works)
            .with("cause", Schema.TEXT, Verdict::headline)
            .with("answers", Schema.list(ANSWER), Verdict::answers)
            .with("findings", Schema.list(Finding.TOLD), Verdict::findings)
            .with("unknown", Schema.list(Schema.TEXT), Verdict::unknown)
            .said(Verdict::text)
            .exit(verdict -> verdict.works() ? 0 : 1);

    public Verdict {
        Set<Purpose> refused = findings.stream()
                .filter(finding -> finding.layer() == Layer.LOGIN)
                .flatMap(finding -> finding.stops().stream())
                .collect(Collectors.toSet());
        findings = findings.stream()
                .map(finding -> explaining(finding, refused))
                .distinct()
                .sorted(CAUSE_FIRST)
                .toList();
        unknown = List.copyOf(unknown);
    }

    /** Promotes a finding that may explain refused credentials to a cause of that outage. */
    private static Finding explaining(Finding finding, Set<Purpose> refused) {
        Set<Purpose> explained =
                finding.mayStop().stream().filter(refused::contains).collect(Collectors.toSet());
        return explained.isEmpty() ? finding : new Finding(finding.layer(), explained, finding.words(), finding.cure());
    }

    boolean works() {
        return findings.stream().allMatch(finding -> finding.stops().isEmpty());
    }

    private List<Answer> answers() {
        return Stream.of(Purpose.values())
                .map(purpose -> new Answer(purpose, because(purpose)))
                .toList();
    }

    private @Nullable Finding because(Purpose purpose) {
        return findings.stream()
                .filter(finding -> finding.stops().contains(purpose))
                .findFirst()
                .orElse(null);
    }

    private String headline() {
        if (!findings.isEmpty()) {
            return findings.get(0).words();
        }
        String all = Stream.of(Purpose.values()).map(Purpose::words).collect(Collectors.joining(", "));
        return unknown.isEmpty() ? all : "no problem was found, but some checks could not be completed";
    }

    private String text() {
        StringBuilder text = new StringBuilder();
        text.append(!works() ? "FAILURE: " : findings.isEmpty() ? "SUCCESS: " : "WARNING: ")
                .append(Printable.of(headline()))
                .append('\n');
        List<Finding> told = new ArrayList<>();
        if (!findings.isEmpty()) {
            cure(text, findings.get(0));
            told.add(findings.get(0));
        }
        for (Answer answer : answers()) {
            Finding because = answer.because();
            text.append(because == null ? "yes  " : "no   ")
                    .append(answer.purpose().words());
            if (because != null && !told.contains(because)) {
                text.append(": ").append(Printable.of(because.words()));
            }
            text.append('\n');
            if (because != null && !told.contains(because)) {
                cure(text, because);
                told.add(because);
            }
        }
        findings.stream().filter(finding -> !told.contains(finding)).forEach(finding -> {
            text.append("also: ").append(Printable.of(finding.words())).append('\n');
            cure(text, finding);
        });
        unknown.forEach(
                part -> text.append("not checked: ").append(Printable.of(part)).append('\n'));
        return text.toString();
    }

    private static void cure(StringBuilder text, Finding finding) {
        finding.cure()
                .lines()
                .forEach(line -> text.append("  ").append(Printable.of(line)).append('\n'));
    }
}
