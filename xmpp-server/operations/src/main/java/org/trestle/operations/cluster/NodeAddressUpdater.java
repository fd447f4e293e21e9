package org.trestle.operations.cluster;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.node.ClusterNode;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.network.AdvertisedAddress;
import org.trestle.runtime.network.HostNetworkMonitor;
import org.trestle.runtime.shell.ConsoleException;

/** Keeps the {@link AdvertisedAddress} of a node or witness current, and passes its changes to the cluster. */
public final class NodeAddressUpdater {
    private static final Logger log = LoggerFactory.getLogger(NodeAddressUpdater.class);

    private NodeAddressUpdater() {}

    /** Continues from the address in the data directory. Must be called before the cluster module opens. */
    public static void restore(NodeConfig config, HostNetworkMonitor network) throws IOException {
        ClusterNode.RecordedAddress recorded = ClusterNode.recordedAddress(config.data());
        AdvertisedAddress address = config.node().address();
        if (recorded != null) {
            address.restore(recorded.client().host(), network.current(), recorded.hasOtherMembers(), System.nanoTime());
        }
        logChoice(address);
    }

    public static void follow(NodeConfig.Identity node, HostNetworkMonitor network, ClusterNode cluster) {
        network.onPoll(now -> {
            ClusterStatus status = cluster.status();
            // A node can join under its listed address before this poll has seen that the network is up.
            boolean lacksAddress = !node.address().choice().usable()
                    && status.peers().stream().noneMatch(peer -> peer.cluster().equals(node.cluster()));
            boolean member = !lacksAddress
                    && !status.awaitsCluster()
                    && (status.peers().size() > 1 || status.role() == NodeRole.JOINING);
            if (node.address().update(now, member, System.nanoTime())) {
                cluster.advertise(node.cluster(), node.client());
                logChoice(node.address());
            }
        });
    }

    /** Makes the node advertise {@code wanted} from the next poll on, without waiting for its old address to return. */
    public static void adopt(NodeConfig.Identity node, HostNetworkMonitor network, NodeAddress wanted)
            throws ConsoleException {
        if (wanted.port() != node.clusterPort()) {
            throw new ConsoleException("this node's cluster port is " + node.clusterPort() + ", not " + wanted.port()
                    + "; nothing was changed");
        }
        if (wanted.equals(node.cluster())) {
            return;
        }
        if (!node.address().isAutomatic()) {
            throw new ConsoleException("this node advertises " + node.address().host() + ", because "
                    + node.address().choice().reason()
                    + ". Change that option, restart the node, and repeat the command");
        }
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(wanted.host());
        if (address == null || !network.refresh().canBind(address)) {
            throw new ConsoleException(
                    "this host does not have the IP address " + wanted.host() + "; nothing was changed");
        }
        node.address().moveTo(address);
    }

    private static void logChoice(AdvertisedAddress address) {
        AdvertisedAddress.Choice choice = address.choice();
        log.info("this node advertises {}, because {}", choice.host(), choice.reason());
    }
}
