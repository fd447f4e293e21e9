package org.trestle.feature.jitsi.polls;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.jitsi.polls.Poll.Voter;
import org.trestle.protocol.json.Json;

/**
 * The votes of one participant in all polls of a meeting.
 *
 * @param votes the answers by poll ID
 * @param latestPoll the poll of the most recent vote, which every node announces when the row changes
 */
record Ballot(Voter voter, Map<?, ?> votes, String latestPoll) {
    /** Returns null for a deleted row. */
    static @Nullable Ballot of(Map<String, @Nullable Object> stored) {
        return stored.get("votes") instanceof Map<?, ?> votes
                ? new Ballot(
                        new Voter(String.valueOf(stored.get("id")), String.valueOf(stored.get("name"))),
                        votes,
                        String.valueOf(stored.get("latest")))
                : null;
    }

    /** Adds a vote to a stored ballot, in place of an earlier one in the same poll. */
    static void addVote(Map<String, @Nullable Object> stored, Voter voter, String poll, List<?> answers) {
        Map<String, @Nullable Object> votes = stored.get("votes") instanceof Map<?, ?> all ? Json.of(all) : Json.of();
        if (!answers.equals(votes.put(poll, answers))) {
            stored.putAll(Json.of("id", voter.id(), "name", voter.name(), "latest", poll, "votes", votes));
        }
    }

    /** Returns an empty list if the participant has not voted in this poll. */
    List<?> answers(String poll) {
        return votes.get(poll) instanceof List<?> answers ? answers : List.of();
    }
}
