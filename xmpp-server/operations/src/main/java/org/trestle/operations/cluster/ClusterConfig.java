package org.trestle.operations.cluster;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.node.ClusterSettings;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.ports.ListenAddresses;
import org.trestle.runtime.ports.PortCheck;
import org.trestle.runtime.shell.ConsoleException;

/** The cluster's options, {@code trestle.cluster}, and the node's site. */
public record ClusterConfig(
        Duration election,
        Duration heartbeat,
        Duration lease,
        Duration request,
        Duration submit,
        Duration diskStall,
        Placement placement) {
    private static final Duration MIN_DURATION = Duration.ofMillis(5);
    private static final Duration MAX_DURATION = Duration.ofMinutes(5);

    public static ClusterConfig read(Options options) throws ConfigurationException {
        ClusterConfig cluster = new ClusterConfig(
                options.duration("trestle.cluster.election", MIN_DURATION, MAX_DURATION),
                options.duration("trestle.cluster.heartbeat", MIN_DURATION, MAX_DURATION),
                options.duration("trestle.cluster.lease", MIN_DURATION, MAX_DURATION),
                options.duration("trestle.cluster.request", MIN_DURATION, MAX_DURATION),
                options.duration("trestle.cluster.submit", MIN_DURATION, MAX_DURATION),
                options.duration("trestle.cluster.disk-stall", Duration.ofSeconds(1), MAX_DURATION),
                new Placement(options.site(), options.flag("trestle.cluster.witness")));
        if (cluster.heartbeat().multipliedBy(3).compareTo(cluster.election()) > 0) {
            throw options.invalid("trestle.cluster.election", "at least three times trestle.cluster.heartbeat");
        }
        if (cluster.lease().compareTo(cluster.election()) < 0) {
            throw options.invalid("trestle.cluster.lease", "at least trestle.cluster.election");
        }
        return cluster;
    }

    /** Returns the port on which this node accepts connections from other nodes. */
    public static List<PortCheck.Port> ports(NodeConfig.Listen listen) throws ConsoleException {
        InetAddress address =
                ListenAddresses.of(List.of(listen.address())).addresses().get(0);
        return List.of(new PortCheck.Port("cluster", address, listen.cluster(), "trestle.listen.cluster"));
    }

    /** Converts the configuration to the settings of the cluster module. */
    public ClusterSettings settings(NodeConfig node) throws ConsoleException {
        LogTuning tuning = new LogTuning(election, heartbeat, request, submit, LogTuning.LAN.pending());
        try {
            return new ClusterSettings(
                            node.data(),
                            node.node().name(),
                            new InetSocketAddress(
                                    node.listen().address(), node.listen().cluster()),
                            node.node().cluster(),
                            node.node().client(),
                            tuning,
                            lease)
                    .withPlacement(placement);
        } catch (IllegalArgumentException failure) {
            throw new ConsoleException(failure.getMessage() + " (trestle.node.name)", failure);
        }
    }
}
