package org.trestle.node.console;

import java.util.List;
import java.util.stream.Collectors;
import org.trestle.turn.journal.TerminalEscaper;

/** The outcome of one step or health check. */
public record CheckResult(boolean success, String message) {
    /**
     * The option that makes a status command's exit code show whether the node is serving clients. Without the option
     * the exit code is always 0, as existing scripts expect.
     */
    public static final String OPTION = "--check";

    /** The exit code of a status command that is run with {@code --check} while the node is not serving clients. */
    public static final int EXIT_NOT_SERVING = 2;

    /** The exit code of a command that has done its work except for the items that it lists as missing. */
    public static final int EXIT_INCOMPLETE = 3;

    private static final OutputFields<CheckResult> CHECK_FIELDS = OutputFields.<CheckResult>of()
            .with("success", OutputSchema.FLAG, CheckResult::success)
            .with("message", OutputSchema.TEXT, CheckResult::message);

    /** The output of a list of checks. The command fails if any check failed. */
    public static final OutputFields<List<CheckResult>> FIELDS = OutputFields.<List<CheckResult>>of()
            .with("success", OutputSchema.FLAG, CheckResult::allPassed)
            .with("checks", OutputSchema.list(CHECK_FIELDS), checks -> checks)
            .withText(checks -> checks.stream()
                    .map(check ->
                            (check.success() ? "SUCCESS: " : "FAILURE: ") + TerminalEscaper.of(check.message()) + "\n")
                    .collect(Collectors.joining()))
            .exit(checks -> allPassed(checks) ? 0 : 1);

    private static boolean allPassed(List<CheckResult> checks) {
        return checks.stream().allMatch(CheckResult::success);
    }
}
