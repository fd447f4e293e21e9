package org.trestle.operations.xmpp;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.certificates.TlsIdentityArgumentLoader;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.admin.settings.HostedDomain;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.Gateway;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Membership;
import org.trestle.cluster.api.ReplicatedStateMemoryUsage;
import org.trestle.operations.cluster.ClusterLeaveProcedure;
import org.trestle.runtime.config.HostName;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CheckResult;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.policy.ClusterWideSetting;
import org.trestle.xmpp.policy.ConflictPolicy;

/** The {@code xmpp} commands that control this node's XMPP server and its cluster-wide settings. */
public final class XmppCommands {
    /**
     * The value that stands for "no limit". It is an ordinary number, too large to be reached, so that nodes of every
     * release can read it.
     */
    private static final int UNLIMITED = Integer.MAX_VALUE;

    private static final int CLIENT_PORT = 5222;
    static final int MAX_MOTD_CHARS = 2000;

    private record Configuration(
            boolean enabled,
            boolean clustered,
            @Nullable String domain,
            XmppAdminOperations.ServiceStatus serving,
            int maxSessions) {}

    private static final OutputFields<Configuration> CONFIGURATION =
            OutputFields.of(fields -> fields.with("Enabled", "enabled", OutputSchema.FLAG, Configuration::enabled)
                    .with("Clustered", "clustered", OutputSchema.FLAG, Configuration::clustered)
                    .with("Domain", "domain", OutputSchema.TEXT, Configuration::domain)
                    .with(
                            "Listening interfaces",
                            "listeningInterfaces",
                            OutputSchema.list(OutputSchema.TEXT),
                            shown -> shown.serving().listening())
                    .with(
                            "Key file",
                            "keyFile",
                            OutputSchema.TEXT,
                            shown -> shown.serving().keyFile())
                    .with(
                            "Certificate file",
                            "certificateFile",
                            OutputSchema.TEXT,
                            shown -> shown.serving().certificateFile())
                    .with(
                            "CA Bundle file",
                            "bundleFile",
                            OutputSchema.TEXT,
                            shown -> shown.serving().bundleFile())
                    .with(
                            "Max sessions per user",
                            "maxSessionsPerUser",
                            OutputSchema.numberAs(XmppCommands::limit),
                            Configuration::maxSessions)
                    .with(
                            "STATUS",
                            "status",
                            OutputSchema.TEXT,
                            shown -> shown.serving().statusText()));

    /**
     * The result of {@code xmpp status}.
     *
     * @param exit 2 if {@code --check} was given and the node is not serving
     */
    private record Status(
            String text, @Nullable String site, @Nullable String nearlyFull, int exit) {}

    private static final OutputFields<Status> STATUS_FIELDS =
            OutputFields.of(fields -> fields.with("STATUS", "status", OutputSchema.TEXT, Status::text)
                    .optional("Site", "site", OutputSchema.TEXT, Status::site)
                    .optional("Nearly full", "nearlyFull", OutputSchema.TEXT, Status::nearlyFull)
                    .exit(Status::exit));

    private final Cluster cluster;
    private final Membership membership;
    private final CallBridges callBridges;
    private final ClusterWideSettingsStore settings;
    private final TlsIdentityArgumentLoader identities;
    private final XmppAdminOperations xmpp;
    private final ClientReadiness readiness;

    public XmppCommands(
            Cluster cluster,
            Membership membership,
            CallBridges callBridges,
            ClusterWideSettingsStore settings,
            TlsIdentityArgumentLoader identities,
            XmppAdminOperations xmpp) {
        this.cluster = cluster;
        this.membership = membership;
        this.callBridges = callBridges;
        this.settings = settings;
        this.identities = identities;
        this.xmpp = xmpp;
        this.readiness = new ClientReadiness(cluster, xmpp, settings);
    }

    ClientReadiness readiness() {
        return readiness;
    }

