package org.trestle.xmpp.session;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.xmpp.endpoint.ComponentTraffic;

/**
 * Measures how long one session waits for the answers of components. Only the session's node sees both ends, because a
 * component may answer through another node than the one that has written the request. The slots are reused, so a request
 * allocates nothing. Confined to the session's event loop.
 */
final class ComponentRequestTimer {
    /** Further concurrent requests are not measured. */
    private static final int MAX_REQUESTS = 64;

    static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** A client may leave without waiting for its last answers, so a younger request does not count then. */
    private static final Duration TIMEOUT_AT_END = Duration.ofSeconds(5);

    private static final class Slot {
        String id;
        Jid to;
        ComponentTraffic traffic;
        long sinceNanos;

        Slot(String id, Jid to, ComponentTraffic traffic) {
            this.id = id;
            this.to = to;
            this.traffic = traffic;
        }
    }

    private final List<Slot> slots = new ArrayList<>(2);

    /** The slots before this index are in use. */
    private int open;

    boolean isIdle() {
        return open == 0;
    }

    void onRequest(String id, Jid to, ComponentTraffic traffic, long nanos) {
        if (open == MAX_REQUESTS) {
            return;
        }
        if (open == slots.size()) {
            slots.add(new Slot(id, to, traffic));
        }
        Slot slot = slots.get(open++);
        slot.id = id;
        slot.to = to;
        slot.traffic = traffic;
        slot.sinceNanos = nanos;
    }

    /** @param isReturned whether this is the cluster's error, which says nothing about the component's speed */
    void onAnswer(Iq answer, boolean isReturned, long nanos) {
        Jid from = answer.from();
        for (int i = 0; from != null && i < open; i++) {
            Slot slot = slots.get(i);
            if (slot.id.equals(answer.id()) && slot.to.domain().equals(from.domain())) {
                if (!isReturned) {
                    slot.traffic.onAnswered(nanos - slot.sinceNanos);
                }
                free(i);
                return;
            }
        }
    }

    /** Counts and forgets the requests that have waited for too long, and passes on their recipients. */
    void expire(long nanos, boolean hasSessionEnded, Consumer<Jid> onUnanswered) {
        long timeoutNanos = (hasSessionEnded ? TIMEOUT_AT_END : TIMEOUT).toNanos();
        for (int i = open - 1; i >= 0; i--) {
            Slot slot = slots.get(i);
            if (nanos - slot.sinceNanos >= timeoutNanos) {
                slot.traffic.onUnanswered();
                onUnanswered.accept(slot.to);
                free(i);
            }
        }
    }

    private void free(int index) {
        slots.get(index).id = "";
        Collections.swap(slots, index, --open);
    }
}
