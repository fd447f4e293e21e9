package org.trestle.cluster.formation;

import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;

/**
 * The result of asking every configured peer for its state once.
 *
 * @param own the state of the node that has asked
 * @param answers in the order of {@link ConfiguredPeers#addresses}; the node's own entry answers too
 * @param failures for each other address, why it gave no valid answer
 */
public record PeerSurvey(PeerState own, List<Answer> answers, List<String> failures) {

    /** The state of the node at a listed address. */
    public record Answer(NodeAddress address, PeerState state) {}

    public PeerSurvey {
        answers = List.copyOf(answers);
        failures = List.copyOf(failures);
    }

    public List<Answer> matching(Predicate<PeerState> condition) {
        return answers.stream().filter(answer -> condition.test(answer.state())).toList();
    }

    /** Returns the listed address that leads to the node that has asked, or null if none does. */
    public @Nullable NodeAddress ownEntry() {
        List<Answer> entries = matching(state -> state.process() == own.process());
        return entries.isEmpty() ? null : entries.get(0).address();
    }

    /** Returns whether a working cluster has a member with this address. */
    public boolean hasMemberAt(NodeAddress address) {
        return !matching(state -> state.members().contains(address)).isEmpty();
    }
}
