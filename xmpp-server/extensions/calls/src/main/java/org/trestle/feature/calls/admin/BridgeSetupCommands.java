package org.trestle.feature.calls.admin;

import com.typesafe.config.ConfigUtil;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.callbridge.CallBridge;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.GatewayStore;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.feature.calls.live.AvailableCallBridge;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.domains.ComponentArguments;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.GeneratedConfigFile;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.console.ReportedConnections;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.ports.NodeListQuery;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code bridge} commands, which configure the packaged call bridge and show the bridges that host spaces. */
public final class BridgeSetupCommands implements Subsystem {
    private static final String FILE_NAME = "bridge.conf";
    private static final String DOMAIN = "trestle.bridge.domain";
    private static final String SETUP =
            "run \"bridge init\", then start the bridge with: systemctl enable --now trestle-bridge";

    static final String NO_BRIDGE = "nobody can join a space, because no call bridge that hosts spaces is connected";
    static final String NO_BRIDGE_REMEDY =
            "if a bridge is configured, read its log with: journalctl -u trestle-bridge; otherwise " + SETUP;

    /**
     * The dependencies of the commands.
     *
     * @param data this node's data directory
     */
    public record Parts(MeetingSpaceAndCallStores services, CallBridges callBridges, Path data, NodeListQuery nodes) {}

    private record HostView(AvailableCallBridge host, List<LiveCall> calls) {}

    private static final OutputFields<List<HostView>> STATUS = OutputFields.blocks(
            "bridges",
            OutputFields.<HostView>of(fields -> fields.with(
                            "Call bridge",
                            "bridge",
                            OutputSchema.TEXT,
                            view -> view.host().domain())
                    .optional(
                            "Site",
                            "site",
                            OutputSchema.TEXT,
                            view -> view.host().site().isEmpty()
                                    ? null
                                    : view.host().site())
                    .with(
                            "Media",
                            "media",
                            OutputSchema.TEXT,
                            view -> view.host().media())
                    .with(
                            "Largest call",
                            "capacity",
                            OutputSchema.NUMBER,
                            view -> view.host().capacity())
                    .with(
                            "Calls",
                            "calls",
                            OutputSchema.NUMBER,
                            view -> view.calls().size())
                    .with(
                            "Participants",
                            "participants",
                            OutputSchema.NUMBER,
                            view -> view.calls().stream()
                                    .mapToInt(call -> call.members().size())
                                    .sum())),
            "no call bridge that hosts spaces is connected; " + SETUP);

    private final Parts parts;
    private final MeetingSpaceAndCallStores services;

    public BridgeSetupCommands(Parts parts) {
        this.parts = parts;
        this.services = parts.services();
    }

    @Override
    public String name() {
        return "packaged call bridge";
    }

