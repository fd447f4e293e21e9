package org.trestle.xmpp.stream;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The last answers of one session, because a connection may break before its answer is there (XEP-0124 14.3), and what the client
 * says to have of them (9.2). On the session's loop.
 */
final class BoshAnswers {
    private record Answer(long rid, @Nullable String key, byte[] body, long at) {}

    private final int most;
    private final Deque<Answer> answers = new ArrayDeque<>();

    /** {@code most}: of which the client may not know yet. */
    BoshAnswers(int most) {
        this.most = most;
    }

    void keep(BoshWindow.Call call, byte[] body, long now) {
        if (answers.size() == most) {
            answers.remove();
        }
        answers.add(new Answer(call.rid(), call.body().attribute("key"), body, now));
    }

    /** Answers a request as before; false when that is not known any more, or when somebody else asks. */
    boolean again(BoshWindow.Call call) {
        for (Answer answer : answers) {
            if (answer.rid == call.rid()) {
                return Objects.equals(answer.key, call.body().attribute("key"))
                        && call.answer().complete(answer.body);
            }
        }
        return false;
    }

    /**
     * Forgets what the client has.
     *
     * @return attributes that tell it which one it lacks, and how long ago that was sent; empty when it has all
     */
    String acknowledged(BoshBody request, long now) {
        long last = request.number("ack", request.rid());
        answers.removeIf(answer -> answer.rid <= last);
        Answer lacking = answers.peek();
        return lacking == null
                ? ""
                : " report='" + lacking.rid + "' time='" + TimeUnit.NANOSECONDS.toMillis(now - lacking.at) + '\'';
    }

    long bytes() {
        long bytes = 0;
        for (Answer answer : answers) {
            bytes += answer.body.length + (answer.key == null ? 0 : answer.key.length());
        }
        return bytes;
    }

    /** Frees the cache. The session continues unless the client repeats a request. */
    void clear() {
        answers.clear();
    }
}
