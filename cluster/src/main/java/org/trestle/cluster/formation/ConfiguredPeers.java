package org.trestle.cluster.formation;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.pki.ClusterSecret;

/**
 * The cluster to which a node belongs according to its configuration.
 *
 * @param addresses the cluster ports of all nodes, including this one. They are sorted, so that the order in the
 *     configuration does not matter
 * @param advertisesListedAddress whether the node advertises its own entry to the others, because no option sets its address
 * @param allowsNew whether the node may create a cluster without an operator's command
 */
public record ConfiguredPeers(
        List<NodeAddress> addresses, SecretSource secret, boolean advertisesListedAddress, boolean allowsNew) {

    /** Supplies the current secret, which an operator can replace without a restart. */
    @FunctionalInterface
    public interface SecretSource {
        /** May block. The exception's message is meant for the operator. */
        ClusterSecret read() throws IOException;

        /** Refuses a secret that an existing cluster may keep, but that a new one must not get. May block. */
        default void checkForNewCluster() throws IOException {}
    }

    public ConfiguredPeers {
        addresses = addresses.stream()
                .distinct()
                .sorted(Comparator.comparing(NodeAddress::toString))
                .toList();
    }
}
