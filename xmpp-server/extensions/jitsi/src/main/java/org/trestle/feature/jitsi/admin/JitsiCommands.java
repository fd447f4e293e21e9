package org.trestle.feature.jitsi.admin;

import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.Secret;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.domains.ComponentArguments;
import org.trestle.feature.domains.DomainArguments;
import org.trestle.feature.domains.MucServiceDomains;
import org.trestle.feature.jitsi.JitsiInstallation;
import org.trestle.feature.jitsi.JitsiInstallations;
import org.trestle.feature.jitsi.JitsiSwitch;
import org.trestle.feature.jitsi.filesharing.FileTokenKey;
import org.trestle.feature.jitsi.token.TokenSettings;
import org.trestle.feature.turn.TurnAdminOperations;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.policy.ClusterWideSetting;

/**
 * The {@code xmpp jitsi} commands, which create the domains, MUC services and accounts that Jitsi Meet needs, for the
 * whole cluster.
 */
public final class JitsiCommands {
    /** Selects the domain names that Jitsi's Docker images use. */
    private static final String DOCKER = "--docker";

    /** Requires users to log in with an account; guests use a separate anonymous domain. */
    private static final String PASSWORDS = "--passwords";

    /** The ping times of lib-jitsi-meet, in milliseconds. It resumes its session after two failed pings in a row. */
    private static final String BROWSER_PING = "{interval: 3000, timeout: 2000}";

    private static final List<String> SERVICE_ACCOUNTS = List.of("focus", "jvb");

    /**
     * A service account, for one of Jitsi's programs.
     *
     * @param password null if the account already existed
     */
    private record ServiceAccount(String jid, @Nullable String password) {}

    private record EnableResult(
            JitsiInstallation installation,
            List<ServiceAccount> serviceAccounts,
            @Nullable String guests) {}

    private static final OutputFields<ServiceAccount> SERVICE_ACCOUNT =
            OutputFields.of(fields -> fields.with("jid", OutputSchema.TEXT, ServiceAccount::jid)
                    .optional("password", OutputSchema.TEXT, ServiceAccount::password));

    private static final OutputFields<EnableResult> ENABLED = OutputFields.of(fields -> fields.with(
                    "domain",
                    OutputSchema.TEXT,
                    enabled -> enabled.installation().domain())
            .with("rooms", OutputSchema.TEXT, enabled -> enabled.installation().rooms())
            .with(
                    "bridges",
                    OutputSchema.TEXT,
                    enabled -> enabled.installation().brewery())
            .optional("guests", OutputSchema.TEXT, EnableResult::guests)
            .with("accounts", OutputSchema.list(SERVICE_ACCOUNT), EnableResult::serviceAccounts)
            .withText(JitsiCommands::format));

    private record ProgramResult(String brewery, String hiddenDomain, List<ServiceAccount> serviceAccounts) {}

    private static final OutputFields<ProgramResult> PROGRAM =
            OutputFields.of(fields -> fields.with("brewery", OutputSchema.TEXT, ProgramResult::brewery)
                    .with("hiddenDomain", OutputSchema.TEXT, ProgramResult::hiddenDomain)
                    .with("accounts", OutputSchema.list(SERVICE_ACCOUNT), ProgramResult::serviceAccounts)
                    .withText(JitsiCommands::format));

    private final Cluster cluster;
    private final Accounts accounts;
    private final CallBridges callBridges;
    private final ClusterWideSettingsStore settings;
    private final TurnAdminOperations turn;
    private final SecureRandom random;

    public JitsiCommands(
            Cluster cluster,
            Accounts accounts,
            CallBridges callBridges,
            ClusterWideSettingsStore settings,
            TurnAdminOperations turn,
            SecureRandom random) {
        this.cluster = cluster;
        this.accounts = accounts;
        this.callBridges = callBridges;
        this.settings = settings;
        this.turn = turn;
        this.random = random;
    }

