package org.trestle.node.ldap;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.ldap.LdapStep;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;
import org.trestle.turn.journal.TerminalEscaper;

/** The steps of a test login, and whether it has succeeded. */
record LdapLoginReport(List<StepResult> steps, boolean succeeded) {
    record StepResult(LdapStep step, boolean passed, String details) {}

    private static final Fields<StepResult> STEP = Fields.<StepResult>of()
            .with("step", Schema.TEXT, result -> result.step().label())
            .with("passed", Schema.FLAG, StepResult::passed)
            .with("details", Schema.TEXT, StepResult::details);

    static final Fields<LdapLoginReport> FIELDS = Fields.<LdapLoginReport>of()
            .with("success", Schema.FLAG, LdapLoginReport::succeeded)
            .optional("failedStep", Schema.TEXT, LdapLoginReport::failedStep)
            .with("steps", Schema.list(STEP), LdapLoginReport::steps)
            .withText(LdapLoginReport::text)
            .exit(report -> report.succeeded() ? 0 : 1);

    /** Returns the first failed step on the last server that was reached, or null if the login has succeeded. */
    private @Nullable String failedStep() {
        LdapStep failed = null;
        for (StepResult result : steps) {
            if (result.passed() && result.step() == LdapStep.CONNECT) {
                failed = null;
            } else if (!result.passed() && failed == null) {
                failed = result.step();
            }
        }
        return succeeded || failed == null ? null : failed.label();
    }

    private String text() {
        StringBuilder text = new StringBuilder();
        for (StepResult result : steps) {
            text.append(String.format(
                            Locale.ROOT,
                            "%-12s  %-6s  %s",
                            result.step().label(),
                            result.passed() ? "ok" : "FAILED",
                            TerminalEscaper.of(result.details())))
                    .append('\n');
        }
        return text
                + (succeeded
                        ? "SUCCESS: the user can log in\n"
                        : "FAILURE: the login fails at the step " + failedStep() + "\n");
    }
}
