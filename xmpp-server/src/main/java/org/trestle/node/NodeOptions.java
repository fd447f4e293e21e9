package org.trestle.node;

import java.nio.file.Path;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.ssh.SshConfig;
import org.trestle.bridge.BridgeConfig;
import org.trestle.bridge.connector.ConnectorConfig;
import org.trestle.edge.EdgeConfig;
import org.trestle.feature.reachability.ReachabilityConfig;
import org.trestle.operations.certificates.acme.AcmeConfig;
import org.trestle.operations.cluster.ClusterConfig;
import org.trestle.operations.web.WebConfig;
import org.trestle.operations.xmpp.XmppConfig;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.LimitOptions;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.process.InstallationEnvironment;
import org.trestle.runtime.process.Programs;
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
        Options source) {

    /**
     * Loads the configuration, with defaults for the options that the file omits, and applies its limits to this process.
     *
     * @param file the file, or null for defaults only
     * @param data the data directory from the command line, which overrides the file; may be null
     */
    static NodeOptions load(@Nullable Path file, @Nullable Path data) throws ConfigurationException {
        Options options = ConfigFile.read(file);
        LimitOptions.install(options);
        LimitOptions.checkBudgets(options, Capabilities::budgets);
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
                options);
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