    static List<CommandDefinition<JitsiCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.transaction(
                        "xmpp jitsi enable",
                        "<domain> [--docker] [--passwords]",
                        "sets up Jitsi Meet for a domain; --docker: uses the domain names of Jitsi's Docker "
                                + "images; --passwords: requires accounts, and adds a guest domain",
                        ENABLED,
                        JitsiCommands::enable),
                CommandDefinition.transaction(
                        "xmpp jitsi disable",
                        "<domain>",
                        "removes the Jitsi Meet setup; keeps the domains and their accounts",
                        JitsiCommands::disable),
                CommandDefinition.readOnly(
                        "xmpp jitsi status",
                        "",
                        "shows the connected focus (Jicofo) and videobridges, their nodes, and what is missing",
                        JitsiReport.ALL,
                        JitsiCommands::status),
                CommandDefinition.transaction(
                        "xmpp jitsi jibri enable",
                        "<domain>",
                        "creates the accounts and the hidden domain for recording and live streams",
                        PROGRAM,
                        (commands, request) -> commands.enableProgram(request, "jibri", "recorder")),
                CommandDefinition.transaction(
                        "xmpp jitsi jigasi enable",
                        "<domain>",
                        "creates the accounts and the hidden domain for telephone calls and their transcriber",
                        PROGRAM,
                        (commands, request) -> commands.enableProgram(request, "jigasi", "transcriber")));
    }

    /** Returns the installation that the first argument names. */
    static JitsiInstallation installation(Cluster cluster, ConsoleRequest request) throws ConsoleException {
        String domain = DomainArguments.canonical(request.argument(0));
        JitsiInstallation installation = JitsiInstallations.of(cluster.tables(), domain);
        if (installation == null) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "Jitsi Meet is not set up for " + domain + "; run \"xmpp jitsi enable " + domain + "\" first");
        }
        return installation;
    }

    /**
     * @param program the account that takes requests in the program's brewery room
     * @param hidden the account with which the program joins meetings invisibly
     */
    private ProgramResult enableProgram(ConsoleRequest request, String program, String hidden) throws ConsoleException {
        JitsiInstallation installation = installation(cluster, request);
        String domain = installation.hiddenDomain();
        ComponentArguments.checkNewDomain(cluster.tables(), callBridges, domain);
        Change.Builder change = Change.of();
        settings.serve(change, List.of(domain));
        MucServiceDomains.put(change, "conference." + domain, false);
        Await.appliedEverywhere(cluster, cluster.tables().commit(change.build()));
        return new ProgramResult(
                installation.brewery(program).toString(),
                domain,
                List.of(
                        ensureServiceAccount(program + "@" + installation.serviceAccountDomain()),
                        ensureServiceAccount(hidden + "@" + domain)));
    }

    private static String format(ProgramResult program) {
        return "SUCCESS: the accounts are set up\n" + format(program.serviceAccounts())
                + "The brewery room is " + program.brewery() + ", and the hidden domain is " + program.hiddenDomain()
                + ".\nSee docs/how-to/jitsi.md for the configuration of the program, Jicofo and the web client\n";
    }

    private static String format(List<ServiceAccount> serviceAccounts) {
        StringBuilder text = new StringBuilder();
        boolean secrets = false;
        for (ServiceAccount each : serviceAccounts) {
            secrets |= each.password() != null;
            text.append(each.jid())
                    .append(each.password() == null ? " keeps its password" : " has the password " + each.password())
                    .append('\n');
        }
        return text.append(secrets ? "The passwords are shown only once.\n" : "")
                .toString();
    }

    private EnableResult enable(ConsoleRequest request) throws ConsoleException {
        String domain = DomainArguments.hostName(request.argument(0));
        JitsiInstallation installation = JitsiInstallation.of(domain, request.has(DOCKER));
        JitsiInstallation before = JitsiInstallations.of(cluster.tables(), domain);
        if (before != null && !before.equals(installation)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "Jitsi Meet is already set up for " + domain + " with its rooms at " + before.rooms()
                            + "; run \"xmpp jitsi disable " + domain + "\" first to move them to "
                            + installation.rooms());
        }
        for (String each : List.of(
                domain,
                installation.serviceAccountDomain(),
                installation.alias(),
                installation.rooms(),
                installation.breweries())) {
            ComponentArguments.checkNotComponentAddress(cluster.tables(), each);
        }
        ComponentArguments.checkNewDomain(cluster.tables(), callBridges, domain);
        ComponentArguments.checkNewDomain(cluster.tables(), callBridges, installation.serviceAccountDomain());
        ComponentArguments.checkTenants(cluster.tables(), callBridges, installation.rooms());
        Change.Builder change = Change.of();
        // If passwords are already required, keep that setting even without --passwords. Repeating the command must not
        // accidentally open the main domain to anonymous users, because Jicofo trusts every user of that domain.
        boolean passwords = request.has(PASSWORDS) || (before != null && settings.anonymous(installation.guests()));
        List<String> logins = new ArrayList<>(List.of(domain, installation.serviceAccountDomain()));
        if (passwords) {
            ComponentArguments.checkNewDomain(cluster.tables(), callBridges, installation.guests());
            logins.add(installation.guests());
            ClusterWideSetting.anonymous(installation.guests()).put(change, true);
            MucServiceDomains.put(change, "conference." + installation.guests(), false);
        }
        settings.serve(change, logins);
        ClusterWideSetting.anonymous(domain).put(change, passwords ? null : true);
        roomsOf(installation)
                .forEach(each -> MucServiceDomains.put(
                        change, each, each.equals(installation.rooms()) || each.equals(installation.breweries())));
        Await.appliedEverywhere(
                cluster,
                cluster.tables()
                        .commit(JitsiInstallations.put(change, installation).build()));
        List<ServiceAccount> serviceAccounts = new ArrayList<>();
        for (String name : SERVICE_ACCOUNTS) {
            serviceAccounts.add(ensureServiceAccount(name + "@" + installation.serviceAccountDomain()));
        }
        return new EnableResult(installation, serviceAccounts, passwords ? installation.guests() : null);
    }

    /**
     * Returns the MUC domains whose settings are changed by the Jitsi Meet setup. The setup enables the domains for
     * conference rooms and for Jitsi's internal (brewery) rooms. It disables the default {@code conference.} subdomains
     * if they are unused.
     */
    private static Set<String> roomsOf(JitsiInstallation installation) {
        return new TreeSet<>(List.of(
                "conference." + installation.domain(),
                "conference." + installation.serviceAccountDomain(),
                installation.rooms(),
                installation.breweries()));
    }

    private ServiceAccount ensureServiceAccount(String jid) throws ConsoleException {
        if (accounts.exists(jid)) {
            return new ServiceAccount(jid, null);
        }
        String password = Secret.random(random).reveal();
        Await.appliedEverywhere(cluster, accounts.add(jid, password, false));
        return new ServiceAccount(jid, password);
    }

    private static String format(EnableResult enabled) {
        JitsiInstallation installation = enabled.installation();
        StringBuilder text = new StringBuilder("SUCCESS: Jitsi Meet is set up for " + installation.domain() + "\n");
        if (enabled.guests() != null) {
            text.append("Users log in there with an account; guests use ")
                    .append(enabled.guests())
                    .append(".\n");
        }
        return text.append(format(enabled.serviceAccounts()))
                .append("Meeting rooms are at ")
                .append(installation.rooms())
                .append(", videobridges join ")
                .append(installation.brewery())
                .append(".\nSo that browsers soon notice a lost node, ")
                .append(
                        installation.equals(JitsiInstallation.of(installation.domain(), true))
                                ? "add this line to web/custom-config.js: config.xmppPing = " + BROWSER_PING + ";"
                                : "add this option to config.js: xmppPing: " + BROWSER_PING)
                .append("\nSee docs/how-to/jitsi.md for the configuration of the web client, Jicofo and the "
                        + "videobridges;")
                .append(" check the result with \"xmpp jitsi status\"\n")
                .toString();
    }

    private Confirmation disable(ConsoleRequest request) throws ConsoleException {
        String domain = DomainArguments.canonical(request.argument(0));
        JitsiInstallation installation = JitsiInstallations.of(cluster.tables(), domain);
        if (installation == null) {
            return Confirmation.of("Jitsi Meet is not set up for " + domain + "; nothing was changed");
        }
        Change.Builder change = Change.of().delete(JitsiInstallations.TABLE, domain);
        ClusterWideSetting.anonymous(domain).put(change, null);
        if (settings.anonymous(installation.guests())) {
            ClusterWideSetting.anonymous(installation.guests()).put(change, null);
            MucServiceDomains.put(change, "conference." + installation.guests(), null);
        }
        TokenSettings.put(change, domain, null);
        FileTokenKey.put(change, domain, null);
        List.of(JitsiSwitch.values()).forEach(each -> each.put(change, installation, false));
        roomsOf(installation).forEach(each -> MucServiceDomains.put(change, each, null));
        Await.appliedEverywhere(cluster, cluster.tables().commit(change.build()));
        return Confirmation.of(
                "Jitsi Meet is no longer set up for " + domain + ", and anonymous login is disabled there",
                domain + " and " + installation.serviceAccountDomain()
                        + " are still served, with their accounts; \"xmpp multi_domain del\" removes them");
    }

    private List<JitsiReport> status(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        boolean relays = !turn.relays().isEmpty();
        return JitsiInstallations.all(cluster.tables()).stream()
                .map(installation -> JitsiReport.of(installation, cluster, accounts, settings, relays))
                .toList();
    }
}
