package org.trestle.cluster.node;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.formation.ConfiguredPeers;
import org.trestle.cluster.log.LogTuning;

/**
 * A node's cluster settings.
 *
 * @param data the node's data directory, locked by the caller; this module owns {@code cluster*} and {@code join} in it
 * @param name the node's name for operators
 * @param bind the listen address of the cluster port
 * @param cluster the address at which other members reach the cluster port
 * @param client the address at which clients reach this node, as {@code xmpp cluster status} prints it
 * @param tuning the timing of the log
 * @param lease how long the node serves without quorum before it fences itself; also the silence after which a peer
 *     counts as down
 * @param tables the tables that may be written
 * @param placement the node's site, and whether it is a witness
 * @param peers the cluster that the node forms or joins by itself, or null if an operator does that
 */
public record ClusterSettings(
        Path data,
        String name,
        InetSocketAddress bind,
        NodeAddress cluster,
        NodeAddress client,
        LogTuning tuning,
        Duration lease,
        TableCatalog tables,
        Placement placement,
        @Nullable ConfiguredPeers peers) {

    /** The default cluster port. */
    public static final int PORT = 5290;

    public ClusterSettings {
        if (name.isBlank() || name.length() > 64 || name.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException("a node's name is 1 to 64 visible characters, not \"" + name + "\"");
        }
        if (lease.compareTo(tuning.election()) < 0) {
            throw new IllegalArgumentException("the lease must not be shorter than the election timeout");
        }
        tuning = tuning.forLease(lease);
    }

    public ClusterSettings withTables(TableCatalog catalog) {
        return new ClusterSettings(data, name, bind, cluster, client, tuning, lease, catalog, placement, peers);
    }

    ClusterSettings withAddresses(NodeAddress newCluster, NodeAddress newClient) {
        return new ClusterSettings(data, name, bind, newCluster, newClient, tuning, lease, tables, placement, peers);
    }

    public ClusterSettings withPlacement(Placement where) {
        return new ClusterSettings(data, name, bind, cluster, client, tuning, lease, tables, where, peers);
    }

    public ClusterSettings withPeers(@Nullable ConfiguredPeers configured) {
        return new ClusterSettings(data, name, bind, cluster, client, tuning, lease, tables, placement, configured);
    }
}