    public static List<CommandDefinition<XmppCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp",
                        "",
                        "shows the configuration and whether XMPP is running",
                        CONFIGURATION,
                        (commands, request) -> commands.show()),
                CommandDefinition.readOnly(
                        "xmpp status",
                        "[--check]",
                        "shows whether XMPP is running on this node; --check: exit code 2 if it is not "
                                + "serving clients",
                        STATUS_FIELDS,
                        XmppCommands::status),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "xmpp enable",
                                "",
                                "starts XMPP on this node",
                                CheckResult.FIELDS,
                                (commands, request) -> commands.enable())),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "xmpp disable",
                                "",
                                "stops XMPP on this node; the node stays in the cluster",
                                (commands, request) -> commands.disable())),
                CommandDefinition.change(
                        "xmpp restart", "", "restarts XMPP on this node", (commands, request) -> commands.restart()),
                CommandDefinition.change(
                        "xmpp reset",
                        "[--force]",
                        "resets to a standalone node: leaves the cluster and deletes call bridges; keeps "
                                + "domains and users",
                        XmppCommands::reset),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "xmpp listen",
                                "<interface>…",
                                "listens on these interfaces or addresses; the word none restores the configured ones",
                                XmppCommands::listen)),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "xmpp certs",
                                "<key-file> [<crt-file>] [<crt-bundle>] [--force]",
                                "installs this node's TLS key and certificate; none: use a self-signed certificate",
                                XmppCommands::certs)),
                CommandDefinition.change(
                        "xmpp max_sessions",
                        "<number>",
                        "sets the maximum number of concurrent sessions per user, or unlimited; none: as "
                                + "configured",
                        XmppCommands::maxSessions),
                CommandDefinition.change(
                        "xmpp resource_conflict",
                        "<replace|refuse|rename>",
                        "sets what happens when a client binds a resource that is in use, on all nodes",
                        XmppCommands::resourceConflict),
                CommandDefinition.changingValue(
                        XmppCommands::redirectTarget,
                        CommandDefinition.change(
                                "xmpp drain",
                                "<host>|off",
                                "redirects this node's clients to another host; off: accepts clients again",
                                XmppCommands::drain)),
                CommandDefinition.change(
                        "xmpp motd add",
                        "<message>…",
                        "sets the message of the day, which users receive at login",
                        XmppCommands::motd),
                CommandDefinition.change(
                        "xmpp motd del",
                        "",
                        "removes the message of the day",
                        (commands, request) -> commands.deleteMotd()));
    }

    private Configuration show() {
        XmppAdminOperations.ServiceStatus serving = xmpp.status();
        Integer max = settings.get(ClusterWideSetting.MAX_SESSIONS);
        return new Configuration(
                xmpp.state().enabled(),
                cluster.status().clustered(),
                settings.domain(),
                serving,
                max == null ? xmpp.maxSessions() : max);
    }

    static String limit(int max) {
        return max == UNLIMITED ? "unlimited" : String.valueOf(max);
    }

    private Status status(ConsoleRequest request) {
        ReplicatedStateMemoryUsage state = cluster.status().state();
        boolean serves = readiness.isReady();
        String site = cluster.sites().siteOf(cluster.self());
        return new Status(
                xmpp.status().statusText(),
                site.isEmpty() ? null : site,
                state != null && state.alarm() ? state.summary() : null,
                serves || !request.has(CheckResult.OPTION) ? 0 : CheckResult.EXIT_NOT_SERVING);
    }

    private List<CheckResult> enable() throws ConsoleException {
        xmpp.change(xmpp.state().withEnabled(true));
        return checks();
    }

    /** Checks the prerequisites for serving XMPP on this node, assuming that it is enabled. */
    List<CheckResult> checks() {
        List<CheckResult> checks = new ArrayList<>();
        if (!callBridges.list().isEmpty()) {
            checks.add(new CheckResult(true, "Callbridge activated"));
        }
        if (settings.domain() != null) {
            checks.add(new CheckResult(true, "Domain configured"));
        } else if (cluster.serving()) {
            checks.add(new CheckResult(false, "Domain not configured: run \"xmpp domain <domain-name>\""));
        } else {
            checks.add(new CheckResult(false, "Domain unknown without a quorum: run \"xmpp cluster status\""));
        }
        checks.add(new CheckResult(true, "Key and certificate pair match"));
        XmppAdminOperations.ServiceStatus serving = xmpp.status();
        checks.add(
                new CheckResult(serving.running(), serving.running() ? "XMPP server enabled" : serving.statusText()));
        return checks;
    }

    private Confirmation disable() throws ConsoleException {
        xmpp.change(xmpp.state().withEnabled(false));
        return Confirmation.of("XMPP server disabled");
    }

    private Confirmation restart() throws ConsoleException {
        if (!xmpp.state().enabled()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, "XMPP is disabled on this node; start it with \"xmpp enable\"");
        }
        xmpp.restart();
        return Confirmation.of("XMPP server restarted");
    }

    private Confirmation reset(ConsoleRequest request) throws ConsoleException {
        // The command is known for deleting call bridges, but a component takes its users' subscriptions with it.
        DataLossGuard.confirm(
                request,
                new DataLoss(callBridges.gateways().list().stream()
                        .map(gateway -> "the component " + gateway.name())
                        .toList()));
        boolean disabled =
                cluster.status().clustered() && new ClusterLeaveProcedure(cluster, membership, xmpp).leave(request);
        for (var bridge : callBridges.list()) {
            Await.appliedEverywhere(cluster, callBridges.del(bridge.name()));
            request.progress("callbridge " + bridge.name() + " deleted");
        }
        for (Gateway gateway : callBridges.gateways().list()) {
            Await.appliedEverywhere(cluster, callBridges.gateways().del(gateway.name()));
            request.progress("component " + gateway.name() + " deleted");
        }
        return Confirmation.of("this node is standalone and has no call bridges"
                + (disabled ? "; it refuses XMPP connections until you run \"xmpp enable\"" : ""));
    }

    private Confirmation listen(ConsoleRequest request) throws ConsoleException {
        List<String> interfaces = request.isNone() ? List.of() : List.copyOf(request.arguments());
        xmpp.change(xmpp.state().withListen(interfaces));
        return Confirmation.of("listening on " + String.join(" ", xmpp.status().listening()));
    }

    private Confirmation certs(ConsoleRequest request) throws ConsoleException, java.io.IOException {
        if (request.isNone()) {
            xmpp.change(xmpp.state().withCertificate(null));
            return Confirmation.of("this node uses its own self-signed certificate: "
                    + xmpp.status().certificateFile());
        }
        String domain = settings.domain();
        TlsIdentityArgumentLoader.LoadedIdentity found = identities.find(request, 0, domain);
        identities.warnAboutMissingNames(
                request,
                found,
                domain == null ? null : published(domain),
                settings.domains().stream()
                        .filter(each -> each.identity() == null && !each.name().equals(domain))
                        .map(HostedDomain::name)
                        .toList());
        xmpp.change(xmpp.state().withCertificate(identities.install(request, found)));
        return Confirmation.of("Key and certificate pair match");
    }

    private @Nullable String published(String domain) {
        return cluster.status().peers().stream()
                .filter(peer -> peer.id().equals(cluster.self()))
                .findFirst()
                .map(peer -> HostName.ofNode(peer.name(), null, peer.client().host(), domain))
                .orElse(null);
    }

    private Confirmation maxSessions(ConsoleRequest request) throws ConsoleException {
        String word = request.argument(0);
        if (request.isNone()) {
            Await.appliedEverywhere(cluster, settings.set(ClusterWideSetting.MAX_SESSIONS, null));
            return Confirmation.of("Max sessions per user: " + xmpp.maxSessions() + ", as configured");
        }
        int max = parseLimit(word);
        Await.appliedEverywhere(cluster, settings.set(ClusterWideSetting.MAX_SESSIONS, max));
        return Confirmation.of("Max sessions per user: " + limit(max));
    }

    private Confirmation resourceConflict(ConsoleRequest request) throws ConsoleException {
        ConflictPolicy policy = ConflictPolicy.of(request.argument(0));
        if (policy == null) {
            throw new ConsoleException("\"" + request.argument(0)
                    + "\" is not a policy; use replace (closes the older session), refuse (rejects the "
                    + "newer session) or rename (assigns the newer session another resource)");
        }
        Await.appliedEverywhere(cluster, settings.set(ClusterWideSetting.RESOURCE_CONFLICT, policy));
        return Confirmation.of("resource conflict policy: " + policy.settingValue());
    }

    private Confirmation drain(ConsoleRequest request) throws ConsoleException {
        String host = request.argument(0);
        if (host.equalsIgnoreCase("off")) {
            xmpp.drain(null);
            return Confirmation.of("this node accepts clients again");
        }
        NodeAddress target = HostArgument.parse(host, CLIENT_PORT);
        boolean isThisNode = cluster.status().peers().stream()
                .anyMatch(peer -> peer.id().equals(cluster.self())
                        && peer.client().port() == target.port()
                        && peer.client().host().equalsIgnoreCase(target.host()));
        if (isThisNode) {
            throw new ConsoleException(
                    host + " is this node; give another node's address (\"xmpp cluster status\" lists them)");
        }
        xmpp.drain(host);
        return Confirmation.of("this node redirects its clients to " + host + " until you run \"xmpp drain off\"");
    }

    private String redirectTarget() {
        return Objects.requireNonNullElse(xmpp.drainedTo(), "");
    }

    static int parseLimit(String word) throws ConsoleException {
        return word.equalsIgnoreCase("unlimited") ? UNLIMITED : number(word);
    }

    private static int number(String word) throws ConsoleException {
        try {
            int number = Integer.parseInt(word);
            if (number >= 1) {
                return number;
            }
        } catch (NumberFormatException notANumber) {
            throw new ConsoleException(
                    "\"" + word + "\" is not a number; usage: xmpp max_sessions <number>, unlimited or none",
                    notANumber);
        }
        throw new ConsoleException("a user needs at least 1 session, not " + word);
    }

    private Confirmation motd(ConsoleRequest request) throws ConsoleException {
        String message = String.join(" ", request.arguments());
        if (message.length() > MAX_MOTD_CHARS) {
            throw new ConsoleException(
                    "the message has " + message.length() + " characters; the maximum is " + MAX_MOTD_CHARS);
        }
        Await.appliedEverywhere(cluster, settings.set(ClusterWideSetting.MOTD, message));
        return Confirmation.of("message set");
    }

    private Confirmation deleteMotd() throws ConsoleException {
        Await.appliedEverywhere(cluster, settings.set(ClusterWideSetting.MOTD, null));
        return Confirmation.of("message removed");
    }
}
