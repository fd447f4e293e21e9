package org.trestle.xmpp.sm;

import java.time.Duration;
import java.time.Instant;
import java.util.BitSet;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.SessionAttribute;

/**
 * The state of a session that has lost its connection, but whose client can be woken, for example by a push
 * notification. Such a session stays resumable for days, so its queue is compacted as it grows. Confined to the
 * session's event loop.
 */
final class PushHibernatedSessionState {
    /**
     * When the session lost its connection, in Unix seconds. It is replicated, so that a move to another node does not
     * restart the timeout.
     */
    private static final SessionAttribute<Long> SINCE =
            SessionAttribute.of("sleeping-since", -1L, Long::valueOf, String::valueOf);

    /** The queue is compacted when it has grown by this many stanzas and by a quarter, which keeps the total cost linear. */
    private static final int MIN_GROWTH = 32;

    private final ResumableStream stream;

    /**
     * The number of stanzas that were queued when the connection was lost. The client may have received them, so
     * compaction must not remove them, which would shift the XEP-0198 count.
     */
    private final int possiblyReceived;

    private int sizeAfterCompaction;

    PushHibernatedSessionState(ResumableStream stream) {
        this.stream = stream;
        this.possiblyReceived = stream.unacknowledged().size();
        this.sizeAfterCompaction = possiblyReceived;
    }

    /**
     * Returns how much longer the disconnected session stays resumable. The timeout starts now, unless it has already
     * started on another node from which the session has moved here.
     */
    Duration remaining(Duration timeout, Instant now) {
        ClientSession session = stream.session();
        if (session.get(SINCE) < 0) {
            session.set(SINCE, now.getEpochSecond());
        }
        Duration elapsed = Duration.ofSeconds(Math.max(0, now.getEpochSecond() - session.get(SINCE)));
        return elapsed.compareTo(timeout) < 0 ? timeout.minus(elapsed) : Duration.ZERO;
    }

    /** Clears the recorded time of disconnection, because the client has resumed its session. */
    static void end(ClientSession session) {
        if (session.get(SINCE) >= 0) {
            session.set(SINCE, -1L);
        }
    }

    /**
     * Removes obsolete stanzas from the queue if it has grown enough since the last compaction. A full queue is
     * compacted sooner, because the session ends if it stays full.
     */
    void queueGrew() {
        UnacknowledgedQueue queue = stream.unacknowledged();
        int growth = queue.size() - sizeAfterCompaction;
        if (growth < MIN_GROWTH || (growth < sizeAfterCompaction / 4 && !stream.isQueueFull())) {
            return;
        }
        BitSet obsolete = ObsoleteQueuedStanzaFinder.obsolete(queue.all(), queue.size() - possiblyReceived);
        if (!obsolete.isEmpty()) {
            queue.removeUnsent(obsolete);
            stream.replication().removeUnsent(obsolete);
        }
        sizeAfterCompaction = queue.size();
    }
}
