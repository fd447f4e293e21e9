package org.trestle.xmpp.stream.transport.bosh;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Caches the latest responses of one BOSH session, because a connection may break before its response arrives (XEP-0124
 * 14.3). Also processes the client's acknowledgements of them (9.2). Confined to the session's event loop.
 */
final class BoshResponseCache {
    private record CachedResponse(long rid, @Nullable String key, byte[] body, long sentNanos) {}

    private final int capacity;
    private final Deque<CachedResponse> responses = new ArrayDeque<>();

    /** @param capacity the maximum number of responses that the client may not have received yet */
    BoshResponseCache(int capacity) {
        this.capacity = capacity;
    }

    void add(BoshWindow.Request call, byte[] body, long now) {
        if (responses.size() == capacity) {
            responses.remove();
        }
        responses.add(new CachedResponse(call.rid(), call.body().attribute("key"), body, now));
    }

    /**
     * Resends the cached response to a repeated request. Returns false if it is no longer cached or the key does not
     * match.
     */
    boolean resend(BoshWindow.Request call) {
        for (CachedResponse answer : responses) {
            if (answer.rid == call.rid()) {
                return Objects.equals(answer.key, call.body().attribute("key"))
                        && call.answer().complete(answer.body);
            }
        }
        return false;
    }

    /**
     * Removes the responses that the client has acknowledged.
     *
     * @return attributes that report the first missing response and its age; empty if none is missing
     */
    String acknowledged(BoshBody request, long now) {
        long last = request.number("ack", request.rid());
        responses.removeIf(answer -> answer.rid <= last);
        CachedResponse missing = responses.peek();
        return missing == null
                ? ""
                : " report='" + missing.rid + "' time='" + TimeUnit.NANOSECONDS.toMillis(now - missing.sentNanos)
                        + '\'';
    }

    long bytes() {
        long bytes = 0;
        for (CachedResponse answer : responses) {
            bytes += answer.body.length + (answer.key == null ? 0 : answer.key.length());
        }
        return bytes;
    }

    /** Empties the cache. If the client then repeats a request whose response was cached, the session ends. */
    void clear() {
        responses.clear();
    }
}
