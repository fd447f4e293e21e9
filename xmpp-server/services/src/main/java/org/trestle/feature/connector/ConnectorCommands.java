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
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.TerminalEscaper;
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
            String known = ComponentArguments.name(cluster.tables(), name);
            List<String> entries = entriesOf(known);
            if (entries.isEmpty()) {
                throw new ConsoleException(
                        ErrorCategory.MISSING,
                        "there is no call bridge or gateway named " + known
                                + "; add it with \"xmpp callbridge add <name>\" first,"
                                + " or name none if the program logs in to an account");
            }
            secrets.addAll(entries);
        }
        GeneratedConfigFile file = GeneratedConfigFile.open(request, data.resolve(FILE_NAME));
        List<String> kept = otherEntries(file, secrets);
        NodeListQuery.OptionValues values = nodes.optionValues(domain, site, file.isLocal(), request);
        GeneratedConfigFile.Written written = file.write(
                "# Written by \"trestle connector init\", which keeps your edits. The connector learns new nodes and certificates itself.\n"
                        + (site.isEmpty() ? "" : "trestle.site = " + ConfigUtil.quoteString(site) + "\n")
                        + "trestle.connector {\n"
                        + "  domains = "
                        + NodeListQuery.list(Stream.concat(Stream.of(domain), settings.domainNames().stream())
                                .distinct())
                        + "\n"
                        + "  secrets = " + NodeListQuery.list(Stream.concat(kept.stream(), secrets.stream())) + "\n"
                        + "  nodes = " + values.componentNodes() + "\n"
                        + "  client-nodes = " + values.clientNodes() + "\n"
                        + values.sharedLines()
                        + "}\n",
                file.isExternal(SECRETS) ? Set.of() : Set.of(SECRETS));
        List<String> lines = new ArrayList<>(List.of("the configuration of the connector is in " + written.path()));
        kept.stream().map(ConnectorCommands::nameOf).distinct().forEach(name -> lines.add(noteOnKept(name, kept)));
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

    /** Returns the entries of the existing file whose names the command does not give. One without a name is invalid, and is omitted. */
    private static List<String> otherEntries(GeneratedConfigFile file, List<String> given) throws ConsoleException {
        if (file.isExternal(SECRETS) && !given.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the existing file takes " + SECRETS + " from elsewhere, and its names would be lost;"
                            + " add the secret there, or delete that option. Nothing was changed");
        }
        List<String> names = given.stream().map(ConnectorCommands::nameOf).toList();
        return file.existing(SECRETS).stream()
                .filter(entry -> entry.contains("=") && !names.contains(nameOf(entry)))
                .toList();
    }

    private static String nameOf(String entry) {
        return entry.substring(0, entry.indexOf('='));
    }

    private String noteOnKept(String name, List<String> entries) {
        List<String> current = entriesOf(name);
        String kept = "kept the entry of " + TerminalEscaper.of(name);
        if (current.isEmpty()) {
            return kept + ", which is no call bridge or gateway; you can delete it from the file";
        }
        return entries.containsAll(current)
                ? kept
                : kept + ", whose secret has changed since; to update it, repeat this command with that name";
    }

    private String site(@Nullable String given, boolean onThisHost) throws ConsoleException {
        if (given != null && !Placement.isSiteLabel(given)) {
            throw new ConsoleException("a site label consists of " + Placement.SITE_SYNTAX + "; nothing was changed");
        }
        return given != null ? given : onThisHost ? cluster.sites().siteOf(cluster.self()) : "";
    }

    /** Returns an entry for each valid secret, so that the program can keep the old one of a rotation for now. */
    private List<String> entriesOf(String name) {
        ComponentSecrets secrets = callBridges.secretsOf(name);
        if (secrets != null) {
            return secrets.valid().stream()
                    .map(secret -> name.toLowerCase(Locale.ROOT) + "=" + secret.reveal())
                    .toList();
        }
        return List.of();
    }
}
