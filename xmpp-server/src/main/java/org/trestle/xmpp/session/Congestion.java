package org.trestle.xmpp.session;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stream.StreamError;

/**
 * An endpoint that falls behind: how much is under way to its loop, since when its peer does not read, how much was written all
 * the same, and whom that has stopped. Confined to the loop of the endpoint but for {@link #reserve} and {@link #unreserve}.
 */
final class Congestion {
    /** Bytes under way to the loop; what would go beyond is bounced. */
    private static final long MOST = 8 * 1024 * 1024;

    /** Above this sources are stopped, until there is half of it. */
    private static final long BUSY = MOST / 4;

    private final Endpoint endpoint;
    private final SessionContext context;
    private final AtomicLong underWay = new AtomicLong();
    private final Set<Source> stopped = new LinkedHashSet<>(4);
    private boolean slow;
    private long since;
    private long excess;

    Congestion(Endpoint endpoint, SessionContext context) {
        this.endpoint = endpoint;
        this.context = context;
    }

    /** Returns false when there is no room for the stanza on its way to the loop. Thread-safe. */
    boolean reserve(Stanza stanza, Priority sender) {
        int size = stanza.footprint();
        if (context.memory().tryAcquireRouting(size, sender, underWay.getAndAdd(size), MOST)) {
            return true;
        }
        underWay.addAndGet(-size);
        context.meters().full();
        return false;
    }

    /** Returns whether stanzas pile up for the loop while the routing budget is filling. Thread-safe. */
    boolean isBacklogged() {
        return underWay.get() > MemoryLimits.SMALL_BACKLOG_BYTES
                && !context.memory().routing().admits(0, Priority.UNAUTHENTICATED);
    }

    /** Returns the bytes that were offered since the peer became slow. */
    long excess() {
        return excess;
    }

    /** It has arrived on the loop, or never will. Any thread. */
    void unreserve(Stanza stanza) {
        int size = stanza.footprint();
        underWay.addAndGet(-size);
        context.memory().routing().release(size);
    }

    /** Whether the peer does not read. */
    boolean isSlow() {
        return slow;
    }

    /** Whether a stanza may be written, although the peer does not read; from then on it counts. */
    boolean admits(Stanza stanza) {
        if (!slow) {
            return true;
        }
        excess += stanza.footprint();
        boolean fits = excess <= context.limits().excess();
        if (!fits) {
            context.meters().full();
        }
        return fits;
    }

    /** A stanza was written: if that was too much, its source is stopped, once. */
    void written(@Nullable Source source) {
        if (!slow && !endpoint.keepsUp()) {
            slow = true;
            since = context.nanos();
            context.meters().slow();
        }
        if (slow || underWay.get() > BUSY) {
            if (source != null && stopped.add(source)) {
                source.hold(endpoint);
            }
        } else {
            relax();
        }
    }

    /** Lets everybody go on when nothing is the matter any more. */
    void relax() {
        if (!slow && !stopped.isEmpty() && underWay.get() < BUSY / 2) {
            letGo();
        }
    }

    /** The peer reads again, or is gone: everybody goes on. */
    void end() {
        slow = false;
        excess = 0;
        letGo();
    }

    void letGo() {
        for (Source source : stopped) {
            source.release(endpoint);
        }
        stopped.clear();
    }

    /** What the stream ends with when its peer has not read for longer than {@link SessionLimits#slowReader}; else null. */
    @Nullable
    StreamError overdue(long now) {
        if (!slow || now - since <= context.limits().slowReader().toNanos()) {
            return null;
        }
        context.meters().slowClosed();
        return StreamError.of(
                StreamError.Condition.RESOURCE_CONSTRAINT,
                "nothing was read from this stream for "
                        + context.limits().slowReader().toSeconds() + " s");
    }
}
