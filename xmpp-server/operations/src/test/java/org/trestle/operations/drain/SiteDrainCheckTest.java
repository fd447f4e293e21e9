package org.trestle.operations.drain;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.trestle.admin.capability.SiteService;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.TestStatus;

/** Tests the drain of the site {@code east} in a cluster of 2+2+1. */
final class SiteDrainCheckTest {
    private static final List<String> SITES = List.of("east", "east", "west", "west", "third");
    private static final int WITNESS = 4;

    private final Set<Integer> down = new HashSet<>();
    private final Set<NodeId> draining = new HashSet<>();
    private final List<SiteService> services = new ArrayList<>();
    private SiteMemberLoad west = load(true, true, 100);
    private long files;

    private static SiteMemberLoad load(boolean accepts, boolean relays, int maxSessions) {
        return new SiteMemberLoad(false, accepts, relays, 50, maxSessions, 0, 0, false, "");
    }

    private static NodeId id(int number) {
        return new NodeId("%016x".formatted(number + 1));
    }

    /** Returns the objections without their remedies. */
    private List<String> objections() {
        NodeAddress address = new NodeAddress("127.0.0.1", 1);
        List<ClusterStatus.Peer> peers = IntStream.range(0, SITES.size())
                .mapToObj(i -> new ClusterStatus.Peer(
                        id(i),
                        "node" + i,
                        address,
                        address,
                        true,
                        !down.contains(i),
                        null,
                        false,
                        new Placement(SITES.get(i), i == WITNESS),
                        null,
                        null,
                        null))
                .toList();
        SiteMemberLoad east = SiteMemberLoad.of(load(true, true, 100).row());
        return new SiteDrainCheck(
                        "east",
                        TestStatus.of(id(0), true, NodeRole.LEADER, 1, id(0), null, null, 0, peers, null, null),
                        Map.of(id(0), east, id(1), east, id(2), west, id(3), west),
                        draining,
                        services,
                        files)
                .objections().stream()
                        .map(text -> text.substring(0, text.indexOf(" (")))
                        .toList();
    }

    @Test
    void theRestMustKeepItsQuorum() {
        down.add(1);
        assertEquals(List.of(), objections());
        down.add(WITNESS);
        List<String> noQuorum = List.of("without it only 2 of 5 voters are up and not draining, and a quorum needs 3");
        assertEquals(noQuorum, objections());
        down.clear();
        draining.add(id(2));
        west = load(true, true, 200);
        assertEquals(noQuorum, objections());
    }

    @Test
    void theRestMustServeTheClients() {
        west = load(false, false, 100);
        assertEquals(List.of("no node outside it accepts clients", "no TURN relay runs outside it"), objections());
        west = load(true, true, 99);
        files = 2;
        assertEquals(
                List.of("the other nodes can hold 198 of the 200 sessions", "2 uploaded files have no copy outside it"),
                objections());
    }

    @Test
    void theRestNeedsAWorkingEdgeAndBridgeIfTheSiteHasThem() {
        for (SiteService.Kind kind : SiteService.Kind.values()) {
            services.add(new SiteService(kind, "own", "east", true, false));
            services.add(new SiteService(kind, "down", "west", false, false));
            services.add(new SiteService(kind, "drained", "west", true, true));
        }
        assertEquals(
                List.of("no edge outside it accepts clients", "no call bridge outside it can host the calls"),
                objections());
        for (SiteService.Kind kind : SiteService.Kind.values()) {
            services.add(new SiteService(kind, "working", "west", true, false));
        }
        assertEquals(List.of(), objections());
    }
}
