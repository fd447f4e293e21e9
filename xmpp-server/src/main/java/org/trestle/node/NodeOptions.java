package org.trestle.node;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.ssh.SshConfig;
import org.trestle.bridge.BridgeConfig;
import org.trestle.bridge.connector.ConnectorConfig;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.node.ClusterNode;
import org.trestle.edge.EdgeConfig;
import org.trestle.feature.reachability.ReachabilityConfig;
import org.trestle.operations.certificates.acme.AcmeConfig;
import org.trestle.operations.cluster.ClusterConfig;
import org.trestle.operations.options.OptionsCheck;
import org.trestle.operations.web.WebConfig;
import org.trestle.operations.xmpp.XmppConfig;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.LimitOptions;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.process.InstallationEnvironment;
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.process.ReloadHandler;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.runtime.relay.TurnOptions;

/**
 * A node's complete, validated configuration: the general options and those of the core's subsystems. {@code reference.conf}
 * documents each option.
 *
 * @param startCommand the shell command that starts this node, which other nodes include in their advice to the
 *     operator
 * @param arguments the file and the data directory that the command line names
 * @param source all options, from which the capabilities read their own
 * @param isDevelopment whether the node has the {@link DevRestrictions}, and no DNS servers
 */
record NodeOptions(
        NodeConfig node,
        ClusterConfig cluster,
        XmppConfig xmpp,
        TurnConfig turn,
        EdgeConfig edge,
        WebConfig web,
        SshConfig ssh,
        AcmeConfig acme,
        ReachabilityConfig reachability,
        String startCommand,
        Programs.Arguments arguments,
        Options source,
        boolean isDevelopment) {

    /** Returns these options for the node of {@code trestle dev}. */
    NodeOptions forDevelopment() {
        return new NodeOptions(
                node, cluster, xmpp, turn, edge, web, ssh, acme, reachability, startCommand, arguments, source, true);
    }

    /**
     * Loads the configuration, with defaults for the options that the file omits, and applies its limits to this process.
     *
     * @param file the file, or null for defaults only
     * @param data the data directory from the command line, which overrides the file; may be null
     */
    static NodeOptions load(@Nullable Path file, @Nullable Path data) throws ConfigurationException {
        ConfigFile.Reading<NodeOptions> reading = loadDespiteMistakes(file, data);
        if (!reading.mistakes().isEmpty()) {
            throw new ConfigurationException(String.join("\n", reading.mistakes()));
        }
        return Objects.requireNonNull(reading.value());
    }

    /** Like {@link #load}, but uses the defaults in place of wrong options. Such a result is only good for further checks. */
    static ConfigFile.Reading<NodeOptions> loadDespiteMistakes(@Nullable Path file, @Nullable Path data)
            throws ConfigurationException {
        return ConfigFile.readAll(file, options -> {
            LimitOptions.install(options);
            LimitOptions.checkBudgets(options, Capabilities::budgets);
            Path directory = NodeConfig.dataDirectory(options, data);
            options.chosenPorts()
                    .restore(directory, option -> option.equals(ClusterConfig.PORT) && hasOtherMembers(directory));
            return read(options, file, data);
        });
    }

    /** Returns whether other members may have stored this node's cluster port. */
    private static boolean hasOtherMembers(Path data) {
        try {
            ClusterNode.RecordedAddress recorded = ClusterNode.recordedAddress(data);
            return recorded != null && recorded.hasOtherMembers();
        } catch (IOException unreadable) {
            return true;
        }
    }

    /** Validates options that have been read from {@code file}, without applying any. */
    static NodeOptions read(Options options, @Nullable Path file, @Nullable Path data) throws ConfigurationException {
        NodeOptions all = new NodeOptions(
                NodeConfig.read(options, data),
                ClusterConfig.read(options),
                XmppConfig.read(options),
                TurnOptions.read(options),
                EdgeConfig.read(options),
                WebConfig.read(options),
                SshConfig.read(options),
                AcmeConfig.read(options),
                ReachabilityConfig.read(options),
                InstallationEnvironment.current().startCommand(file, data),
                new Programs.Arguments(file, data),
                options,
                false);
        for (Capability<?> capability : Capabilities.declarations()) {
            capability.checkOptions(options);
        }
        OutboundHttpOptions.read(options);
        // A node does not use the options of the call bridge and the connector, but reports invalid values.
        BridgeConfig.read(options);
        ConnectorConfig.read(options);
        all.checkShared(options);
        return all;
    }

    /** Creates the check of these options. A node has only one, because it also answers the other members. */
    OptionsCheck check(Cluster member) {
        return new OptionsCheck(
                member,
                node.data(),
                arguments.config(),
                source,
                cluster.placement().witness());
    }

    /** Returns the task that names the changed options at a reload. A node applies none of them. */
    Runnable reloadTask(OptionsCheck check) {
        Path file = arguments.config();
        return file == null
                ? () -> {}
                : new ReloadHandler(
                        ReloadHandler.Program.NODE,
                        file,
                        source,
                        check::needsRestart,
                        changed -> read(changed, file, arguments.data()))::reload;
    }

    private void checkShared(Options options) throws ConfigurationException {
        NodeConfig.Listen listen = node.listen();
        if (listen.shared() != 0
                && IntStream.of(
                                listen.client(),
                                listen.component(),
                                listen.cluster(),
                                listen.web(),
                                listen.http(),
                                ssh.port(),
                                turn.port(),
                                turn.tlsPort())
                        .anyMatch(port -> port == listen.shared())) {
            throw options.invalid("trestle.listen.shared", "null, or a port that no other option in this file uses");
        }
    }
}
