package org.trestle.feature.ldap;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.admin.certificates.CaFileOption;
import org.trestle.auth.ldap.LdapFailure;
import org.trestle.auth.ldap.LdapLoginStep;
import org.trestle.auth.ldap.LdapOption;
import org.trestle.auth.ldap.LdapSettings;
import org.trestle.auth.ldap.LdapSettingsStore;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ReadSet;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.console.ServiceState;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** The commands {@code xmpp ldap}, and the doctor's checks of the directories. */
public final class LdapCommands implements Subsystem {
    private static final int MAX_DIRECTORIES = 32;
    private static final int MAX_VALUE_CHARS = 64 << 10;
    private static final String FORCE = "--force";
    private static final Map<String, SyncPlan.Approval> APPROVALS = Map.of(
            "--suspend-missing",
            SyncPlan.Approval.SUSPEND_MISSING,
            "--keep-data",
            SyncPlan.Approval.KEEP_DATA,
            "--delete-data",
            SyncPlan.Approval.DELETE_DATA,
            "--adopt",
            SyncPlan.Approval.ADOPT);

    private final Cluster cluster;
    private final LdapService service;
    private final Supplier<List<String>> domains;
    private final LdapSettingsStore store;

    /** @param domains supplies the domains that the cluster serves */
    public LdapCommands(Cluster cluster, LdapService service, Supplier<List<String>> domains) {
        this.cluster = cluster;
        this.service = service;
        this.domains = domains;
        this.store = new LdapSettingsStore(cluster.tables());
    }

    @Override
    public String name() {
        return "LDAP";
    }

    @Override
    public List<ServiceState> services() {
        return store.list().stream()
                .map(LdapSettings::domain)
                .map(domain -> ServiceState.probe("LDAP of " + domain, () -> service.connectionFailure(domain)))
                .toList();
    }

    @Override
    public void start() {
        service.start();
    }

    @Override
    public void close() {
        service.close();
    }

