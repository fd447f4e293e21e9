package org.trestle.feature.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.feature.calls.SpaceFixture.await;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.feature.calls.live.AvailableCallBridge;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.support.InMemoryMembers;
import org.trestle.xmpp.policy.DrainingSites;

/** Tests which bridge hosts a call when a site fails or is drained. This node is in the west. */
final class CallSitesTest {
    private static final NodeId EAST_NODE = new NodeId("0000000000000002");

    private final SpaceFixture cluster = new SpaceFixture();
    private final AvailableCallBridge first = cluster.connectHost("east1", "east", EAST_NODE);
    private final MeetingSpace space = cluster.add(Map.of(MeetingSpaceField.NAME, "Planning"));
    private final LiveCall call = await(cluster.calls.start(space.id()));
    private final AvailableCallBridge west = cluster.connectHost("west1", "west", cluster.self());

    private static ClusterStatus.Peer peer(NodeId id, String site, Duration silence) {
        NodeAddress address = new NodeAddress("127.0.0.1", 1);
        return new ClusterStatus.Peer(
                id,
                site,
                address,
                address,
                true,
                silence.isZero(),
                silence,
                false,
                new Placement(site, false),
                null,
                null,
                null);
    }

    private String host() {
        return await(cluster.calls.ensureHosted(call)).bridge();
    }

    @Test
    void aCallMovesToAnotherSiteAlthoughTheBridgeThereIsBusier() {
        await(cluster.calls.start(
                cluster.add(Map.of(MeetingSpaceField.NAME, "Other")).id()));
        cluster.connectHost("east2", "east", EAST_NODE);
        assertEquals(west, cluster.calls.standbyOf(call));
        await(cluster.calls.hosts().unregister(first));
        assertEquals(west.domain(), host());
    }

    @Test
    void aCallLeavesADrainedSiteOnlyWhileAnotherSiteServes() {
        await(new DrainingSites(cluster).add("east", List.of(), cluster.now));
        cluster.peers = List.of(peer(cluster.self(), "west", Duration.ofMinutes(1)));
        assertEquals(first.domain(), host());
        cluster.peers = List.of(peer(cluster.self(), "west", Duration.ZERO));
        assertEquals(west.domain(), host());
        assertEquals(
                west.domain(),
                await(cluster.calls.start(cluster.add(Map.of(MeetingSpaceField.NAME, "Other"))
                                .id()))
                        .bridge());
    }

    @Test
    void aBridgeThatFailsWithItsNodeLosesItsCallsDespiteASecondConnection() {
        InMemoryMembers timers = new InMemoryMembers();
        AvailableCallBridge survivor = cluster.connectHost("survivor", "west", EAST_NODE);
        BridgeHeartbeatMonitor monitor = new BridgeHeartbeatMonitor(cluster, timers, cluster.calls.hosts());
        cluster.peers = List.of(peer(EAST_NODE, "east", Duration.ofSeconds(3)));
        monitor.received(west);
        timers.advance(Duration.ofSeconds(1));
        monitor.received(west);
        assertEquals(first.domain(), host());

        // This bridge was connected to the same node, and has failed over in time.
        AvailableCallBridge moved = BridgeReports.host(survivor.domain(), "instance", "third", "mesh", 6, "west");
        await(cluster.calls.hosts().register(moved));
        timers.advance(Duration.ofMillis(500));
        assertEquals(List.of(moved, west), cluster.calls.hosts().available());
        assertEquals("west", await(cluster.calls.ensureHosted(call)).site());
    }
}
