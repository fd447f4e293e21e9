package org.trestle.operations.xmpp;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.callbridge.CallBridge;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.ComponentSecrets;
import org.trestle.auth.callbridge.Secret;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.domains.ComponentArguments;
import org.trestle.feature.domains.ComponentSecretArguments;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.console.ReportedConnections;
import org.trestle.runtime.console.TimeArgument;
import org.trestle.runtime.console.Usage;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp callbridge} commands, which manage the call bridges that may connect to the cluster. */
public final class CallBridgeCommands {
    private static final String SECRET_FILE = "--secret-file";

    /** A call bridge for display. The secret and the fingerprint are null unless they were requested. */
    private record CallBridgeView(
            String name,
            @Nullable String domain,
            @Nullable String secret,
            @Nullable String fingerprint,
            @Nullable String oldSecret,
            @Nullable String oldFingerprint,
            boolean granted,
            boolean hasHandover,
            boolean isPool,
            @Nullable Duration gracePeriod,
            List<String> nodes) {}

    private static final OutputFields<CallBridgeView> FIELDS =
            OutputFields.of(fields -> fields.with("Callbridge", "callbridge", OutputSchema.TEXT, CallBridgeView::name)
                    .with("Domain", "domain", OutputSchema.TEXT, CallBridgeView::domain)
                    .optional("Secret", "secret", OutputSchema.TEXT, CallBridgeView::secret)
                    .optional("Fingerprint", "fingerprint", OutputSchema.TEXT, CallBridgeView::fingerprint)
                    .optional("Old secret", "oldSecret", OutputSchema.TEXT, CallBridgeView::oldSecret)
                    .optional("Old fingerprint", "oldFingerprint", OutputSchema.TEXT, CallBridgeView::oldFingerprint)
                    .optional("Manages users", "managesUsers", OutputSchema.FLAG, view -> view.granted() ? true : null)
                    .optional("Handover", "handover", OutputSchema.FLAG, view -> view.hasHandover() ? true : null)
                    .optional("Pool", "pool", OutputSchema.FLAG, view -> view.isPool() ? true : null)
                    .optional(
                            "Grace period (s)",
                            "graceSeconds",
                            OutputSchema.NUMBER,
                            view -> view.gracePeriod() == null
                                    ? null
                                    : view.gracePeriod().toSeconds())
                    .optional(
                            "Connected to",
                            "connectedTo",
                            OutputSchema.list(OutputSchema.TEXT),
                            view -> view.nodes().isEmpty() ? null : view.nodes()));

    private static final OutputFields<List<CallBridgeView>> LIST =
            OutputFields.blocks("callbridges", FIELDS, "no call bridges; add one with \"xmpp callbridge add <name>\"");

    private final Cluster cluster;
    private final CallBridges callBridges;
    private final ClusterWideSettingsStore settings;

    public CallBridgeCommands(Cluster cluster, CallBridges callBridges, ClusterWideSettingsStore settings) {
        this.cluster = cluster;
        this.callBridges = callBridges;
        this.settings = settings;
    }

