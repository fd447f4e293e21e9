package org.trestle.feature.jitsi.polls;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.json.Json;

/** One poll, as the JSON object that is stored and sent to joining participants. */
record Poll(Map<String, @Nullable Object> json) {

    /**
     * Creates a poll from the known fields of {@code request}, which a client sent. Returns null if it is not a valid
     * poll.
     */
    static @Nullable Poll of(Map<String, @Nullable Object> request, String id, Voter by) {
        if (!(request.get("question") instanceof String question)
                || !(request.get("answers") instanceof List<?> answers)) {
            return null;
        }
        List<Object> choices = new ArrayList<>();
        for (Object each : answers) {
            if (!(each instanceof Map<?, ?> answer) || !(answer.get("name") instanceof String name)) {
                return null;
            }
            choices.add(Json.of("name", name));
        }
        Map<String, @Nullable Object> poll = Json.of(
                "pollId", id, "senderId", by.id(), "senderName", by.name(), "question", question, "answers", choices);
        if (Boolean.TRUE.equals(request.get("singleAnswer"))) {
            poll.put("singleAnswer", true);
        }
        return choices.isEmpty() ? null : new Poll(poll);
    }

    /** A participant who creates or answers a poll. */
    record Voter(String id, String name) {}

    private List<?> choices() {
        return json.get("answers") instanceof List<?> all ? all : List.of();
    }

    /** Returns whether this is a valid vote, with true or false for each choice. */
    boolean accepts(List<?> answers) {
        long chosen = answers.stream().filter(Boolean.TRUE::equals).count();
        return answers.size() == choices().size()
                && answers.stream().allMatch(Boolean.class::isInstance)
                && (chosen <= 1 || !Boolean.TRUE.equals(json.get("singleAnswer")));
    }

    /** Returns the poll with these votes, which replace earlier ones of the same voters. */
    Poll answered(Map<Voter, List<?>> votes) {
        Set<String> ids = votes.keySet().stream().map(Voter::id).collect(Collectors.toSet());
        List<Object> now = new ArrayList<>();
        for (int i = 0; i < choices().size(); i++) {
            Map<String, @Nullable Object> choice = new LinkedHashMap<>();
            List<Object> voters = new ArrayList<>();
            if (choices().get(i) instanceof Map<?, ?> before) {
                choice.put("name", String.valueOf(before.get("name")));
                if (before.get("voters") instanceof List<?> all) {
                    voters.addAll(all);
                }
            }
            voters.removeIf(each -> each instanceof Map<?, ?> voter && ids.contains(String.valueOf(voter.get("id"))));
            for (Map.Entry<Voter, List<?>> vote : votes.entrySet()) {
                if (i < vote.getValue().size()
                        && Boolean.TRUE.equals(vote.getValue().get(i))) {
                    voters.add(Json.of(
                            "id", vote.getKey().id(), "name", vote.getKey().name()));
                }
            }
            if (!voters.isEmpty()) {
                choice.put("voters", voters);
            }
            now.add(choice);
        }
        Map<String, @Nullable Object> poll = new LinkedHashMap<>(json);
        poll.put("answers", now);
        return new Poll(poll);
    }
}
