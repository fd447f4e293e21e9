package org.trestle.node.diagnostics.doctor;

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
import org.trestle.node.console.Schema;
import org.trestle.node.console.ServerFunction;
import org.trestle.turn.journal.TerminalEscaper;

/**
 * The result of the doctor: which services work, and why the others do not.
 *
 * @param findings ordered with the root cause first: outages before warnings, and lower layers before the layers that
 *     depend on them
 * @param unknown the checks that failed or timed out
 */
public record DoctorReport(List<Finding> findings, List<String> unknown) {
    private static final Comparator<Finding> CAUSE_FIRST = Comparator.comparing(
                    (Finding finding) -> finding.stops().isEmpty())
            .thenComparing(Finding::layer)
            .thenComparing(finding ->
                    finding.stops().stream().min(Comparator.naturalOrder()).orElse(ServerFunction.MEDIA));

    /** @param because null if the service works */
    private record Answer(ServerFunction purpose, @Nullable Finding because) {}

    private static final Fields<Answer> ANSWER = Fields.<Answer>of()
            .with("question", Schema.TEXT, answer -> answer.purpose().jsonName())
            .with("works", Schema.FLAG, answer -> answer.because() == null)
            .optional("because", Finding.FIELDS, Answer::because);

    public static final Fields<DoctorReport> FIELDS = Fields.<DoctorReport>of()
            .with("success", Schema.FLAG, DoctorReport::works)
            .with("cause", Schema.TEXT, DoctorReport::headline)
            .with("answers", Schema.list(ANSWER), DoctorReport::answers)
            .with("findings", Schema.list(Finding.FIELDS), DoctorReport::findings)
            .with("unknown", Schema.list(Schema.TEXT), DoctorReport::unknown)
            .withText(DoctorReport::text)
            .exit(verdict -> verdict.works() ? 0 : 1);

    public DoctorReport {
        Set<ServerFunction> refused = findings.stream()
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
    private static Finding explaining(Finding finding, Set<ServerFunction> refused) {
        Set<ServerFunction> explained =
                finding.mayStop().stream().filter(refused::contains).collect(Collectors.toSet());
        return explained.isEmpty()
                ? finding
                : new Finding(finding.layer(), explained, finding.description(), finding.remedy());
    }

    boolean works() {
        return findings.stream().allMatch(finding -> finding.stops().isEmpty());
    }

    private List<Answer> answers() {
        return Stream.of(ServerFunction.values())
                .map(purpose -> new Answer(purpose, because(purpose)))
                .toList();
    }

    private @Nullable Finding because(ServerFunction purpose) {
        return findings.stream()
                .filter(finding -> finding.stops().contains(purpose))
                .findFirst()
                .orElse(null);
    }

    private String headline() {
        if (!findings.isEmpty()) {
            return findings.get(0).description();
        }
        String all = Stream.of(ServerFunction.values())
                .map(ServerFunction::description)
                .collect(Collectors.joining(", "));
        return unknown.isEmpty() ? all : "no problem was found, but some checks could not be completed";
    }

    private String text() {
        StringBuilder text = new StringBuilder();
        text.append(!works() ? "FAILURE: " : findings.isEmpty() ? "SUCCESS: " : "WARNING: ")
                .append(TerminalEscaper.of(headline()))
                .append('\n');
        List<Finding> printed = new ArrayList<>();
        if (!findings.isEmpty()) {
            appendRemedy(text, findings.get(0));
            printed.add(findings.get(0));
        }
        for (Answer answer : answers()) {
            Finding because = answer.because();
            text.append(because == null ? "yes  " : "no   ")
                    .append(answer.purpose().description());
            if (because != null && !printed.contains(because)) {
                text.append(": ").append(TerminalEscaper.of(because.description()));
            }
            text.append('\n');
            if (because != null && !printed.contains(because)) {
                appendRemedy(text, because);
                printed.add(because);
            }
        }
        findings.stream().filter(finding -> !printed.contains(finding)).forEach(finding -> {
            text.append("also: ")
                    .append(TerminalEscaper.of(finding.description()))
                    .append('\n');
            appendRemedy(text, finding);
        });
        unknown.forEach(part ->
                text.append("not checked: ").append(TerminalEscaper.of(part)).append('\n'));
        return text.toString();
    }

    private static void appendRemedy(StringBuilder text, Finding finding) {
        finding.remedy()
                .lines()
                .forEach(line ->
                        text.append("  ").append(TerminalEscaper.of(line)).append('\n'));
    }
}
