package org.trestle.deploy.simulation.cluster;

import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;

/** Lets the nodes race for a claim. Each writes a row of its own if it sees none, so only the check of its reads can stop it. */
public final class WriteSkewRule {
    private static final String TABLE = "claims";

    private final SimCluster cluster;
    private int winners;

    public WriteSkewRule(SimCluster cluster) {
        this.cluster = cluster;
    }

    public void race() {
        cluster.nodes().stream()
                .filter(SimNode::isReady)
                .forEach(node -> node.host().worker().execute(() -> claim(node)));
    }

    private void claim(SimNode node) {
        Tables tables = node.member().tables();
        Change claim = Change.of().put(TABLE, node.toString(), new byte[1]).build();
        OptimisticUpdate.Planner<Boolean> planner = () -> {
            boolean isFree = tables.rows(TABLE).isEmpty();
            return new OptimisticUpdate.Plan<>(isFree ? claim : null, isFree);
        };
        OptimisticUpdate.commit(tables::commit, planner, IllegalStateException::new)
                .thenAccept(hasWon -> {
                    if (hasWon && ++winners > 1) {
                        cluster.world.fail("WriteSkewRule: " + node + " has won a claim that another node holds");
                    }
                });
    }
}