    public static List<CommandDefinition<CallBridgeCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.transaction(
                        "xmpp callbridge add",
                        "<name>",
                        "adds a call bridge and generates its secret",
                        FIELDS,
                        CallBridgeCommands::add),
                CommandDefinition.needing(
                        SECRET_FILE,
                        CommandDefinition.transaction(
                                "xmpp callbridge add-secret",
                                "<name> [--secret-file FILE]",
                                "adds a call bridge with an existing secret; prompts for it if no file is given",
                                CallBridgeCommands::addSecret)),
                CommandDefinition.needing(
                        SECRET_FILE,
                        CommandDefinition.transaction(
                                "xmpp callbridge set-secret",
                                "<name> [--secret-file FILE]",
                                "replaces all secrets of a call bridge at once, and closes the connections that have used another; keeps its rights",
                                CallBridgeCommands::setSecret)),
                CommandDefinition.transaction(
                        "xmpp callbridge del",
                        "<name>",
                        "removes a call bridge and closes its connections",
                        CallBridgeCommands::del),
                CommandDefinition.transaction(
                        "xmpp callbridge grant",
                        "<name>",
                        "allows a call bridge to manage users, including guest accounts",
                        CallBridgeCommands::grant),
                CommandDefinition.transaction(
                        "xmpp callbridge withdraw",
                        "<name>",
                        "revokes a call bridge's permission to manage users",
                        CallBridgeCommands::withdraw),
                CommandDefinition.transaction(
                        "xmpp callbridge handover",
                        "<name> <on|off>",
                        "sets whether a call bridge's calls continue on the standby that takes over, or on the other instances of its pool",
                        CallBridgeCommands::handover),
                CommandDefinition.transaction(
                        "xmpp callbridge grace",
                        "<name> <duration>",
                        "sets how long the calls of a direct bridge wait for it to connect again; \"default\" means 2 minutes",
                        CallBridgeCommands::grace),
                CommandDefinition.readOnly(
                        "xmpp callbridge list",
                        "[--show-secrets]",
                        "lists the call bridges with fingerprints of their secrets",
                        LIST,
                        CallBridgeCommands::list));
    }

    private CallBridgeView add(ConsoleRequest request) throws ConsoleException {
        String name = ComponentArguments.newName(cluster, settings, request.argument(0));
        CallBridge bridge = Await.appliedEverywhere(cluster, callBridges.add(name));
        return view(bridge, true, false);
    }

    private String nameOf(ConsoleRequest request) {
        return ComponentArguments.name(cluster.tables(), request.argument(0));
    }

    private Secret secret(ConsoleRequest request) throws ConsoleException, IOException {
        return ComponentSecretArguments.read(request, "callbridge", callBridges.secretsOf(nameOf(request)));
    }

    private Confirmation addSecret(ConsoleRequest request) throws ConsoleException, IOException {
        Secret secret = secret(request);
        String name = ComponentArguments.newName(cluster, settings, request.argument(0));
        return confirmSecret(Await.appliedEverywhere(cluster, callBridges.addSecret(name, secret)));
    }

    private Confirmation setSecret(ConsoleRequest request) throws ConsoleException, IOException {
        ReadBarrier.require(cluster);
        if (callBridges.find(nameOf(request)) == null) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "there is no call bridge " + request.argument(0)
                            + "; \"xmpp callbridge list\" shows the call bridges");
        }
        return confirmSecret(
                Await.appliedEverywhere(cluster, callBridges.replaceSecret(nameOf(request), secret(request))));
    }

    private static Confirmation confirmSecret(CallBridge bridge) {
        return Confirmation.of(
                "callbridge " + bridge.name() + " has the secret with the fingerprint " + bridge.fingerprint());
    }

    private Confirmation del(ConsoleRequest request) throws ConsoleException {
        String name = nameOf(request);
        Await.appliedEverywhere(cluster, callBridges.del(name));
        return Confirmation.of("callbridge " + name + " deleted");
    }

    private Confirmation grant(ConsoleRequest request) throws ConsoleException {
        Await.appliedEverywhere(cluster, callBridges.grant(nameOf(request), true));
        return Confirmation.of("callbridge " + request.argument(0) + " may manage users (XEP-0133)");
    }

    private Confirmation withdraw(ConsoleRequest request) throws ConsoleException {
        Await.appliedEverywhere(cluster, callBridges.grant(nameOf(request), false));
        return Confirmation.of("callbridge " + request.argument(0) + " may no longer manage users");
    }

    private Confirmation handover(ConsoleRequest request) throws ConsoleException {
        boolean isEnabled = switch (request.argument(1)) {
            case "on" -> true;
            case "off" -> false;
            default -> throw new ConsoleException("the handover must be on or off; nothing was changed");
        };
        Await.appliedEverywhere(cluster, callBridges.setHandover(nameOf(request), isEnabled));
        return Confirmation.of(
                isEnabled
                        ? "participants who join callbridge " + request.argument(0)
                                + " from now on are handed over, if its instances use connectors"
                        : "the calls of callbridge " + request.argument(0) + " end with its active instance");
    }

    private Confirmation grace(ConsoleRequest request) throws ConsoleException {
        String text = request.argument(1);
        Duration period = text.equalsIgnoreCase("default")
                ? null
                : TimeArgument.parseDuration(text, "s", CallBridges.MAX_GRACE_PERIOD);
        if (period != null && period.toNanosPart() != 0) {
            throw new ConsoleException("a grace period is a whole number of seconds; nothing was changed");
        }
        if (period != null && cluster.level() < Cluster.LEVEL_AGREED_CALLS) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "a member runs an earlier release, which would ignore the grace period; upgrade all nodes. Nothing was changed");
        }
        Await.appliedEverywhere(cluster, callBridges.setGracePeriod(nameOf(request), period));
        Duration effective = period == null ? CallBridges.DEFAULT_GRACE_PERIOD : period;
        return Confirmation.of(
                effective.isZero()
                        ? "the calls of callbridge " + request.argument(0) + " end with its last direct connection"
                        : "callbridge " + request.argument(0) + " keeps its calls if it connects again within "
                                + effective.toSeconds() + " s");
    }

    private List<CallBridgeView> list(ConsoleRequest request) {
        ReportedConnections.await(cluster, request);
        return callBridges.list().stream()
                .map(bridge -> view(bridge, request.has(Usage.SHOW_SECRETS), true))
                .toList();
    }

    private CallBridgeView view(CallBridge bridge, boolean secret, boolean fingerprint) {
        String primary = settings.domain();
        String address = primary == null ? bridge.name() : ComponentAddresses.of(bridge.name(), primary);
        ComponentSecrets.Old old = bridge.secrets().old();
        return new CallBridgeView(
                bridge.name(),
                primary == null ? null : settings.serverOf(address),
                secret ? bridge.secret().reveal() : null,
                fingerprint ? bridge.fingerprint() : null,
                secret && old != null ? old.secret().reveal() : null,
                old == null ? null : old.secret().fingerprint(),
                callBridges.isGranted(bridge.name()),
                callBridges.hasHandover(bridge.name()),
                callBridges.isPool(bridge.name()),
                callBridges.gracePeriod(bridge.name()),
                callBridges.isPool(bridge.name())
                        ? nodes(address).stream().distinct().toList()
                        : nodes(address));
    }

    /**
     * Returns the nodes to which the call bridge is connected. The first has the active connection; the others are
     * standbys.
     */
    private List<String> nodes(String domain) {
        List<ComponentConnectionEntry> connections = new ReportedConnections(cluster).attachments(domain);
        if (connections.isEmpty()) {
            return List.of();
        }
        Map<NodeId, String> names = new HashMap<>();
        cluster.status().peers().forEach(peer -> names.put(peer.id(), peer.name()));
        return connections.stream()
                .map(each -> names.getOrDefault(each.node(), each.node().value()))
                .toList();
    }
}
