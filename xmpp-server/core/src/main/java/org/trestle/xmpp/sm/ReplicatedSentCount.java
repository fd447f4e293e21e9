package org.trestle.xmpp.sm;

import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.SessionAttribute;

/**
 * Remembers how many stanzas a moved session's replica had recorded as sent, until the client resumes. A client that reports
 * more has received stanzas that its failed node could no longer replicate. Its count must not acknowledge the stanzas that
 * were queued since, because they have never been sent. Methods run on the session's event loop.
 */
public final class ReplicatedSentCount {
    private static final long NONE = -1;
    private static final SessionAttribute<Long> COUNT =
            SessionAttribute.of("replicated-sent-count", NONE, Long::valueOf, String::valueOf);

    private ReplicatedSentCount() {}

    /** Stores the count, unless the client has not resumed since an earlier move. */
    public static void remember(ClientSession session, int count) {
        if (session.get(COUNT) == NONE) {
            session.attributes().put(COUNT, Integer.toUnsignedLong(count));
        }
    }

    /**
     * Applies the count of a resuming client, and forgets the stored one. Returns false if none is stored. Otherwise the
     * caller must replicate the whole session.
     */
    public static boolean apply(ClientSession session, int clientCount) {
        long count = session.get(COUNT);
        if (count == NONE) {
            return false;
        }
        session.attributes().put(COUNT, NONE);
        ResumableStream.of(session).unacknowledged().acknowledgeAtMost((int) count, clientCount);
        return true;
    }
}
