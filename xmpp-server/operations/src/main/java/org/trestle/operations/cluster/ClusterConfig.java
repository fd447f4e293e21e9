package org.trestle.operations.cluster;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.formation.ConfiguredPeers;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.node.ClusterSettings;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.ports.ListenAddresses;
import org.trestle.runtime.ports.PortCheck;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The cluster's options, {@code trestle.cluster}, and the node's site.
 *
 * @param secret null if there are no {@code peers}
 */
public record ClusterConfig(
        Duration election,
        Duration heartbeat,
        Duration lease,
        Duration request,
        Duration submit,
        Duration diskStall,
        Placement placement,
        List<NodeAddress> peers,
        boolean allowsNew,
        @Nullable ClusterSecretFile secret) {
    /** The option with the port for other members. */
    public static final String PORT = "trestle.listen.cluster";

    private static final String PEERS = "trestle.cluster.peers";
    private static final String SECRET_FILE = ClusterSecretFile.OPTION;
    private static final String ALLOW_NEW = "trestle.cluster.allow-new";
    private static final int MAX_PEERS = 15;
    private static final Pattern HOST_NAME = Pattern.compile("[a-z0-9_.-]+");
    private static final Duration MIN_DURATION = Duration.ofMillis(5);
    private static final Duration MAX_DURATION = Duration.ofMinutes(5);

    public static ClusterConfig read(Options options) throws ConfigurationException {
        List<NodeAddress> peers = readPeers(options);
        Path secret = options.pathOrNull(SECRET_FILE);
        if (peers.isEmpty() != (secret == null)) {
            throw secret == null
                    ? options.invalid(PEERS, SECRET_FILE + " as well")
                    : options.invalid(SECRET_FILE, PEERS + " as well");
        }
        ClusterConfig cluster = new ClusterConfig(
                options.duration("trestle.cluster.election", MIN_DURATION, MAX_DURATION),
                options.duration("trestle.cluster.heartbeat", MIN_DURATION, MAX_DURATION),
                options.duration("trestle.cluster.lease", MIN_DURATION, MAX_DURATION),
                options.duration("trestle.cluster.request", MIN_DURATION, MAX_DURATION),
                options.duration("trestle.cluster.submit", MIN_DURATION, MAX_DURATION),
                options.duration("trestle.cluster.disk-stall", Duration.ofSeconds(1), MAX_DURATION),
                new Placement(options.site(), options.flag("trestle.cluster.witness")),
                peers,
                options.flag(ALLOW_NEW),
                secret == null ? null : new ClusterSecretFile(secret));
        if (peers.isEmpty() && !cluster.allowsNew()) {
            throw options.invalid(ALLOW_NEW, PEERS + " as well");
        }
        if (cluster.heartbeat().multipliedBy(3).compareTo(cluster.election()) > 0) {
            throw options.invalid("trestle.cluster.election", "at least three times trestle.cluster.heartbeat");
        }
        if (cluster.lease().compareTo(cluster.election()) < 0) {
            throw options.invalid("trestle.cluster.lease", "at least trestle.cluster.election");
        }
        return cluster;
    }

    private static List<NodeAddress> readPeers(Options options) throws ConfigurationException {
        int port = options.listenPort(PORT);
        String expected = "a list of up to " + MAX_PEERS
                + " different host names or addresses, such as [\"node1.example.com\", \"192.0.2.2:5290\"]";
        List<NodeAddress> peers = options.list(
                PEERS, expected, text -> NodeAddress.parse(text.strip().toLowerCase(Locale.ROOT), port));
        if (peers.size() > MAX_PEERS
                || Set.copyOf(peers).size() < peers.size()
                || !peers.stream().allMatch(ClusterConfig::namesOneHost)) {
            throw options.invalid(PEERS, expected);
        }
        if (!peers.isEmpty() && options.chosenPorts().byOption().containsKey(PORT)) {
            throw options.invalid(PORT, "a fixed port, because the nodes in " + PEERS + " must know it in advance");
        }
        return peers;
    }

    private static boolean namesOneHost(NodeAddress peer) {
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(peer.host());
        return address == null ? HOST_NAME.matcher(peer.host()).matches() : !address.isAnyLocalAddress();
    }

    /** Returns the port on which this node accepts connections from other nodes. */
    public static List<PortCheck.Port> ports(NodeConfig.Listen listen) throws ConsoleException {
        InetAddress address =
                ListenAddresses.of(List.of(listen.address())).addresses().get(0);
        return List.of(new PortCheck.Port("cluster", address, listen.cluster(), PORT));
    }

    /** Converts the configuration to the settings of the cluster module. */
    public ClusterSettings settings(NodeConfig node) throws ConsoleException {
        LogTuning tuning = new LogTuning(election, heartbeat, request, submit, LogTuning.LAN.pending());
        try {
            return new ClusterSettings(
                    node.data(),
                    node.node().name(),
                    new InetSocketAddress(node.listen().address(), node.listen().cluster()),
                    node.node().cluster(),
                    node.node().client(),
                    tuning,
                    lease,
                    TableCatalog.CORE,
                    placement,
                    secret == null
                            ? null
                            : new ConfiguredPeers(
                                    peers, secret, node.node().address().isAutomatic(), allowsNew));
        } catch (IllegalArgumentException failure) {
            throw new ConsoleException(failure.getMessage() + " (trestle.node.name)", failure);
        }
    }
}
