package org.trestle.node.diagnostics.doctor;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.node.console.CheckOutcome;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Finding;
import org.trestle.node.console.Finding.Layer;
import org.trestle.node.console.Schema;
import org.trestle.node.console.ServerFunction;
import org.trestle.turn.journal.TerminalEscaper;

/**
 * The result of the doctor: which functions are verified, which have failed, and which could not be verified.
 *
 * @param checks the results of all checks, with the root cause first: outages before warnings, and lower layers before
 *     the layers that depend on them
 */
public record DoctorReport(List<Finding> checks) {
    private static final Comparator<Finding> CAUSE_FIRST = Comparator.comparing(
                    Finding::outcome, Comparator.<CheckOutcome>reverseOrder())
            .thenComparing(finding -> finding.functions().isEmpty())
            .thenComparing(Finding::layer)
            .thenComparing(finding ->
                    finding.functions().stream().min(Comparator.naturalOrder()).orElse(ServerFunction.MEDIA));

    /** @param because the check that decides the outcome; null if no check covers the function */
    private record Answer(
            ServerFunction function,
            CheckOutcome outcome,
            @Nullable Finding because) {}

    private static final Fields<Answer> ANSWER = Fields.<Answer>of()
            .with("question", Schema.TEXT, answer -> answer.function().jsonName())
            .with("works", Schema.FLAG, answer -> answer.outcome() == CheckOutcome.VERIFIED)
            .optional(
                    "because",
                    Finding.FIELDS,
                    answer -> answer.outcome() == CheckOutcome.VERIFIED ? null : answer.because());

    public static final Fields<DoctorReport> FIELDS = Fields.<DoctorReport>of()
            .with("success", Schema.FLAG, report -> report.outcome() == CheckOutcome.VERIFIED)
            .with("cause", Schema.TEXT, DoctorReport::headline)
            .with("answers", Schema.list(ANSWER), DoctorReport::answers)
            .with("findings", Schema.list(Finding.FIELDS), report -> report.with(CheckOutcome.FAILED))
            .with(
                    "unknown",
                    Schema.list(Schema.TEXT),
                    report -> report.with(CheckOutcome.NOT_VERIFIED).stream()
                            .map(Finding::description)
                            .toList())
            .withText(DoctorReport::text)
            .exit(report -> report.outcome() == CheckOutcome.FAILED ? 1 : 0);

    public DoctorReport {
        Set<ServerFunction> refused = checks.stream()
                .filter(finding -> finding.layer() == Layer.LOGIN)
                .flatMap(finding -> finding.stops().stream())
                .collect(Collectors.toSet());
        checks = checks.stream()
                .map(finding -> explaining(finding, refused))
                .distinct()
                .sorted(CAUSE_FIRST)
                .toList();
    }

    /** Promotes a finding that may explain refused credentials to a cause of that outage. */
    private static Finding explaining(Finding finding, Set<ServerFunction> refused) {
        Set<ServerFunction> explained =
                finding.mayStop().stream().filter(refused::contains).collect(Collectors.toSet());
        return explained.isEmpty()
                ? finding
                : new Finding(finding.layer(), explained, finding.description(), finding.remedy());
    }

    private CheckOutcome outcome() {
        return CheckOutcome.worst(answers().stream().map(Answer::outcome));
    }

    private List<Finding> with(CheckOutcome outcome) {
        return checks.stream().filter(check -> check.outcome() == outcome).toList();
    }

    private List<Answer> answers() {
        return Stream.of(ServerFunction.values())
                .map(function -> checks.stream()
                        .filter(check -> check.functions().contains(function))
                        .findFirst()
                        .map(worst -> new Answer(function, worst.outcome(), worst))
                        .orElse(new Answer(function, CheckOutcome.VERIFIED, null)))
                .toList();
    }

    /** Returns the check that the first line reports: the root cause, or else the first missing evidence. */
    private Optional<Finding> leading() {
        return checks.stream()
                .filter(check -> check.isProblem()
                        || (check.outcome() == CheckOutcome.NOT_VERIFIED
                                && !check.functions().isEmpty()))
                .findFirst();
    }

    private String headline() {
        return leading()
                .map(Finding::description)
                .orElseGet(() -> answers().stream()
                        .map(answer -> answer.function().description())
                        .collect(Collectors.joining(", ")));
    }

    private String text() {
        boolean isWarning =
                outcome() != CheckOutcome.FAILED && !with(CheckOutcome.FAILED).isEmpty();
        StringBuilder text =
                new StringBuilder(isWarning ? "WARNING: " : outcome().prefix());
        List<Finding> printed = new ArrayList<>();
        leading()
                .ifPresentOrElse(
                        first -> append(text, first, printed),
                        () -> text.append(headline()).append('\n'));
        for (Answer answer : answers()) {
            text.append(marker(answer.outcome())).append(answer.function().description());
            Finding because = answer.because();
            if (because == null || printed.contains(because)) {
                text.append('\n');
            } else {
                append(text.append(": "), because, printed);
            }
        }
        for (Finding check : checks) {
            if (!printed.contains(check) && check.outcome() != CheckOutcome.VERIFIED) {
                append(text.append(check.isProblem() ? "also: " : "not verified: "), check, printed);
            }
        }
        return text.toString();
    }

    private static String marker(CheckOutcome outcome) {
        return switch (outcome) {
            case VERIFIED -> "yes  ";
            case NOT_VERIFIED -> "?    ";
            case FAILED -> "no   ";
        };
    }

    private static void append(StringBuilder text, Finding finding, List<Finding> printed) {
        text.append(TerminalEscaper.of(finding.description())).append('\n');
        finding.remedy()
                .lines()
                .forEach(line ->
                        text.append("  ").append(TerminalEscaper.of(line)).append('\n'));
        printed.add(finding);
    }
}
