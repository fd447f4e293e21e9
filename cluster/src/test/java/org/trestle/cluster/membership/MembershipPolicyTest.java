package org.trestle.cluster.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.TestStatus;

final class MembershipPolicyTest {
    private static final NodeId NEW = id(9);

    private static NodeId id(int n) {
        return new NodeId("%016x".formatted(n));
    }

    private static NodeAddress address(int n) {
        return new NodeAddress("10.0.0." + n, 5290);
    }

    private static Peer peer(int n, boolean up) {
        return TestStatus.peer(
                id(n),
                "n" + n,
                address(n),
                new NodeAddress("10.0.0." + n, 5222),
                true,
                up,
                up ? Duration.ofMillis(120) : Duration.ofSeconds(75));
    }

    private static List<Peer> up(int... numbers) {
        List<Peer> peers = new ArrayList<>();
        for (int n : numbers) {
            peers.add(peer(n, true));
        }
        return peers;
    }

    @Test
    void theLastServerCannotLeaveItsClusterToAWitness() {
        Peer witness = new Peer(
                id(2),
                "n2",
                address(2),
                address(2),
                true,
                true,
                Duration.ZERO,
                false,
                new Placement("", true),
                null,
                null,
                null);
        List<Peer> peers = List.of(peer(1, true), witness);
        assertTrue(MembershipPolicy.leave(peers, id(1), true).contains("Remove the witness first"));
        assertNull(MembershipPolicy.leave(peers, id(2), false));
    }

    @Test
    void admitsTheSecondThirdAndFourthVoter() {
        assertNull(MembershipPolicy.join(up(1), NEW, address(9)));
        assertNull(MembershipPolicy.join(up(1, 2), NEW, address(9)));
        assertNull(MembershipPolicy.join(up(1, 2, 3), NEW, address(9)));
    }

    @Test
    void aNodeWithoutAQuorumLeavesOnlyByForce() {
        String refusal = MembershipPolicy.leaveWithoutQuorum(id(1), false);
        assertNotNull(refusal);
        assertTrue(refusal.contains("--force") && refusal.contains("xmpp cluster remove " + id(1)), refusal);
        assertNull(MembershipPolicy.leaveWithoutQuorum(id(1), true));
    }

    @Test
    void existingMemberMayJoinAgain() {
        assertNull(MembershipPolicy.join(up(1, 2), id(2), address(2)));
    }

    @Test
    void refusesTheAddressOfALiveMemberAndNamesIt() {
        String refusal = MembershipPolicy.join(up(1, 2, 3), NEW, address(3));
        assertNotNull(refusal);
        assertTrue(refusal.contains("node n3 (0000000000000003)") && refusal.contains("0.1 s ago"), refusal);
    }

    @Test
    void theAddressOfADeadMemberIsFree() {
        List<Peer> peers = new ArrayList<>(up(1, 2));
        peers.add(peer(3, false));
        assertNull(MembershipPolicy.join(peers, NEW, address(3)));
        assertEquals(id(3), MembershipPolicy.holder(peers, NEW, address(3)).id());
    }

    @Test
    void leavingNeedsForceOnlyIfTwoNodesWouldRemain() {
        assertNotNull(MembershipPolicy.leave(up(1, 2, 3), id(1), false));
        assertNull(MembershipPolicy.leave(up(1, 2, 3), id(1), true));
        assertNull(MembershipPolicy.leave(up(1, 2), id(1), false));
        assertNull(MembershipPolicy.leave(up(1, 2, 3, 4), id(1), false));
    }

    @Test
    void removingALiveNodeNeedsForce() {
        String refusal = MembershipPolicy.remove(up(1, 2, 3), id(2), false);
        assertNotNull(refusal);
        assertTrue(refusal.contains("is up") && refusal.contains("--force"), refusal);
        assertNull(MembershipPolicy.remove(up(1, 2, 3), id(2), true));
        List<Peer> peers = new ArrayList<>(up(1, 2));
        peers.add(peer(3, false));
        assertNull(MembershipPolicy.remove(peers, id(3), false));
        assertNotNull(MembershipPolicy.warning(peers, id(3)));
    }

    @Test
    void theErrorForAnUnknownNodeListsThePeers() {
        assertEquals(
                "no such node: 0000000000000009. The peers are: 0000000000000001 n1 10.0.0.1:5290 up.",
                MembershipPolicy.unknown(up(1), NEW));
    }

    @Test
    void formatsAges() {
        assertEquals("1.9 s", MembershipPolicy.age(Duration.ofMillis(1990)));
        assertEquals("2 min", MembershipPolicy.age(Duration.ofSeconds(150)));
        assertEquals("3 h", MembershipPolicy.age(Duration.ofHours(3)));
        assertEquals("an unknown time", MembershipPolicy.age(null));
    }
}
