package org.trestle.xmpp.stream.transport.bosh;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;

/**
 * Orders the requests of one BOSH session by request ID, whatever their order of arrival (XEP-0124 14). Confined to the
 * session's event loop.
 */
public final class BoshWindow {
    /**
     * A request and the future for its response.
     *
     * @param disconnected completes when the client disconnects before the response is sent
     */
    public record Request(BoshBody body, CompletableFuture<byte[]> answer, CompletableFuture<Void> disconnected) {
        long rid() {
            return body.rid();
        }
    }

    private final int maxRequests;
    private final Map<Long, Request> early = new HashMap<>();
    private final Deque<Request> held = new ArrayDeque<>();
    private final BoshResponseCache responseCache;
    private long next;
    /**
     * The value that the SHA-1 hash of the next request's key must have (XEP-0124 15.4), or null if the client uses no
     * key sequence.
     */
    private @Nullable String key;

    /**
     * @param first the ID of the first request
     * @param maxRequests the maximum number of simultaneous requests
     */
    BoshWindow(long first, int maxRequests) {
        this.next = first;
        this.maxRequests = maxRequests;
        this.responseCache = new BoshResponseCache(
                maxRequests + 1); // One more than the limit, because a client may send an extra request to pause.
    }

    /** Adds a request. Returns false if its ID is outside the window or its key is wrong. */
    boolean add(Request call) {
        long rid = call.rid();
        if (rid >= next) {
            // One request beyond the limit is allowed if it pauses or terminates the session (XEP-0124 11).
            if (rid
                    >= next
                            + maxRequests
                            + (call.body().terminates() || call.body().pauses() ? 1 : 0)) {
                return false;
            }
            Request before = early.put(rid, call);
            if (before != null) {
                before.answer().complete(BoshResponses.EMPTY);
            }
            return true;
        }
        return responseCache.resend(call) || replaceHeld(call);
    }

    /** Replaces a held request with its retransmission, so that the response goes to the new connection. */
    private boolean replaceHeld(Request call) {
        boolean found = false;
        for (int i = held.size(); i > 0; i--) {
            Request one = held.remove();
            boolean same = one.rid() == call.rid()
                    && Objects.equals(one.body().attribute("key"), call.body().attribute("key"));
            if (same) {
                one.answer().complete(BoshResponses.EMPTY);
            }
            held.add(same ? new Request(one.body(), call.answer(), call.disconnected()) : one);
            found |= same;
        }
        return found;
    }

    /**
     * Returns the request with the next request ID and adds it to the held requests. Returns null if that request has
     * not arrived yet.
     */
    @Nullable
    public Request next() {
        Request call = early.remove(next);
        if (call != null) {
            next++;
            held.add(call);
        }
        return call;
    }

    /** Whether the request's key hashes to the previous key. Must be called exactly once per request, in order. */
    boolean verifyKey(BoshBody body) {
        String given = body.attribute("key");
        if (key != null && (given == null || !key.equals(Digests.sha1Hex(given)))) {
            return false;
        }
        String fresh = body.attribute("newkey");
        key = fresh != null ? fresh : key == null ? null : given;
        return true;
    }

    /**
     * Returns the {@code ack} attribute (XEP-0124 9) for the response to the oldest held request, or an empty string if
     * none is needed.
     */
    String acknowledgement() {
        long last = next - 1;
        while (early.containsKey(last + 1)) {
            last++;
        }
        Request oldest = held.peek();
        return oldest == null || oldest.rid() == last ? "" : " ack='" + last + '\'';
    }

    BoshResponseCache responseCache() {
        return responseCache;
    }

    /** Returns the memory of the held requests and of those that wait for their turn to be processed. */
    long bytes() {
        long bytes = 0;
        for (Request call : early.values()) {
            bytes += call.body().bytes();
        }
        for (Request call : held) {
            bytes += call.body().bytes();
        }
        return bytes;
    }

    /** Returns the number of held requests. */
    int held() {
        return held.size();
    }

    /** Returns the oldest held request, or null. */
    @Nullable
    Request oldest() {
        return held.peek();
    }

    /** Answers the oldest held request, and caches the response in case the client repeats the request. */
    void answer(byte[] body, long now) {
        Request call = held.remove();
        responseCache.add(call, body, now);
        call.answer().complete(body);
    }

    /** Answers all remaining requests with the same final response. */
    void end(byte[] body) {
        held.forEach(call -> call.answer().complete(body));
        early.values().forEach(call -> call.answer().complete(body));
        held.clear();
        early.clear();
    }
}
