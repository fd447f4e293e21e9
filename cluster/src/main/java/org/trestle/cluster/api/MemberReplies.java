package org.trestle.cluster.api;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The result of a {@link MemberQuery}, in the order of the members. Every way to read the answers takes the caller's decision
 * about the members that gave none, because what such a member holds is unknown, and not empty. Immutable.
 */
public final class MemberReplies<T> {
    /** Why a member has given no answer. */
    public enum Cause {
        /** Its handler failed, its release does not know the request, or its reply is unreadable. */
        FAILED,
        /** It is up, but no reply arrived in time. */
        SILENT,
        /** It is down, or this node cannot hear it. */
        DOWN
    }

    sealed interface Reply<T> {}

    /** @param name the member's {@linkplain MemberView#uniqueName unique name} */
    public record Answer<T>(NodeId id, String name, T value) implements Reply<T> {}

    /**
     * A member without an answer.
     *
     * @param name the member's {@linkplain MemberView#uniqueName unique name}
     * @param reason the text of the failure
     */
    public record Missing<T>(NodeId id, String name, Cause cause, String reason) implements Reply<T> {
        public boolean isDown() {
            return cause == Cause.DOWN;
        }
    }

    private final List<Reply<T>> replies;

    MemberReplies(List<Reply<T>> replies) {
        this.replies = replies;
    }

    /** Returns one result for each selected member. */
    public <R> List<R> map(Function<Answer<T>, R> answered, Function<Missing<T>, R> unanswered) {
        return replies.stream()
                .map(reply -> switch (reply) {
                    case Answer<T> answer -> answered.apply(answer);
                    case Missing<T> missing -> unanswered.apply(missing);
                })
                .toList();
    }

    /** Returns the answers, after passing each member without one to {@code onMissing}. */
    public List<Answer<T>> answers(Consumer<Missing<T>> onMissing) {
        List<Answer<T>> answers = new ArrayList<>();
        for (Reply<T> reply : replies) {
            switch (reply) {
                case Answer<T> answer -> answers.add(answer);
                case Missing<T> missing -> onMissing.accept(missing);
            }
        }
        return answers;
    }

    /** Like {@link #answers}, for a caller that does not need to know which member gave which answer. */
    public List<T> values(Consumer<Missing<T>> onMissing) {
        return answers(onMissing).stream().map(Answer::value).toList();
    }

    /**
     * Returns the answers by the members' names, after passing each name without an answer to {@code onMissing}. A machine that
     * has rejoined is listed twice until its former membership has been removed, and counts as having answered.
     */
    public Map<String, T> byName(Consumer<String> onMissing) {
        List<String> missing = new ArrayList<>();
        Map<String, T> byName = new LinkedHashMap<>();
        answers(each -> missing.add(each.name())).forEach(answer -> byName.put(answer.name(), answer.value()));
        missing.stream().filter(name -> !byName.containsKey(name)).forEach(onMissing);
        return byName;
    }
}
