package org.trestle.xmpp.stream;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The requests of one session in the order of their numbers, whatever order they come in (XEP-0124 14). On the session's loop. */
final class BoshWindow {
    /**
     * One request and where its answer goes.
     *
     * @param gone complete when the client is not there any more to get it
     */
    record Call(BoshBody body, CompletableFuture<byte[]> answer, CompletableFuture<Void> gone) {
        long rid() {
            return body.rid();
        }
    }

    private final int most;
    private final Map<Long, Call> early = new HashMap<>();
    private final Deque<Call> held = new ArrayDeque<>();
    private final BoshAnswers answered;
    private long next;
    /** What the next key has to be the origin of (15.4); null when the client uses none. */
    private @Nullable String key;

    /**
     * Begins with the number of the first request.
     *
     * @param most requests at once
     */
    BoshWindow(long first, int most) {
        this.next = first;
        this.most = most;
        this.answered = new BoshAnswers(most + 1); // one more may be a pause
    }

    /** False when the request cannot be the client's: its number is none that could come now, or its key is wrong. */
    boolean add(Call call) {
        long rid = call.rid();
        if (rid >= next) {
            // One more may come when it is the last for a while (11).
            if (rid >= next + most + (call.body().terminates() || call.body().pauses() ? 1 : 0)) {
                return false;
            }
            Call before = early.put(rid, call);
            if (before != null) {
                before.answer().complete(BoshText.EMPTY);
            }
            return true;
        }
        return answered.again(call) || again(call);
    }

    /** Its connection was lost while it waited: the answer goes to the new one, in its place. */
    private boolean again(Call call) {
        boolean found = false;
        for (int i = held.size(); i > 0; i--) {
            Call one = held.remove();
            boolean same = one.rid() == call.rid()
                    && Objects.equals(one.body().attribute("key"), call.body().attribute("key"));
            if (same) {
                one.answer().complete(BoshText.EMPTY);
            }
            held.add(same ? new Call(one.body(), call.answer(), call.gone()) : one);
            found |= same;
        }
        return found;
    }

    /** The next request in order, which waits for its answer from now on; null when it has not come. */
    @Nullable
    Call next() {
        Call call = early.remove(next);
        if (call != null) {
            next++;
            held.add(call);
        }
        return call;
    }

    /** Whether the key of a request is the origin of the one before; to be asked once for each, in order. */
    boolean isGenuine(BoshBody body) {
        String given = body.attribute("key");
        if (key != null && (given == null || !key.equals(sha1(given)))) {
            return false;
        }
        String fresh = body.attribute("newkey");
        key = fresh != null ? fresh : key == null ? null : given;
        return true;
    }

    private static String sha1(String text) {
        try {
            return HexFormat.of()
                    .formatHex(MessageDigest.getInstance("SHA-1").digest(text.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("each Java platform has SHA-1", missing);
        }
    }

    /** What the client is told about acknowledgements (9) when the oldest request that waits is answered. */
    String acknowledgement() {
        long last = next - 1;
        while (early.containsKey(last + 1)) {
            last++;
        }
        Call oldest = held.peek();
        return oldest == null || oldest.rid() == last ? "" : " ack='" + last + '\'';
    }

    BoshAnswers answered() {
        return answered;
    }

    /** Returns the memory that the early and the held requests occupy. */
    long bytes() {
        long bytes = 0;
        for (Call call : early.values()) {
            bytes += call.body().bytes();
        }
        for (Call call : held) {
            bytes += call.body().bytes();
        }
        return bytes;
    }

    /** Requests that wait for their answers. */
    int held() {
        return held.size();
    }

    /** The oldest of them. */
    @Nullable
    Call oldest() {
        return held.peek();
    }

    /** Answers the oldest, and keeps the answer as long as it may be asked for again. */
    void answer(byte[] body, long now) {
        Call call = held.remove();
        answered.keep(call, body, now);
        call.answer().complete(body);
    }

    /** Answers all, which are the last. */
    void end(byte[] body) {
        held.forEach(call -> call.answer().complete(body));
        early.values().forEach(call -> call.answer().complete(body));
        held.clear();
        early.clear();
    }
}
