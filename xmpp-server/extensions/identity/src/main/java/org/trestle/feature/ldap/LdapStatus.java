package org.trestle.feature.ldap;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.ldap.LdapFailure;
import org.trestle.auth.ldap.LdapSettings;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The result of checking one domain's directory from this node.
 *
 * @param users the number of users who may log in, or null if the directory could not be read
 * @param shadowed the names of directory users who have a local account instead
 * @param warnings the entries that have no account or several
 */
record LdapStatus(
        LdapSettings settings,
        @Nullable Integer users,
        List<String> shadowed,
        List<String> warnings,
        List<String> problems) {
    static final OutputFields<LdapStatus> FIELDS = OutputFields.of(fields -> fields.with(
                    "Domain",
                    "domain",
                    OutputSchema.TEXT,
                    status -> status.settings().domain())
            .with("Settings", "settings", OutputSchema.column(OutputSchema.TEXT), LdapStatus::visibleSettings)
            .with("Available", "available", OutputSchema.FLAG, status -> status.users() != null)
            .optional("Users", "users", OutputSchema.NUMBER, LdapStatus::users)
            .optional(
                    "Local accounts instead",
                    "localAccounts",
                    OutputSchema.TEXT,
                    status -> status.shadowed().isEmpty() ? null : SyncPlan.abbreviate(status.shadowed()))
            .optional(
                    "Warnings",
                    "warnings",
                    OutputSchema.column(OutputSchema.TEXT),
                    status -> status.warnings().isEmpty() ? null : status.warnings())
            .with("Problems", "problems", OutputSchema.column(OutputSchema.TEXT), LdapStatus::problems));

    /** Reads the directory and tries each of its servers. Changes nothing. */
    static LdapStatus check(LdapService service, LdapSettings settings) throws ConsoleException {
        try {
            LdapDomain directory = service.domain(settings.domain());
            SyncPlan plan = directory.preview();
            List<String> problems = new ArrayList<>(directory.client().failingServers());
            problems.addAll(plan.problems);
            return new LdapStatus(settings, plan.active.size(), plan.shadowed, plan.warnings, problems);
        } catch (LdapFailure failure) {
            return new LdapStatus(settings, null, List.of(), List.of(), List.of(failure.description()));
        }
    }

    private List<String> visibleSettings() {
        return new TreeMap<>(settings.values())
                .entrySet().stream()
                        .map(entry -> entry.getKey().flag() + " "
                                + (entry.getKey().isFromFile() ? "(stored)" : entry.getValue()))
                        .toList();
    }

    /** Returns the findings for the doctor. */
    List<DiagnosticFinding> findings() {
        String subject = "the LDAP directory of " + settings.domain();
        if (users == null) {
            return List.of(new DiagnosticFinding(
                    DiagnosticFinding.Layer.LOGIN,
                    Set.of(HealthCheckCategory.LOGINS),
                    subject + " cannot be used: " + String.join("; ", problems),
                    "start the directory, or correct its settings with \"xmpp ldap set " + settings.domain() + "\""));
        }
        List<DiagnosticFinding> findings = new ArrayList<>(List.of(DiagnosticFinding.verified(
                DiagnosticFinding.Layer.LOGIN, Set.of(), subject + " answers; users who may log in: " + users)));
        problems.forEach(problem -> findings.add(new DiagnosticFinding(
                DiagnosticFinding.Layer.LOGIN,
                Set.of(),
                subject + ": " + problem,
                "correct the cause, and check again with \"xmpp ldap status\"")));
        return findings;
    }
}
