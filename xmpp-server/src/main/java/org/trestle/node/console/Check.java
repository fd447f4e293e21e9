package org.trestle.node.console;

import java.util.List;
import java.util.stream.Collectors;
import org.trestle.turn.journal.TerminalEscaper;

/** The outcome of one step or health check. */
public record Check(boolean success, String message) {
    /**
     * The option that makes the exit code report whether the node is serving. Without it the exit code is 0, which
     * existing scripts expect.
     */
    public static final String OPTION = "--check";

    /** The exit code with {@link #OPTION} when the node is not serving. */
    public static final int EXIT_NOT_SERVING = 2;

    private static final Fields<Check> CHECK_FIELDS = Fields.<Check>of()
            .with("success", Schema.FLAG, Check::success)
            .with("message", Schema.TEXT, Check::message);

    /** The output of a list of checks. The command fails if any check failed. */
    public static final Fields<List<Check>> FIELDS = Fields.<List<Check>>of()
            .with("success", Schema.FLAG, Check::allPassed)
            .with("checks", Schema.list(CHECK_FIELDS), checks -> checks)
            .withText(checks -> checks.stream()
                    .map(check ->
                            (check.success() ? "SUCCESS: " : "FAILURE: ") + TerminalEscaper.of(check.message()) + "\n")
                    .collect(Collectors.joining()))
            .exit(checks -> allPassed(checks) ? 0 : 1);

    private static boolean allPassed(List<Check> checks) {
        return checks.stream().allMatch(Check::success);
    }
}