    public static List<CommandDefinition<LdapCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.transaction(
                        "xmpp ldap set",
                        "<domain> [--url URLS] [--type TYPE] [--base DN] [--bind-dn DN] [--password-file FILE] [--ca-file FILE] [--tls SWITCH] [--login-attribute NAME] [--user-filter FILTER] [--required-group DN] [--group-base DN] [--roster-groups FILTER] [--vcards SWITCH] [--force]",
                        "takes a domain's accounts from an LDAP directory, or changes these settings; --type: openldap or ad; none clears a setting",
                        LdapCommands::set),
                CommandDefinition.change(
                        "xmpp ldap del",
                        "<domain>",
                        "stops using a domain's directory; keeps the accounts and their data",
                        LdapCommands::remove),
                CommandDefinition.readOnly(
                        "xmpp ldap status",
                        "",
                        "shows the settings of the directories, and checks them from this node",
                        OutputFields.blocks("directories", LdapStatus.FIELDS, "no domain has an LDAP directory"),
                        LdapCommands::status),
                CommandDefinition.needing(
                        "--password-file",
                        CommandDefinition.change(
                                "xmpp ldap test",
                                "<jid> [--password-file FILE]",
                                "logs in as a directory user, and shows each step",
                                LdapLoginReport.FIELDS,
                                LdapCommands::test)),
                CommandDefinition.changing(
                        ChangeScope.Fixed.ACTION,
                        CommandDefinition.change(
                                "xmpp ldap sync",
                                "<domain> [--adopt] [--suspend-missing] [--keep-data] [--delete-data]",
                                "synchronizes a domain's accounts with its directory now; the options confirm changes that are never made automatically",
                                LdapCommands::sync)));
    }

    @Override
    public List<DiagnosticFinding> findings() throws ConsoleException {
        return checkAll().stream().flatMap(status -> status.findings().stream()).toList();
    }

    @Override
    public Set<HealthCheckCategory> diagnosedFunctions() {
        return Set.of(HealthCheckCategory.LOGINS);
    }

    private List<LdapStatus> status(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(cluster, request);
        return checkAll();
    }

    private List<LdapStatus> checkAll() throws ConsoleException {
        List<LdapStatus> all = new ArrayList<>();
        for (LdapSettings settings : store.list()) {
            all.add(LdapStatus.check(service, settings));
        }
        return all;
    }

    private Confirmation set(ConsoleRequest request) throws ConsoleException, IOException {
        LdapAccountWriter.await(cluster.tables().barrier());
        String domain = prepared(request.argument(0), CredentialNormalizer::domain);
        if (!domains.get().contains(domain)) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "this server does not serve " + domain + "; \"xmpp multi_domain add " + domain + "\" adds it");
        }
        LdapSettings former = store.get(domain);
        if (former == null && store.list().size() >= MAX_DIRECTORIES) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "at most " + MAX_DIRECTORIES + " domains can have a directory; \"xmpp ldap del\" removes one");
        }
        LdapSettings settings = new LdapSettings(domain, merge(former == null ? Map.of() : former.values(), request));
        String result = request.has(FORCE) ? "the directory was not checked" : "";
        try {
            LdapDomain directory = service.trial(settings);
            if (!request.has(FORCE)) {
                SyncPlan plan = ReadSet.untracked(directory::preview); // The accounts affect only the report.
                warn(request, plan.warnings);
                if (plan.active.isEmpty() && plan.shadowed.isEmpty() && plan.problems.isEmpty()) {
                    throw new ConsoleException(
                            "the directory has no user who may log in; check --base, --type, --user-filter and --required-group, or add --force; nothing was changed");
                }
                warn(request, plan.problems);
                warnOfLocalAccounts(request, domain, plan.shadowed);
                result = "users who may log in: " + plan.active.size();
            }
        } catch (LdapFailure failure) {
            throw new ConsoleException(failure.description() + "; nothing was changed"
                    + (failure.step() == LdapLoginStep.SETTINGS
                            ? ""
                            : " (--force stores the settings without a check)"));
        }
        Await.appliedEverywhere(cluster, store.put(settings));
        return Confirmation.of(domain + " takes its accounts from the LDAP directory; " + result);
    }

    /** Applies the options of a request to the stored values. */
    private static Map<LdapOption, String> merge(Map<LdapOption, String> stored, ConsoleRequest request)
            throws ConsoleException, IOException {
        Map<LdapOption, String> values = new HashMap<>(stored);
        for (LdapOption option : LdapOption.values()) {
            String value = request.option(option.flag());
            if (value != null && (value.isBlank() || value.equalsIgnoreCase("none"))) {
                values.remove(option);
            } else if (value != null && !option.isFromFile()) {
                values.put(option, value.strip());
            }
        }
        String authorities = CaFileOption.read(request, LdapOption.CA.flag());
        if (authorities != null) {
            values.put(LdapOption.CA, authorities);
        }
        // If the URL or the bind DN changes, ask for the password again, so that the stored one is never sent to
        // another server or used for another account.
        boolean otherTarget = Stream.of(LdapOption.URL, LdapOption.BIND_DN)
                .anyMatch(option -> !Objects.equals(stored.get(option), values.get(option)));
        String password = LdapOption.PASSWORD.flag();
        if (!values.containsKey(LdapOption.BIND_DN)) {
            values.remove(LdapOption.PASSWORD);
        } else if (otherTarget || request.has(password)) {
            values.put(LdapOption.PASSWORD, request.secret(password, "password of the service account", false));
        }
        if (values.values().stream().mapToInt(String::length).sum() > MAX_VALUE_CHARS) {
            throw new ConsoleException("the settings are larger than " + (MAX_VALUE_CHARS >> 10)
                    + " KiB; give only the directory's own CA in --ca-file");
        }
        return values;
    }

    private static void warn(ConsoleRequest request, List<String> warnings) {
        warnings.forEach(warning -> request.progress("WARNING: " + TerminalEscaper.of(warning)));
    }

    private static void warnOfLocalAccounts(ConsoleRequest request, String domain, List<String> names) {
        if (!names.isEmpty()) {
            request.progress("WARNING: these users have local accounts, which the directory does not control: "
                    + SyncPlan.abbreviate(names) + "; \"xmpp ldap sync " + domain
                    + " --adopt\" links them and keeps their data");
        }
    }

    private Confirmation remove(ConsoleRequest request) throws ConsoleException {
        String domain = configured(prepared(request.argument(0), CredentialNormalizer::domain));
        Await.appliedEverywhere(cluster, store.remove(domain));
        return Confirmation.of(domain
                + " has no LDAP directory; its users keep their data, and can log in after \"xmpp user passwd\"");
    }

    private LdapLoginReport test(ConsoleRequest request) throws ConsoleException, IOException {
        String jid = prepared(request.argument(0), CredentialNormalizer::bareJid);
        String domain = configured(jid.substring(jid.indexOf('@') + 1));
        String password =
                prepared(request.existingSecret("--password-file", "password"), CredentialNormalizer::password);
        List<LdapLoginReport.StepResult> steps = new ArrayList<>();
        LdapLoginStep.Trace trace =
                (step, passed, details) -> steps.add(new LdapLoginReport.StepResult(step, passed, details));
        try {
            return new LdapLoginReport(
                    steps,
                    service.domain(domain)
                                    .logIn(jid.substring(0, jid.indexOf('@')), password, trace)
                                    .refusal()
                            == null);
        } catch (LdapFailure failure) {
            if (steps.stream().allMatch(LdapLoginReport.StepResult::passed)) {
                trace.record(failure.step(), false, failure.description());
            }
        } catch (ConsoleException failure) {
            trace.record(LdapLoginStep.ACCOUNT, false, String.valueOf(failure.getMessage()));
        }
        return new LdapLoginReport(steps, false);
    }

    private Confirmation sync(ConsoleRequest request) throws ConsoleException {
        String domain = configured(prepared(request.argument(0), CredentialNormalizer::domain));
        Set<SyncPlan.Approval> approvals = APPROVALS.keySet().stream()
                .filter(request::has)
                .map(APPROVALS::get)
                .collect(Collectors.toSet());
        if (approvals.contains(SyncPlan.Approval.KEEP_DATA) && approvals.contains(SyncPlan.Approval.DELETE_DATA)) {
            throw new ConsoleException("--keep-data and --delete-data exclude each other");
        }
        LdapDomain.SyncReport report;
        try {
            report = service.synchronize(domain, approvals);
        } catch (LdapFailure failure) {
            throw new ConsoleException(ErrorCategory.BUSY, "the directory cannot be used: " + failure.description());
        }
        Await.appliedEverywhere(cluster);
        warn(request, report.warnings());
        warnOfLocalAccounts(request, domain, report.shadowed());
        String summary = "users who may log in: " + report.users() + "; accounts created: " + report.created()
                + ", suspended: " + report.suspended() + ", replaced: " + report.replaced()
                + (report.remaining() == 0
                        ? ""
                        : "; " + report.remaining() + " groups, rosters and vCards follow in the background");
        if (!report.problems().isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, String.join("; ", report.problems()) + " (" + summary + ")");
        }
        return Confirmation.of(summary);
    }

    private String configured(String domain) throws ConsoleException {
        LdapAccountWriter.await(cluster.tables().barrier());
        if (store.get(domain) == null) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    domain + " has no LDAP directory; \"xmpp ldap status\" lists the directories");
        }
        return domain;
    }

    private static String prepared(String text, UnaryOperator<String> preparation) throws ConsoleException {
        try {
            return preparation.apply(text);
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException(String.valueOf(invalid.getMessage()));
        }
    }
}
