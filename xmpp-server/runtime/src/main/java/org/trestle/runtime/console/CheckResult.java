package org.trestle.runtime.console;

import java.util.List;
import java.util.stream.Collectors;
import org.trestle.base.text.TerminalEscaper;

/**
 * The result of any check: a status line, a step of a probe, or a finding of the doctor.
 *
 * @param description the description, with evidence
 * @param remedy the remedy for a problem, or the way to obtain missing evidence; often a command to run. May be empty.
 */
public record CheckResult(CheckOutcome outcome, String description, String remedy) {
    /** A result together with what was checked. */
    public interface WithSubject {
        CheckResult result();

        default CheckOutcome outcome() {
            return result().outcome();
        }

        default String description() {
            return result().description();
        }

        default String remedy() {
            return result().remedy();
        }
    }

    /**
     * The option that makes a status command's exit code show whether the node is serving clients. Without the option
     * the exit code is always 0, as existing scripts expect.
     */
    public static final String OPTION = "--check";

    /** The exit code of a status command that is run with {@code --check} while the node is not serving clients. */
    public static final int EXIT_NOT_SERVING = 2;

    /** The exit code of a command that has done its work except for the items that it lists as missing. */
    public static final int EXIT_INCOMPLETE = 3;

    private static final OutputFields<CheckResult> CHECK_FIELDS =
            OutputFields.of(fields -> fields.with("success", OutputSchema.FLAG, CheckResult::success)
                    .with("message", OutputSchema.TEXT, CheckResult::description));

    /** The output of a list of checks. The command fails if any check failed. */
    public static final OutputFields<List<CheckResult>> FIELDS =
            OutputFields.of(fields -> fields.with("success", OutputSchema.FLAG, CheckResult::allPassed)
                    .with("checks", OutputSchema.list(CHECK_FIELDS), checks -> checks)
                    .withText(checks -> checks.stream().map(CheckResult::line).collect(Collectors.joining()))
                    .exit(checks -> allPassed(checks) ? 0 : 1));

    /** Creates the result of a check that always reaches a conclusion, and whose description includes any remedy. */
    public CheckResult(boolean success, String description) {
        this(success ? CheckOutcome.VERIFIED : CheckOutcome.FAILED, description, "");
    }

    public static CheckResult verified(String evidence) {
        return new CheckResult(CheckOutcome.VERIFIED, evidence, "");
    }

    public static CheckResult failed(String description, String remedy) {
        return new CheckResult(CheckOutcome.FAILED, description, remedy);
    }

    public static CheckResult notVerified(String reason, String howToVerify) {
        return new CheckResult(CheckOutcome.NOT_VERIFIED, reason, howToVerify);
    }

    public boolean success() {
        return outcome == CheckOutcome.VERIFIED;
    }

    /** Returns the outcome and the description as one line of console output. */
    public String line() {
        return outcome.prefix() + TerminalEscaper.of(description) + "\n";
    }

    /** Returns the remedy as indented lines of console output. */
    public String remedyLines() {
        return remedy.lines()
                .map(line -> "  " + TerminalEscaper.of(line) + "\n")
                .collect(Collectors.joining());
    }

    private static boolean allPassed(List<CheckResult> checks) {
        return checks.stream().allMatch(CheckResult::success);
    }
}
