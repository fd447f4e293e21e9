package org.trestle.feature.cleanup;

import java.util.concurrent.CompletableFuture;
import org.trestle.server.TestCluster;

/** Starts the cleanup of deleted accounts in a cluster that has no spaces. */
public final class CleanupFixture {
    private CleanupFixture() {}

    public static TombstoneCleanupTask start(TestCluster cluster, TestCluster.Node node) {
        return new TombstoneCleanupTask(
                node,
                node.store,
                cluster.timers,
                Runnable::run,
                node.registry,
                (keys, deleted) -> CompletableFuture.completedFuture(null));
    }
}
