package org.trestle.feature.connector;

import com.typesafe.config.ConfigUtil;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.ComponentSecrets;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Placement;
import org.trestle.feature.domains.ComponentArguments;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.GeneratedConfigFile;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.ports.NodeListQuery;
import org.trestle.runtime.shell.ConsoleException;

/** The command {@code connector init}, which writes the configuration of a connector. */
public final class ConnectorCommands {
    private static final String FILE_NAME = "connector.conf";
    private static final String SECRETS = "trestle.connector.secrets";
    private static final String CONTROLLED = "trestle.connector.program.controlled";
    private static final String START = "start the connector with: systemctl enable --now trestle-connector";

    private final Cluster cluster;
    private final CallBridges callBridges;
    private final Path data;
    private final NodeListQuery nodes;

    /** @param data this node's data directory */
    public ConnectorCommands(Cluster cluster, CallBridges callBridges, Path data, NodeListQuery nodes) {
        this.cluster = cluster;
        this.callBridges = callBridges;
        this.data = data;
        this.nodes = nodes;
    }

    public static List<CommandDefinition<ConnectorCommands, ?>> definitions() {
        return List.of(CommandDefinition.change(
                "connector init",
                "[<name>]… [--output PATH] [--site SITE] [--force]",
                "writes the configuration of a connector for service accounts and the named call bridges or gateways, for this host unless --output is given; --site: its site, by default this node's for this host",
                ConnectorCommands::init));
    }

    private Confirmation init(ConsoleRequest request) throws ConsoleException, IOException {
        ReadBarrier.await(cluster, request);
        ClusterWideSettingsStore settings = new ClusterWideSettingsStore(cluster.tables());
        String domain = settings.domain();
        if (domain == null) {
            throw ReadBarrier.missingDomain(cluster);
        }
        String output = request.option("--output");
        String site = site(request.option("--site"), output == null);
        List<String> secrets = new ArrayList<>();
        for (String name : request.arguments()) {
            secrets.addAll(entriesOf(ComponentArguments.name(cluster.tables(), name)));
        }
        GeneratedConfigFile file = GeneratedConfigFile.open(request, data.resolve(FILE_NAME));
        List<String> omitted = omitted(file, secrets);
        NodeListQuery.OptionValues values = nodes.optionValues(domain, site, file.isLocal(), request);
        GeneratedConfigFile.Written written = file.write(
                "# Written by \"trestle connector init\", which keeps your edits. The connector learns new nodes and certificates itself.\n"
                        + (site.isEmpty() ? "" : "trestle.site = " + ConfigUtil.quoteString(site) + "\n")
                        + "trestle.connector {\n"
                        + "  domains = "
                        + NodeListQuery.list(Stream.concat(Stream.of(domain), settings.domainNames().stream())
                                .distinct())
                        + "\n"
                        + "  secrets = " + NodeListQuery.list(secrets.stream()) + "\n"
                        + "  nodes = " + values.componentNodes() + "\n"
                        + "  client-nodes = " + values.clientNodes() + "\n"
                        + values.sharedLines()
                        + "}\n",
                Set.of(SECRETS));
        if (!omitted.isEmpty()) {
            request.progress("WARNING: the file no longer admits " + String.join(", ", omitted)
                    + "; to keep a call bridge or gateway, repeat this command with its name too");
        }
        List<String> lines = new ArrayList<>(List.of("the configuration of the connector is in " + written.path()));
        lines.addAll(written.notes());
        if (!file.isLocal()) {
            lines.add(
                    "install it on the program's host as /var/lib/trestle/connector.conf, readable only by the user trestle");
        }
        lines.add(
                file.existed()
                        ? "a running connector keeps its old configuration until: systemctl reload trestle-connector"
                        : START);
        return new Confirmation(lines);
    }

    /** Returns the names that only the existing file admits. A connector would not start without one that it controls. */
    private static List<String> omitted(GeneratedConfigFile file, List<String> secrets) throws ConsoleException {
        List<String> names = names(secrets);
        List<String> omitted = names(file.existing(SECRETS)).stream()
                .filter(name -> !names.contains(name))
                .toList();
        for (String address : file.existing(CONTROLLED)) {
            if (!ComponentAddresses.isFullAddress(address)) {
                continue; // The connector reports that mistake.
            }
            String name =
                    ComponentAddresses.presumedNameOf(address, each -> names.contains(each) || omitted.contains(each));
            if (omitted.contains(name)) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT,
                        "the existing file lists " + address + " in " + CONTROLLED + "; name " + name
                                + " too, or remove it from that option. Nothing was changed");
            }
        }
        return omitted;
    }

    /** An entry without a name could be a bare secret, so it is skipped. */
    private static List<String> names(List<String> secrets) {
        return secrets.stream()
                .filter(entry -> entry.contains("="))
                .map(entry -> entry.substring(0, entry.indexOf('=')))
                .distinct()
                .toList();
    }

    private String site(@Nullable String given, boolean onThisHost) throws ConsoleException {
        if (given != null && !Placement.isSiteLabel(given)) {
            throw new ConsoleException("a site label consists of " + Placement.SITE_SYNTAX + "; nothing was changed");
        }
        return given != null ? given : onThisHost ? cluster.sites().siteOf(cluster.self()) : "";
    }

    /** Returns an entry for each valid secret, so that the program can keep the old one of a rotation for now. */
    private List<String> entriesOf(String name) throws ConsoleException {
        ComponentSecrets secrets = callBridges.secretsOf(name);
        if (secrets != null) {
            return secrets.valid().stream()
                    .map(secret -> name.toLowerCase(Locale.ROOT) + "=" + secret.reveal())
                    .toList();
        }
        throw new ConsoleException(
                ErrorCategory.MISSING,
                "there is no call bridge or gateway named " + name
                        + "; add it with \"xmpp callbridge add <name>\" first,"
                        + " or name none if the program logs in to an account");
    }
}
