package org.trestle.operations.diagnostics.doctor;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.console.CheckOutcome;
import org.trestle.runtime.console.CheckResult;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.DiagnosticFinding.Usage;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ProductionAdvice;

/**
 * The result of {@code xmpp doctor}: which server functions, such as logins and media, are verified, which have failed,
 * and which could not be verified.
 *
 * @param checks the results of all checks, with the root cause first: outages before warnings, and lower layers before
 *     the layers that depend on them
 * @param advice the open items of the checklist for production
 * @param strict whether a check that is not verified affects the exit code; by default only an outage does
 * @param servesClients false for a witness, whose report says nothing about the server functions
 */
public record DoctorReport(
        List<DiagnosticFinding> checks, List<ProductionAdvice> advice, boolean strict, boolean servesClients) {
    private static final Comparator<DiagnosticFinding> CAUSE_FIRST = Comparator.comparing(
                    DiagnosticFinding::outcome, Comparator.<CheckOutcome>reverseOrder())
            .thenComparing(finding -> finding.functions().isEmpty())
            .thenComparing(DiagnosticFinding::layer)
            .thenComparing(finding ->
                    finding.functions().stream().min(Comparator.naturalOrder()).orElse(HealthCheckCategory.MEDIA));

    /**
     * The diagnosis of one server function, such as logins.
     *
     * @param because the finding that determines the outcome; null if the function is not in use
     */
    private record Answer(
            HealthCheckCategory function,
            CheckOutcome outcome,
            @Nullable DiagnosticFinding because) {}

    private static final OutputFields<Answer> ANSWER = OutputFields.of(fields -> fields.with(
                    "question", OutputSchema.TEXT, answer -> answer.function().jsonName())
            .with("works", OutputSchema.FLAG, answer -> answer.outcome() == CheckOutcome.VERIFIED)
            .with("result", OutputSchema.TEXT, answer -> answer.outcome().jsonName())
            .optional(
                    "because",
                    DiagnosticFinding.FIELDS,
                    answer -> answer.outcome() == CheckOutcome.VERIFIED ? null : answer.because()));

    public static final OutputFields<DoctorReport> FIELDS = OutputFields.of(fields -> fields.with(
                    "success", OutputSchema.FLAG, report -> report.outcome() == CheckOutcome.VERIFIED)
            .with("cause", OutputSchema.TEXT, DoctorReport::headline)
            .with("answers", OutputSchema.list(ANSWER), DoctorReport::answers)
            .with("findings", OutputSchema.list(DiagnosticFinding.FIELDS), report -> report.with(CheckOutcome.FAILED))
            .with(
                    "unknown",
                    OutputSchema.list(OutputSchema.TEXT),
                    report -> report.with(CheckOutcome.NOT_VERIFIED).stream()
                            .map(DiagnosticFinding::description)
                            .toList())
            .with("result", OutputSchema.TEXT, report -> report.outcome().jsonName())
            .with("checks", OutputSchema.list(DiagnosticFinding.FIELDS), DoctorReport::checks)
            .with("advice", OutputSchema.list(ProductionAdvice.FIELDS), DoctorReport::advice)
            .withText(DoctorReport::text)
            .exit(DoctorReport::exitCode));

    public DoctorReport(List<DiagnosticFinding> checks, boolean strict) {
        this(checks, List.of(), strict, true);
    }

    public DoctorReport {
        Set<HealthCheckCategory> refused = checks.stream()
                .filter(finding -> finding.layer() == Layer.LOGIN)
                .flatMap(finding -> finding.stops().stream())
                .collect(Collectors.toSet());
        checks = Stream.concat(checks.stream(), servesClients ? uncovered(checks) : Stream.empty())
                .map(finding -> finding.usage() == Usage.UNUSED ? asFact(finding) : explaining(finding, refused))
                .distinct()
                .sorted(CAUSE_FIRST)
                .toList();
    }

    /** Turns the reason why a function is not in use into a plain fact, which neither proves nor questions any function. */
    private static DiagnosticFinding asFact(DiagnosticFinding unused) {
        return DiagnosticFinding.verified(unused.layer(), Set.of(), unused.description() + "; " + unused.remedy());
    }

    /**
     * Returns a "not verified" finding for logins and for media if no check covers them, because a lack of evidence must
     * not count as success. Call bridges are optional and get no such finding.
     */
    private static Stream<DiagnosticFinding> uncovered(List<DiagnosticFinding> checks) {
        return Stream.of(HealthCheckCategory.LOGINS, HealthCheckCategory.MEDIA)
                .filter(function ->
                        checks.stream().noneMatch(check -> check.functions().contains(function)))
                .map(function -> DiagnosticFinding.untried(
                        Set.of(function),
                        "no check has evidence that " + function.description(),
                        "make a call from outside the firewall"));
    }

    /**
     * Promotes a finding to an outage if it can explain why credentials are being refused. That is the case if its
     * {@link DiagnosticFinding#mayStop} contains a server function in {@code refused}. Any other finding is returned unchanged.
     *
     * @param refused the server functions, such as logins, that fail because credentials are refused
     */
    private static DiagnosticFinding explaining(DiagnosticFinding finding, Set<HealthCheckCategory> refused) {
        Set<HealthCheckCategory> explained =
                finding.mayStop().stream().filter(refused::contains).collect(Collectors.toSet());
        return explained.isEmpty()
                ? finding
                : new DiagnosticFinding(finding.layer(), explained, finding.description(), finding.remedy());
    }

    /** Returns the overall outcome. Warnings do not prevent success, because they break no function. */
    private CheckOutcome outcome() {
        if (checks.stream().anyMatch(check -> !check.stops().isEmpty())) {
            return CheckOutcome.FAILED;
        }
        return with(CheckOutcome.NOT_VERIFIED).isEmpty() ? CheckOutcome.VERIFIED : CheckOutcome.NOT_VERIFIED;
    }

    private int exitCode() {
        return switch (outcome()) {
            case VERIFIED -> 0;
            case FAILED -> 1;
            case NOT_VERIFIED -> strict ? CheckResult.EXIT_NOT_SERVING : 0;
        };
    }

    private List<DiagnosticFinding> with(CheckOutcome outcome) {
        return checks.stream().filter(check -> check.outcome() == outcome).toList();
    }

    /**
     * Returns the outcome for each server function, which is the worst outcome among the checks that cover it. A
     * function that no check covers is not verified.
     */
    private List<Answer> answers() {
        return Stream.of(HealthCheckCategory.values())
                .filter(function -> servesClients)
                .map(function -> checks.stream()
                        .filter(check -> check.functions().contains(function))
                        .findFirst()
                        .map(worst -> new Answer(function, worst.outcome(), worst))
                        .orElse(new Answer(function, CheckOutcome.NOT_VERIFIED, null)))
                .toList();
    }

    private List<String> working() {
        return answers().stream()
                .filter(answer -> answer.outcome() == CheckOutcome.VERIFIED)
                .map(answer -> answer.function().description())
                .toList();
    }

    /**
     * Returns the finding for the report's headline. This is the root cause of a failure, or, if nothing has failed,
     * the first inconclusive check. A mere lack of traffic is normal on a healthy cluster, so it is never the headline.
     */
    private Optional<DiagnosticFinding> leading() {
        return checks.stream()
                .filter(check -> check.outcome() != CheckOutcome.VERIFIED && check.usage() != Usage.UNTRIED)
                .findFirst();
    }

    private String headline() {
        return leading().map(DiagnosticFinding::description).orElseGet(this::summary);
    }

    private String summary() {
        if (outcome() == CheckOutcome.VERIFIED) {
            if (!servesClients) {
                return "this witness votes, and reaches all members";
            }
            boolean isPrivate = !working().contains(HealthCheckCategory.MEDIA.description());
            return String.join(", ", working())
                    + (isPrivate ? "; the network is private, so access from outside was not checked" : "");
        }
        String open = answers().stream()
                .filter(answer -> answer.outcome() == CheckOutcome.NOT_VERIFIED && answer.because() != null)
                .map(answer -> "that " + answer.function().description())
                .collect(Collectors.joining(", or "));
        return "no problem was found, but there is no recent evidence "
                + (open.isEmpty() ? "for the checks below" : open);
    }

    private String text() {
        StringBuilder text = new StringBuilder(
                leading().map(DiagnosticFinding::text).orElse(outcome().prefix() + headline() + "\n"));
        Set<DiagnosticFinding> printed = new HashSet<>();
        leading().ifPresent(printed::add);
        for (Answer answer : answers()) {
            text.append(marker(answer.outcome())).append(answer.function().description());
            DiagnosticFinding because = answer.because();
            if (because == null) {
                text.append(": not in use\n");
            } else if (printed.add(because)) {
                text.append(answer.outcome() == CheckOutcome.NOT_VERIFIED ? ": not verified: " : ": ")
                        .append(because.details());
            } else {
                text.append(answer.outcome() == CheckOutcome.NOT_VERIFIED ? ": not verified\n" : "\n");
            }
        }
        for (DiagnosticFinding check : checks) {
            if (check.outcome() != CheckOutcome.VERIFIED && printed.add(check)) {
                text.append(check.isProblem() ? "also: " : "not verified: ").append(check.details());
            }
        }
        with(CheckOutcome.VERIFIED).stream()
                .filter(check -> check.layer() == Layer.MACHINE || check.layer() == Layer.ADDRESS)
                .forEach(check -> text.append(check.layer() == Layer.MACHINE ? "machine: " : "address: ")
                        .append(check.details()));
        advice.forEach(each -> text.append(each.text()));
        return text.toString();
    }

    private static String marker(CheckOutcome outcome) {
        return switch (outcome) {
            case VERIFIED -> "yes  ";
            case NOT_VERIFIED -> "?    ";
            case FAILED -> "no   ";
        };
    }
}
