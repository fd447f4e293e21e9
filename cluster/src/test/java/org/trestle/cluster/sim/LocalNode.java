package org.trestle.cluster.sim;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.state.ApplyBarrier;
import org.trestle.cluster.state.ClusterState;
import org.trestle.cluster.state.MemberCommandSubmitter;
import org.trestle.cluster.state.MemberRecord;
import org.trestle.cluster.state.StateMachineSessionDirectory;
import org.trestle.cluster.state.StateMachineTables;

/**
 * A cluster of one in memory: tables and directory that share one state, and complete every write before the call returns.
 */
public final class LocalNode {
    public static final NodeId SELF = new NodeId("00000000000000a1");

    private final ClusterState state = new ClusterState(Long.MAX_VALUE);
    private final LocalLog log = new LocalLog(SELF, state);
    private final ApplyBarrier alone = index -> CompletableFuture.completedFuture(null);
    private final StateMachineTables tables =
            new StateMachineTables(state, () -> log, alone).withCatalog(TestTables.CATALOG);
    private final StateMachineSessionDirectory directory =
            new StateMachineSessionDirectory(state, () -> log, () -> SELF, alone);
    private final MemberCommandSubmitter nodes = new MemberCommandSubmitter(() -> log);

    public LocalNode() {
        NodeAddress cluster = new NodeAddress("127.0.0.1", 5290);
        NodeAddress client = new NodeAddress("127.0.0.1", 5222);
        nodes.up(new MemberRecord(SELF, "local", cluster, client));
    }

    public ClusterState state() {
        return state;
    }

    public StateMachineTables tables() {
        return tables;
    }

    public StateMachineSessionDirectory directory() {
        return directory;
    }

    public MemberCommandSubmitter nodes() {
        return nodes;
    }

    /** Makes every write fail with this message, as without a quorum. Null restores normal operation. */
    public void refuse(@Nullable String message) {
        log.refuse(message);
    }
}
