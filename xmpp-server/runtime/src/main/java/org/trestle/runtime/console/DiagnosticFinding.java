package org.trestle.runtime.console;

import java.util.List;
import java.util.Set;
import org.trestle.base.text.TerminalEscaper;

/**
 * A result with its place in the diagnosis. Use a constructor for a problem, {@link #verified} for evidence that something
 * works, and {@link #notVerified} for a check that reached no conclusion.
 *
 * @param layer the layer of the system that was checked; a problem in a lower layer explains problems in higher ones
 * @param functions the server functions, such as logins, that the outcome applies to. A problem that affects no
 *     function is only a warning.
 * @param mayStop the server functions that this problem can break. If another finding shows that one of them fails
 *     because credentials are refused, this problem is reported as the cause.
 * @param usage whether the check is not verified only because nobody uses its subject
 */
public record DiagnosticFinding(
        CheckResult result,
        Layer layer,
        Set<HealthCheckCategory> functions,
        Set<HealthCheckCategory> mayStop,
        Usage usage)
        implements CheckResult.WithSubject {
    /** What a check knows about the use of its subject. */
    public enum Usage {
        /** The outcome has another reason than a lack of use. */
        IRRELEVANT,
        /** The subject is set up, but no recent traffic has shown that it works. */
        UNTRIED,
        /** The subject is not set up, and nobody has tried to use it. */
        UNUSED
    }

    /** The layers of the system to which a diagnostic check can belong, from lowest to highest. */
    public enum Layer {
        /** Findings about the host: its disk, clock, files and ports. They are shown even if they are verified. */
        MACHINE,
        /** Findings about the addresses that the node has chosen. They are shown even if they are verified. */
        ADDRESS,
        CLUSTER,
        /** Findings about a service that is disabled or not configured. */
        SERVICE,
        CERTIFICATE,
        NAMES,
        /** Findings about secrets and credentials. */
        LOGIN,
        /** Findings about the network path between the endpoints. */
        NETWORK,
        /**
         * Findings about whether clients trust a certificate that is otherwise valid. They are listed late, because
         * users can choose to accept an untrusted certificate.
         */
        TRUST,
        /** Findings about secrets that work but are weak. They explain no other problem. */
        STRENGTH
    }

    public static final OutputFields<DiagnosticFinding> FIELDS = OutputFields.of(fields -> fields.with(
                    "layer",
                    OutputSchema.TEXT,
                    finding -> finding.layer().name().toLowerCase(java.util.Locale.ROOT))
            .with("stops", OutputSchema.list(OutputSchema.TEXT), DiagnosticFinding::stopped)
            .with("words", OutputSchema.TEXT, DiagnosticFinding::description)
            .with("cure", OutputSchema.TEXT, DiagnosticFinding::remedy)
            .with("result", OutputSchema.TEXT, finding -> finding.outcome().jsonName()));

    public DiagnosticFinding {
        functions = Set.copyOf(functions);
        mayStop = Set.copyOf(mayStop);
    }

    public DiagnosticFinding(
            CheckResult result, Layer layer, Set<HealthCheckCategory> functions, Set<HealthCheckCategory> mayStop) {
        this(result, layer, functions, mayStop, Usage.IRRELEVANT);
    }

    /**
     * Creates a finding for a problem. {@code stops} lists the server functions that the problem breaks; if it is
     * empty, the finding is only a warning.
     */
    public DiagnosticFinding(Layer layer, Set<HealthCheckCategory> stops, String description, String remedy) {
        this(layer, stops, description, remedy, Set.of());
    }

    public DiagnosticFinding(
            Layer layer,
            Set<HealthCheckCategory> stops,
            String description,
            String remedy,
            Set<HealthCheckCategory> mayStop) {
        this(CheckResult.failed(description, remedy), layer, stops, mayStop);
    }

    /**
     * Creates a finding for a successful check.
     *
     * @param proves the server functions that this evidence proves to work from end to end; empty if it covers only a
     *     prerequisite
     */
    public static DiagnosticFinding verified(Layer layer, Set<HealthCheckCategory> proves, String evidence) {
        return new DiagnosticFinding(CheckResult.verified(evidence), layer, proves, Set.of());
    }

    /**
     * Records a check that reached no conclusion.
     *
     * @param inDoubt the functions that must not be reported as working without this check
     * @param howToVerify what the operator can do to obtain the evidence
     */
    public static DiagnosticFinding notVerified(
            Layer layer, Set<HealthCheckCategory> inDoubt, String reason, String howToVerify) {
        return new DiagnosticFinding(CheckResult.notVerified(reason, howToVerify), layer, inDoubt, Set.of());
    }

    /** Like {@link #notVerified}, for a network path that nobody has used lately. That is normal on a healthy cluster. */
    public static DiagnosticFinding untried(Set<HealthCheckCategory> inDoubt, String reason, String howToVerify) {
        return new DiagnosticFinding(
                CheckResult.notVerified(reason, howToVerify), Layer.NETWORK, inDoubt, Set.of(), Usage.UNTRIED);
    }

    /**
     * Creates a finding for addresses that rule out some functions, on a site where nobody has asked for these. The doctor
     * reports the functions as not in use, and bases its verdict on the others.
     */
    public static DiagnosticFinding unused(Set<HealthCheckCategory> functions, String reason, String howToSetUp) {
        return new DiagnosticFinding(
                CheckResult.notVerified(reason, howToSetUp), Layer.ADDRESS, functions, Set.of(), Usage.UNUSED);
    }

    /**
     * Creates a finding that says that these nodes did not answer. Every check creates the same finding, so {@code xmpp
     * doctor} lists it only once.
     */
    public static DiagnosticFinding silentNodes(List<String> nodes) {
        return notVerified(
                Layer.CLUSTER,
                Set.of(),
                String.join(", ", nodes) + " did not answer, so nothing was checked there",
                "\"xmpp cluster status\" shows which nodes are up");
    }

    /** Returns the finding as console output: the outcome with the description, and then the remedy. */
    public String text() {
        return (isProblem() && functions.isEmpty() ? "WARNING: " : outcome().prefix()) + details();
    }

    /** Returns the description as one line, followed by the indented lines of the remedy. */
    public String details() {
        return TerminalEscaper.of(description()) + "\n" + result.remedyLines();
    }

    /** Returns whether this is an outage or a warning. */
    public boolean isProblem() {
        return outcome() == CheckOutcome.FAILED;
    }

    /** Returns the functions that fail because of this finding. */
    public Set<HealthCheckCategory> stops() {
        return isProblem() ? functions : Set.of();
    }

    /** Returns the JSON names of the server functions, such as logins, that fail because of this finding. */
    public List<String> stopped() {
        return stops().stream().sorted().map(HealthCheckCategory::jsonName).toList();
    }
}
