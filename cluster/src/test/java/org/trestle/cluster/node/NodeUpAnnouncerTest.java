package org.trestle.cluster.node;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.sim.LocalNode;
import org.trestle.cluster.state.MemberRecord;

final class NodeUpAnnouncerTest {
    private static final NodeId OTHER = new NodeId("00000000000000b2");

    private final LocalNode node = new LocalNode();

    /** The node has no standby, so its session survives a new epoch only if the node keeps it itself. */
    @ParameterizedTest
    @CsvSource({"false, false, 1", "true, false, 0", "false, true, 0"})
    void onlyAProcessThatKeepsRunningKeepsItsSessions(boolean restarts, boolean stops, int kept) {
        NodeUpAnnouncer announcer = announcer();
        announce(announcer);
        node.directory()
                .bind("alice@x", "phone", "s1", new byte[0])
                .toCompletableFuture()
                .join();

        announcer.keepSessions(!stops);
        announce(restarts ? announcer() : announcer);

        assertEquals(kept, node.directory().waiting().size());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4, Cluster.OLDEST_LEVEL - 1})
    void aNodeOfAnOlderClusterComesUpWhenTheLastMemberIsUpgraded(int level) {
        addMember(level);
        NodeUpAnnouncer announcer = announcer();
        long epoch = node.state().epochs().epoch(LocalNode.SELF);

        assertThrows(CompletionException.class, () -> announce(announcer));
        assertTrue(announcer.rejection().contains("may run on other. Either"), announcer.rejection());
        assertEquals(epoch, node.state().epochs().epoch(LocalNode.SELF));

        recordLevel(OTHER, Cluster.CURRENT_LEVEL);
        announce(announcer);
        assertEquals("", announcer.rejection());
        assertEquals(Cluster.CURRENT_LEVEL, node.state().level());
    }

    @Test
    void aLostMemberOfAnOlderClusterIsNotWaitedFor() {
        addMember(5);
        node.nodes().lost(OTHER, node.state().epochs().epoch(OTHER));

        announce(announcer());

        assertEquals(Cluster.OLDEST_LEVEL, node.state().level());
    }

    @Test
    void theLevelOfARunningClusterOfThePreviousReleaseIsNotRaisedForItsLostMember() {
        addMember(Cluster.OLDEST_LEVEL - 1);
        node.nodes().lost(OTHER, node.state().epochs().epoch(OTHER));
        NodeId third = new NodeId("00000000000000c3");
        recordLevel(third, Cluster.OLDEST_LEVEL);
        NodeAddress address = new NodeAddress("127.0.0.3", 5290);
        node.nodes().up(new MemberRecord(third, "third", address, address));
        NodeUpAnnouncer announcer = announcer();

        assertThrows(CompletionException.class, () -> announce(announcer));
        assertTrue(announcer.rejection().contains("may run on third. Either"), announcer.rejection());
        assertEquals(Cluster.OLDEST_LEVEL - 1, node.state().level());

        recordLevel(third, Cluster.CURRENT_LEVEL);
        announce(announcer);
        assertEquals(Cluster.OLDEST_LEVEL, node.state().level());
    }

    @Test
    void aMemberOfThePreviousReleaseIsNotWaitedFor() {
        addMember(Cluster.OLDEST_LEVEL);
        announce(announcer());
        assertEquals(Cluster.OLDEST_LEVEL, node.state().level());
    }

    private void addMember(int level) {
        if (level > 1) { // The first release recorded no level.
            recordLevel(OTHER, level);
        }
        NodeAddress address = new NodeAddress("127.0.0.2", 5290);
        node.nodes().up(new MemberRecord(OTHER, "other", address, address));
    }

    private void recordLevel(NodeId member, int level) {
        node.tables()
                .commit(Change.of()
                        .put(
                                "cluster",
                                "level/" + member,
                                Integer.toString(level).getBytes(US_ASCII))
                        .build());
    }

    private static void announce(NodeUpAnnouncer announcer) {
        announcer.announce().toCompletableFuture().join();
    }

    private NodeUpAnnouncer announcer() {
        return new NodeUpAnnouncer(
                node.nodes(),
                node.tables(),
                () -> node.state().memberRowsChange(LocalNode.SELF, 1 << 30, Placement.NONE),
                node.state(),
                () -> node.state().members().get(0));
    }
}