    public static List<CommandDefinition<BridgeSetupCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.change(
                        "bridge init",
                        "[<name>] [--output PATH] [--site SITE] [--force]",
                        "adds a call bridge for spaces and writes its configuration, for this host unless --output is given; --site: its site, by default this node's for this host",
                        BridgeSetupCommands::init),
                CommandDefinition.readOnly(
                        "bridge status",
                        "",
                        "lists the connected call bridges that host spaces",
                        STATUS,
                        BridgeSetupCommands::status));
    }

    @Override
    public List<DiagnosticFinding> findings() {
        if (!services.cluster().serving()) {
            return List.of();
        }
        List<AvailableCallBridge> hosts = services.calls().hosts().available();
        if (hosts.isEmpty() && !services.spaces().isEmpty()) {
            return List.of(warning(NO_BRIDGE, NO_BRIDGE_REMEDY));
        }
        return hosts.stream()
                .filter(host -> !host.warning().isEmpty())
                .map(host -> warning(
                        "the call bridge " + host.domain() + " reports: " + host.warning(),
                        "make this change on the bridge's host, and then run: systemctl restart trestle-bridge"))
                .toList();
    }

    private static DiagnosticFinding warning(String description, String remedy) {
        return new DiagnosticFinding(DiagnosticFinding.Layer.SERVICE, Set.of(), description, remedy);
    }

    private List<HostView> status(ConsoleRequest request) {
        if (!ReportedConnections.await(services.cluster(), request).areKnown()) {
            return List.of();
        }
        List<LiveCall> calls = services.calls().list();
        return services.calls().hosts().available().stream()
                .map(host -> new HostView(
                        host,
                        calls.stream()
                                .filter(call -> call.bridge().equals(host.domain()))
                                .toList()))
                .toList();
    }

    private Confirmation init(ConsoleRequest request) throws ConsoleException, IOException {
        ClusterWideSettingsStore settings =
                new ClusterWideSettingsStore(services.cluster().tables());
        String domain = settings.domain();
        if (domain == null) {
            throw ReadBarrier.missingDomain(services.cluster());
        }
        String given = request.argumentOrNull(0);
        String output = request.option("--output");
        if (given == null && output != null) {
            throw new ConsoleException(
                    "a bridge on another host needs a name of its own, as in \"bridge init bridge2 --output bridge.conf\"");
        }
        String site = request.option("--site");
        if (site == null) {
            site = output == null
                    ? services.cluster().sites().siteOf(services.cluster().self())
                    : "";
        } else if (!Placement.isSiteLabel(site)) {
            throw new ConsoleException("a site label consists of " + Placement.SITE_SYNTAX + "; nothing was changed");
        }
        if (site.isEmpty()
                && !services.cluster().sites().siteOf(services.cluster().self()).isEmpty()) {
            request.progress("the bridge gets no site label; repeat this command with --site to give it one");
        }
        GeneratedConfigFile file =
                GeneratedConfigFile.open(request, parts.data().resolve(FILE_NAME));
        String earlier = file.existing(DOMAIN).stream().findFirst().orElse(null);
        String earlierName = earlier == null
                ? null
                : GatewayStore.componentAt(services.cluster().tables(), earlier);
        String name = given != null
                ? given
                : earlierName != null
                        ? earlierName
                        : defaultName(services.cluster().self());
        CallBridge bridge = parts.callBridges()
                .find(ComponentArguments.name(services.cluster().tables(), name));
        boolean replaces = earlierName != null && (bridge == null || !earlierName.equals(bridge.name()));
        if (replaces && !request.has("--force")) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "this host's bridge is named " + earlier + ", and a host has only one; add --force to rename it, or"
                            + " --output PATH for another host. Nothing was changed");
        }
        if (bridge == null) {
            bridge = Await.appliedEverywhere(
                    services.cluster(),
                    parts.callBridges().add(ComponentArguments.newName(services.cluster(), settings, name)));
        }
        String address = ComponentAddresses.of(bridge.name(), domain);
        GeneratedConfigFile.Written written = file.write(
                configuration(
                        bridge,
                        address,
                        settings.serverOf(address),
                        site,
                        parts.nodes().optionValues(domain, site, file.isLocal(), request)),
                Set.of(DOMAIN, "trestle.bridge.secret"));
        List<String> lines = new ArrayList<>(
                List.of("the configuration of the call bridge " + address + " is in " + written.path()));
        lines.addAll(written.notes());
        if (!file.isLocal()) {
            lines.add(
                    "install it on the bridge's host as /var/lib/trestle/bridge.conf, readable only by the user trestle");
            return new Confirmation(lines);
        }
        if (replaces) {
            request.progress("this host's bridge was named " + earlier + "; after the restart, remove that name with "
                    + "\"xmpp callbridge del " + earlierName + "\"");
        }
        lines.add(
                earlier == null
                        ? "start the bridge with: systemctl enable --now trestle-bridge"
                        : "a running bridge keeps its old configuration until: systemctl restart trestle-bridge");
        return new Confirmation(lines);
    }

    private static String configuration(
            CallBridge bridge, String address, String server, String site, NodeListQuery.OptionValues nodes) {
        return "# Written by \"trestle bridge init\", which keeps your edits. The bridge learns new nodes and certificates itself.\n"
                + (site.isEmpty() ? "" : "trestle.site = " + ConfigUtil.quoteString(site) + "\n")
                + "trestle.bridge {\n"
                + "  domain = " + ConfigUtil.quoteString(address) + "\n"
                + (server.equals(ComponentAddresses.parent(address))
                        ? ""
                        : "  server-domain = " + ConfigUtil.quoteString(server) + "\n")
                + "  secret = " + ConfigUtil.quoteString(bridge.secret().reveal()) + "\n"
                + "  nodes = " + nodes.componentNodes() + "\n"
                + nodes.sharedLines()
                + "}\n";
    }

    /**
     * Returns the default name of this node's call bridge, which is derived from a hash of the node ID. The name must
     * differ between nodes, because among connections with the same name only the newest receives stanzas. It must not
     * reveal the host name, because guests see it in the JID of a call.
     */
    private static String defaultName(NodeId node) {
        UUID hash = UUID.nameUUIDFromBytes(node.value().getBytes(StandardCharsets.UTF_8));
        return "bridge-" + hash.toString().substring(0, 8);
    }
}
