package org.trestle.deploy.simulation.cluster;

import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.deploy.simulation.runtime.World;

/**
 * Records the moves of sessions and the withdrawals of standbys. It also traces failovers and the owners of links, as one
 * node applies them.
 */
record DirectoryObserver(World world, SimCluster cluster, Cluster node) implements ClusterSessionDirectory.Listener {
    /** The prefix of the rows of {@code StandbySelector} that say which nodes accept replicas. */
    private static final String ACCEPTS_REPLICAS = "willing/";

    static void install(SimCluster cluster, Cluster node) {
        node.directory().listen(new DirectoryObserver(cluster.world, cluster, node));
        World world = cluster.world;
        node.tables()
                .watch(
                        "federation-links",
                        (before, after) -> world.trace(() -> world.loop() + " applies: the link " + describe(after)));
        node.tables().watch("cluster", (before, after) -> {
            if (before != null && after == null && before.key().startsWith(ACCEPTS_REPLICAS)) {
                cluster.withdrew(new NodeId(before.key().substring(ACCEPTS_REPLICAS.length())), before.version());
            }
        });
    }

    /** Describes a row of {@code LinkOwnerNodeStore}, which ends with the owner's ID and a flag. */
    private static String describe(@Nullable Row owner) {
        if (owner == null) {
            return "is released";
        }
        byte[] value = owner.value();
        return "belongs to node " + (char) value[value.length - 2]
                + (value[value.length - 1] == 0 ? ", without a replica" : "");
    }

    private void trace(String event, Binding session) {
        world.trace(() -> world.loop() + " applies: session " + session.session() + " of " + session.account() + " "
                + event + " node " + Long.parseLong(session.node().value(), 16));
    }

    @Override
    public void suspended(Binding before, Binding after) {
        cluster.suspended(node.directory().appliedIndex(), after);
        trace("waits on", after);
    }

    @Override
    public void moved(Binding before, Binding after) {
        cluster.moved(node.directory().appliedIndex(), before, after);
        trace("moves to", after);
    }

    @Override
    public void unbound(Binding binding, ClusterSessionDirectory.Cause cause) {
        trace("ends (" + cause + ") on", binding);
    }

    @Override
    public void attached(ComponentConnectionEntry connection) {
        world.trace(() -> world.loop() + " applies: connection " + connection.connection() + " begins");
    }

    @Override
    public void detached(ComponentConnectionEntry connection, ClusterSessionDirectory.Cause cause) {
        world.trace(() -> world.loop() + " applies: connection " + connection.connection() + " ends (" + cause + ")");
    }
}
