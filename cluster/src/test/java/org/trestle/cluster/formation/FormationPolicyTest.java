package org.trestle.cluster.formation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.formation.FormationPolicy.Decision;
import org.trestle.cluster.formation.PeerState.Stage;
import org.trestle.cluster.formation.PeerSurvey.Answer;

/** Checks the decisions of three nodes for every combination of their states. */
final class FormationPolicyTest {
    private static final List<NodeAddress> ALL =
            IntStream.range(0, 3).mapToObj(n -> new NodeAddress("n" + n, 5290)).toList();

    private static PeerState state(int node, Stage stage, String variant) {
        return new PeerState(node, stage, false, stage == Stage.STANDALONE ? variant : "", variant, ALL, List.of());
    }

    /** Null stands for a node that is down, is cut off or has another secret. */
    private static List<PeerState> possibleStates(int node) {
        List<PeerState> states = new ArrayList<>();
        states.add(null);
        for (Stage stage : Stage.values()) {
            states.add(state(node, stage, "a"));
        }
        states.add(state(node, Stage.STANDALONE, "b"));
        states.add(state(node, Stage.SERVING, "b"));
        states.add(new PeerState(node, Stage.NEW, true, "", "a", ALL, List.of()));
        states.add(new PeerState(node, Stage.SERVING, true, "", "a", ALL, List.of()));
        states.add(new PeerState(
                node, Stage.NEW, false, "", "a", List.of(ALL.get(node), ALL.get((node + 1) % 3)), List.of()));
        return states;
    }

    private static PeerSurvey survey(PeerState own, List<PeerState> nodes) {
        List<Answer> answers = new ArrayList<>();
        List<String> failures = new ArrayList<>();
        for (NodeAddress address : own.peers()) {
            PeerState state = nodes.get(ALL.indexOf(address));
            if (state == null) {
                failures.add(address + " is silent");
            } else {
                answers.add(new Answer(address, state));
            }
        }
        return new PeerSurvey(own, answers, failures);
    }

    private static Decision decide(PeerState own, List<PeerState> nodes) {
        PeerSurvey survey = survey(own, nodes);
        Decision allowed = FormationPolicy.decide(survey, survey, true);
        assertEquals(
                allowed instanceof FormationPolicy.Join ? FormationPolicy.Join.class : FormationPolicy.Wait.class,
                FormationPolicy.decide(survey, survey, false).getClass(),
                "a node that may not create a cluster only joins or waits");
        return allowed;
    }

    @Test
    void exactlyOneNodeCreatesAClusterAndOnlyIfNoOtherDataCanExist() {
        for (PeerState first : possibleStates(0)) {
            for (PeerState second : possibleStates(1)) {
                for (PeerState third : possibleStates(2)) {
                    check(Arrays.asList(first, second, third));
                }
            }
        }
    }

    private static void check(List<PeerState> nodes) {
        List<PeerState> running = nodes.stream().filter(Objects::nonNull).toList();
        List<String> data = running.stream()
                .map(PeerState::data)
                .filter(digest -> !digest.isEmpty())
                .distinct()
                .toList();
        List<PeerState> free = running.stream()
                .filter(node ->
                        node.peers().equals(ALL) && (node.stage() == Stage.NEW || node.stage() == Stage.STANDALONE))
                .toList();
        List<PeerState> creators = running.stream()
                .filter(node -> decide(node, nodes) instanceof FormationPolicy.Create)
                .toList();
        boolean mayCreate =
                free.size() == 3 && data.size() <= 1 && !free.stream().allMatch(PeerState::witness);
        assertEquals(mayCreate ? 1 : 0, creators.size(), nodes::toString);
        for (PeerState creator : creators) {
            assertFalse(creator.witness(), nodes::toString);
            assertEquals(String.join("", data), creator.data(), nodes::toString);
        }
        long clusters = running.stream()
                .filter(node -> node.stage() == Stage.SERVING && !node.witness())
                .map(PeerState::ca)
                .distinct()
                .count();
        for (PeerState node : free) {
            assertEquals(clusters == 1, decide(node, nodes) instanceof FormationPolicy.Join, nodes::toString);
        }
    }

    @Test
    void aRestartBetweenTwoSurveysCallsForAThird() {
        PeerState own = state(0, Stage.NEW, "a");
        PeerSurvey before = survey(own, List.of(own, state(1, Stage.NEW, "a"), state(2, Stage.NEW, "a")));
        PeerSurvey after = survey(own, List.of(own, state(1, Stage.NEW, "a"), state(7, Stage.NEW, "a")));
        assertInstanceOf(FormationPolicy.Confirm.class, FormationPolicy.decide(before, null, true));
        assertInstanceOf(FormationPolicy.Confirm.class, FormationPolicy.decide(after, before, true));
        assertInstanceOf(FormationPolicy.Create.class, FormationPolicy.decide(after, after, true));
    }

    @Test
    void aWaitingNodeNamesTheCause() {
        PeerState own = state(0, Stage.NEW, "a");
        PeerState other = state(1, Stage.NEW, "a");
        assertWaits("n2:5290 is silent", own, own, other, null);
        assertWaits("listed under several addresses", own, own, own, own);
        assertWaits("set trestle.node.address", own, null, other, state(2, Stage.SERVING, "a"));
        assertWaits("exists at n2:5290, but needs a quorum", own, own, other, state(2, Stage.NO_QUORUM, "a"));
        assertWaits("n2:5290 has left a cluster", own, own, other, state(2, Stage.LEFT, "a"));
        assertWaits("n2:5290 is to create", own, own, other, state(2, Stage.STANDALONE, "a"));
        assertWaits("data differs", own, own, state(1, Stage.STANDALONE, "a"), state(2, Stage.STANDALONE, "b"));
        assertWaits(
                "not all in the same cluster", own, own, state(1, Stage.SERVING, "a"), state(2, Stage.SERVING, "b"));
    }

    private static void assertWaits(String expected, PeerState own, PeerState... nodes) {
        String reason = assertInstanceOf(FormationPolicy.Wait.class, decide(own, Arrays.asList(nodes)))
                .reason();
        assertTrue(reason.contains(expected), reason);
    }
}
