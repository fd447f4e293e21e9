package org.trestle.feature.ldap;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.ldap.LdapLoginStep;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/** The steps of a test login, and whether it has succeeded. */
record LdapLoginReport(List<StepResult> steps, boolean succeeded) {
    record StepResult(LdapLoginStep step, boolean passed, String details) {}

    private static final OutputFields<StepResult> STEP = OutputFields.of(fields -> fields.with(
                    "step", OutputSchema.TEXT, result -> result.step().label())
            .with("passed", OutputSchema.FLAG, StepResult::passed)
            .with("details", OutputSchema.TEXT, StepResult::details));

    static final OutputFields<LdapLoginReport> FIELDS =
            OutputFields.of(fields -> fields.with("success", OutputSchema.FLAG, LdapLoginReport::succeeded)
                    .optional("failedStep", OutputSchema.TEXT, LdapLoginReport::failedStep)
                    .with("steps", OutputSchema.list(STEP), LdapLoginReport::steps)
                    .withText(LdapLoginReport::text)
                    .exit(report -> report.succeeded() ? 0 : 1));

    /** Returns the first failed step on the last server that was reached, or null if the login has succeeded. */
    private @Nullable String failedStep() {
        LdapLoginStep failed = null;
        for (StepResult result : steps) {
            if (result.passed() && result.step() == LdapLoginStep.CONNECT) {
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
