package org.trestle.cluster.liveness;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.BrokenLink;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.sim.SimNetwork;

/** The delivery simulation covers a wrong MTU, sites, and the sessions of the node that withdraws. */
final class BrokenLinkHandlerTest {
    private final LivenessCluster watched = LivenessCluster.serving(1, 5);
    private final SimNetwork network = watched.cluster.network();
    private final LivenessCluster.Process leader = watched.byRole().get(0);
    private final LivenessCluster.Process one = watched.byRole().get(1);
    private final LivenessCluster.Process other = watched.byRole().get(2);

    private void cut() {
        network.cut(one.node().id(), other.node().id());
    }

    /** Returns the only process that has stopped serving 8 s after the cut. */
    private LivenessCluster.Process cutUntilOneWithdraws() {
        cut();
        watched.advance(ofSeconds(8));
        List<LivenessCluster.Process> out =
                watched.all().stream().filter(each -> !each.serving().isEmpty()).toList();
        assertEquals(1, out.size());
        assertFalse(leader.node().state().epochs().up(out.get(0).node().id()), "it is declared lost");
        return out.get(0);
    }

    private NodeId peerOf(LivenessCluster.Process end) {
        return (end.equals(one) ? other : one).node().id();
    }

    @Test
    void oneEndStaysOutOfServiceUntilTheLinkWorks() {
        LivenessCluster.Process out = cutUntilOneWithdraws();
        watched.advance(ofSeconds(60));
        assertEquals(List.of(false), out.serving());
        assertEquals(
                List.of(new BrokenLink(out.node().id(), peerOf(out), BrokenLink.Fault.NO_PACKETS, true)),
                leader.links().brokenLinks());
        network.heal();
        watched.advance(ofSeconds(12));
        for (LivenessCluster.Process each : watched.all()) {
            assertEquals(each.equals(out) ? List.of(false, true) : List.of(), each.serving());
            assertEquals(List.of(), each.links().brokenLinks());
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aLinkThatKeepsFailingCausesNoFlapping() {
        for (int cycle = 0; cycle < 10; cycle++) {
            cut();
            watched.advance(ofSeconds(8));
            network.heal();
            watched.advance(ofSeconds(15));
        }
        long withdrawals = watched.all().stream()
                .mapToLong(each -> Collections.frequency(each.serving(), false))
                .sum();
        assertEquals(3, withdrawals, "the third probation of 20 s outlasts the 15 s in which the link works");
    }

    @Test
    void aBriefInterruptionChangesNothing() {
        cut();
        watched.advance(ofMillis(1_500));
        network.heal();
        watched.advance(ofSeconds(10));
        watched.all().forEach(each -> assertEquals(List.of(), each.serving()));
    }

    @Test
    void aNodeThatStartsANewEpochGetsTheWholeTimeAgain() {
        cut();
        network.cut(one.node().id(), watched.byRole().get(3).node().id());
        watched.advance(ofMillis(2_500));
        watched.cluster.await(leader.node().nodes().up(one.node().record()));
        assertFalse(watched.within(ofMillis(2_500), one.liveness()::isWithdrawn));
        assertTrue(watched.within(ofSeconds(2), one.liveness()::isWithdrawn));
    }

    @Test
    void aNewEpochOfTheSurvivingEndsAlsoRestartsTheTime() {
        LivenessCluster.Process third = watched.byRole().get(3);
        cut();
        network.cut(one.node().id(), third.node().id());
        watched.advance(ofMillis(2_500));
        watched.cluster.await(leader.node().nodes().up(other.node().record()));
        watched.cluster.await(leader.node().nodes().up(third.node().record()));
        assertFalse(watched.within(ofMillis(2_500), one.liveness()::isWithdrawn));
        assertTrue(watched.within(ofSeconds(2), one.liveness()::isWithdrawn));
    }

    @Test
    void theNodeWithMoreBrokenLinksWithdraws() {
        network.cut(one.node().id(), watched.byRole().get(3).node().id());
        assertEquals(one, cutUntilOneWithdraws());
    }

    @Test
    void theNodeReturnsWhenTheOtherEndFails() {
        LivenessCluster.Process out = cutUntilOneWithdraws();
        watched.cluster.kill(peerOf(out));
        assertTrue(watched.within(ofSeconds(2), out.liveness()::serving));
    }

    @Test
    void aNodeContinuesWithoutItsStandbyOnlyIfTheLeaderMissesItToo() {
        cut();
        watched.advance(ofSeconds(1));
        assertFalse(watched.cluster.await(
                one.links().mayContinueWithout(other.node().id())));
        other.node().process().freeze();
        watched.advance(ofMillis(600));
        assertTrue(watched.cluster.await(
                one.links().mayContinueWithout(other.node().id())));
    }

    @Test
    void aLeaderThatHasNotCommittedItsFirstEntryChoosesAnEndToo() {
        watched.isLeaderUnsettled = true;
        cutUntilOneWithdraws();
        assertEquals(Set.of(), watched.resigned);
    }

    @Test
    void suchALeaderResignsIfItsFullSizedPacketsReachNoQuorum() {
        watched.isLeaderUnsettled = true;
        for (LivenessCluster.Process follower : watched.byRole().subList(1, 4)) {
            follower.node()
                    .transport()
                    .handle(
                            "link-probe",
                            (from, body) -> from.equals(leader.node().id())
                                    ? new CompletableFuture<>()
                                    : CompletableFuture.completedFuture(body));
        }
        leader.liveness().withdraw(NodeDownReason.LINK_BROKEN, true); // Like a witness, it then chooses no end.
        watched.advance(ofSeconds(6));
        assertEquals(Set.of(leader.node().id()), watched.resigned);
    }
}
