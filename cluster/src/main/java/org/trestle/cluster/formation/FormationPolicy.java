package org.trestle.cluster.formation;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.formation.PeerState.Stage;
import org.trestle.cluster.formation.PeerSurvey.Answer;

/**
 * Decides whether a node creates a cluster, joins one, or waits.
 *
 * <p>A cluster is created only if every listed node confirms that it is in none, because a silent node may hold the data
 * of an existing cluster. All nodes must have the same list, from which they then derive the same creator: the first
 * node that has data, or else the first node. A witness never creates a cluster.
 */
public final class FormationPolicy {
    private static final String PEERS = "trestle.cluster.peers";

    /** The next step of a node. */
    public sealed interface Decision {}

    /** The node makes itself the first member of a cluster. */
    public record Create() implements Decision {}

    /** The node would create a cluster, and must first repeat the survey. */
    public record Confirm() implements Decision {}

    /** The node joins through any of these members. */
    public record Join(List<Answer> members) implements Decision {}

    /** The node changes nothing, and tells the operator the reason. */
    public record Wait(String reason) implements Decision {}

    private FormationPolicy() {}

    /**
     * Returns the next step.
     *
     * @param previous the preceding survey. The answers of one survey are given at different times, so only two equal
     *     surveys show that all of them were true at once
     * @param allowsNew whether the configuration allows a new cluster
     */
    public static Decision decide(PeerSurvey survey, @Nullable PeerSurvey previous, boolean allowsNew) {
        if (survey.ownEntry() == null) {
            return new Wait("no address in " + PEERS + " leads to this node. Add it to the list, or set "
                    + "trestle.node.address to its entry" + details(survey.failures()));
        }
        List<Answer> serving = survey.matching(state -> state.stage() == Stage.SERVING && !state.witness());
        if (differ(serving, PeerState::ca)) {
            return new Wait("the nodes at " + addresses(serving) + " are not all in the same cluster. Correct " + PEERS
                    + ", or choose one with \"xmpp cluster invite\" there and \"xmpp cluster join\" here");
        }
        if (!serving.isEmpty()) {
            return new Join(serving);
        }
        List<Answer> members = survey.matching(PeerState::isMember);
        if (!members.isEmpty()) {
            return new Wait(
                    "the cluster exists at " + addresses(members) + ", but needs a quorum to admit a node. Start "
                            + "its other members; \"xmpp cluster status\" there says what to do if they are lost"
                            + details(survey.failures()));
        }
        if (!allowsNew) {
            return new Wait(
                    "none of the nodes that answer is in a cluster, and trestle.cluster.allow-new forbids a new one. Check that the data volumes are mounted. "
                            + "If all data is lost, run \"trestle backup restore\" on one node, or \"xmpp cluster initialize\" for an empty cluster"
                            + details(survey.failures()));
        }
        List<String> obstacles = new ArrayList<>(survey.failures());
        for (Answer answer : survey.answers()) {
            String obstacle = obstacle(answer, survey);
            if (obstacle != null) {
                obstacles.add("the node at " + answer.address() + " " + obstacle);
            }
        }
        return obstacles.isEmpty()
                ? chooseCreator(survey, previous)
                : new Wait("a new cluster is created only when all nodes in " + PEERS + " confirm that they are in none"
                        + details(obstacles));
    }

    private static @Nullable String obstacle(Answer answer, PeerSurvey survey) {
        PeerState state = answer.state();
        if (survey.matching(other -> other.process() == state.process()).size() > 1) {
            return "is listed under several addresses";
        }
        if (!state.peers().equals(survey.own().peers())) {
            return "was started with another list, " + state.peers();
        }
        return switch (state.stage()) {
            case NEW, STANDALONE -> null;
            case STARTING -> "is starting";
            case LEFT -> "has left a cluster: run \"xmpp cluster initialize\" there to continue with its data";
            case JOINING, NO_QUORUM, SERVING -> "is creating or joining one: see \"xmpp cluster status\" there";
        };
    }

    private static Decision chooseCreator(PeerSurvey survey, @Nullable PeerSurvey previous) {
        List<Answer> withData = survey.matching(state -> state.stage() == Stage.STANDALONE && !state.witness());
        if (differ(withData, PeerState::data)) {
            return new Wait("the nodes at " + addresses(withData) + " have served alone, and their data differs. Run "
                    + "\"xmpp cluster initialize\" on the one whose data the cluster is to have");
        }
        List<Answer> candidates = withData.isEmpty() ? survey.matching(state -> !state.witness()) : withData;
        if (candidates.isEmpty()) {
            return new Wait("all nodes in " + PEERS + " are witnesses. Add the other nodes to the list");
        }
        Answer creator = candidates.get(0);
        if (creator.state().process() != survey.own().process()) {
            return new Wait("the node at " + creator.address() + " is to create the cluster. If it does not, "
                    + "\"xmpp cluster status\" there says why");
        }
        return survey.equals(previous) ? new Create() : new Confirm();
    }

    private static boolean differ(List<Answer> answers, Function<PeerState, String> property) {
        return answers.stream().map(Answer::state).map(property).distinct().count() > 1;
    }

    private static String addresses(List<Answer> answers) {
        return answers.stream().map(answer -> answer.address().toString()).collect(Collectors.joining(", "));
    }

    private static String details(List<String> problems) {
        return problems.isEmpty() ? "" : " (" + String.join("; ", problems) + ")";
    }
}
