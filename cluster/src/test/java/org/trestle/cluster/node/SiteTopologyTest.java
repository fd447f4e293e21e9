package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.Sites;
import org.trestle.cluster.log.MemberTopology.LeaderRank;
import org.trestle.cluster.sim.LocalLog;
import org.trestle.cluster.state.ClusterState;
import org.trestle.cluster.state.MemberCommandSubmitter;
import org.trestle.cluster.state.MemberRecord;
import org.trestle.cluster.state.StandbySelector;
import org.trestle.cluster.state.StateMachineTables;

final class SiteTopologyTest {
    private static final NodeId EAST_1 = new NodeId("0000000000000001");
    private static final NodeId EAST_2 = new NodeId("0000000000000002");
    private static final NodeId WEST = new NodeId("0000000000000003");
    private static final NodeId WITNESS = new NodeId("0000000000000004");

    private final ClusterState state = new ClusterState(Long.MAX_VALUE);
    private final LocalLog log = new LocalLog(EAST_1, state);
    private final StateMachineTables tables =
            new StateMachineTables(state, () -> log, index -> CompletableFuture.completedFuture(null));
    private final Sites sites = new Sites(tables);
    private final Map<NodeId, Long> applied = new HashMap<>();

    @BeforeEach
    void form() {
        add(EAST_1, new Placement("east", false));
        add(EAST_2, new Placement("east", false));
        add(WEST, new Placement("west", false));
        add(WITNESS, new Placement("third", true));
    }

    private void add(NodeId id, Placement placement) {
        NodeAddress address = new NodeAddress("127.0.0." + Long.parseLong(id.value()), 5290);
        tables.commit(state.memberRowsChange(id, 1 << 30, placement))
                .toCompletableFuture()
                .join();
        new MemberCommandSubmitter(() -> log)
                .up(new MemberRecord(id, "node", address, address))
                .toCompletableFuture()
                .join();
    }

    private StandbySelector standbysOf(NodeId self) {
        return new StandbySelector(state, tables, () -> self);
    }

    private SiteTopology viewOf(NodeId self) {
        return new SiteTopology(
                self,
                sites.placementOf(self),
                state,
                sites,
                standbysOf(self),
                member -> Duration.ofMillis(20),
                member -> applied.getOrDefault(member, 0L));
    }

    @Test
    void aWitnessReportsDiscardedEntriesUntilTwoSitesHaveThem() {
        applied.putAll(Map.of(EAST_1, 9L, EAST_2, 9L, WEST, 5L));
        new WitnessDiscardReporter(viewOf(WITNESS), () -> 8).update();
        assertEquals(8, sites.discardedBy(WITNESS));

        WitnessDiscardReporter restarted = new WitnessDiscardReporter(viewOf(WITNESS), () -> 0);
        restarted.update();
        assertEquals(8, sites.discardedBy(WITNESS));

        applied.put(WEST, 8L);
        restarted.update();
        assertEquals(0, sites.discardedBy(WITNESS));
    }

    @Test
    void aWitnessKeepsEntriesUntilTwoSitesHaveThem() {
        applied.putAll(Map.of(EAST_1, 9L, EAST_2, 9L, WEST, 5L));
        assertTrue(viewOf(WITNESS).mayDiscard(5));
        assertFalse(viewOf(WITNESS).mayDiscard(6));
        assertTrue(viewOf(EAST_1).mayDiscard(6));

        applied.putAll(Map.of(EAST_1, 0L, WEST, 9L));
        assertTrue(viewOf(WITNESS).mayDiscard(9));
    }

    @Test
    void onlyAServingNodeOfThePreferredSiteIsPreferred() {
        standbysOf(WEST).setAcceptsReplicas(true).toCompletableFuture().join();
        assertEquals(LeaderRank.ORDINARY, viewOf(EAST_1).rank(WEST));
        sites.prefer("west").toCompletableFuture().join();
        assertEquals(LeaderRank.PREFERRED, viewOf(EAST_1).rank(WEST));
        assertEquals(LeaderRank.WITNESS, viewOf(EAST_1).rank(WITNESS));

        standbysOf(WEST).setAcceptsReplicas(false).toCompletableFuture().join();
        assertEquals(LeaderRank.ORDINARY, viewOf(EAST_1).rank(WEST), "it is draining");
    }

    @Test
    void theDistanceIsTheMeasuredRoundTrip() {
        assertEquals(Duration.ofMillis(20), viewOf(EAST_1).distance(WEST));
    }
}
