package org.trestle.xmpp.session;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.stanza.Stanza;

/**
 * What was sent to a client and not acknowledged (XEP-0198 4), oldest first. Values only, and changed in one place, so that
 * another node can keep the same. Counts are unsigned numbers of 32 bits that begin again at zero.
 */
final class Unacknowledged {

    /**
     * A stanza that the client may have, or not.
     *
     * @param copy whether others got it too
     * @param at when it was sent first
     * @param position how far this node knew the directory then
     */
    record Sent(Stanza stanza, boolean copy, Instant at, long position) {
        /** Not known to have been sent: the log says it to all, and the session's node was lost before it said so. */
        static Sent fromLog(Stanza stanza) {
            return new Sent(stanza, true, Instant.EPOCH, 0);
        }

        private boolean isFromLog() {
            return position == 0 && at.equals(Instant.EPOCH);
        }
    }

    private final Queue<Sent> queue = new ArrayDeque<>(4);
    private final EndpointMemory memory;
    private long bytes;
    private int acknowledged;

    Unacknowledged(EndpointMemory memory) {
        this.memory = memory;
    }

    void add(Sent sent) {
        queue.add(sent);
        bytes += sent.stanza().footprint();
        memory.retain(sent.stanza());
    }

    /** The client has so many; false when that is more than it was sent, and nothing is changed. */
    boolean acknowledge(int count) {
        // As a difference, because the counts may have begun again between the two.
        int fresh = count - acknowledged;
        if (fresh < 0 || fresh > queue.size()) {
            return false;
        }
        acknowledged = count;
        for (int i = 0; i < fresh; i++) {
            Stanza stanza = queue.remove().stanza();
            bytes -= stanza.footprint();
            memory.release(stanza);
        }
        return true;
    }

    /** How many were sent so far. */
    int sent() {
        return acknowledged + queue.size();
    }

    int size() {
        return queue.size();
    }

    long bytes() {
        return bytes;
    }

    List<Sent> all() {
        return List.copyOf(queue);
    }

    int acknowledged() {
        return acknowledged;
    }

    /**
     * Goes on where another one was, which had this much acknowledged.
     *
     * @param had what the client says that it has; null when it is not here. That may be more than was known: what a lost node had
     *     sent when nobody but its clients heard it any more. It does not count for what the log says meanwhile.
     * @param now when that is sent
     */
    void restore(int count, List<Sent> sent, @Nullable Integer had, Instant now) {
        acknowledged = count;
        sent.stream().filter(each -> !each.isFromLog()).forEach(this::add);
        if (had != null && !acknowledge(had) && had - acknowledged > queue.size()) {
            drain();
            acknowledged = had;
        }
        sent.stream().filter(Sent::isFromLog).forEach(each -> add(new Sent(each.stanza, each.copy, now, 0)));
    }

    /** Takes out all. */
    List<Sent> drain() {
        List<Sent> all = all();
        acknowledged = sent();
        all.forEach(sent -> memory.release(sent.stanza()));
        queue.clear();
        bytes = 0;
        return all;
    }
}
