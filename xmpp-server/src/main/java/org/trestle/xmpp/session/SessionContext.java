package org.trestle.xmpp.session;

import java.util.function.LongSupplier;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.stream.LoginListener;

/**
 * The dependencies that all endpoints of a node share.
 *
 * @param position the log index up to which this node has applied the directory; see
 *     {@link org.trestle.cluster.api.Directory#appliedIndex}
 */
public record SessionContext(
        StanzaRouter router,
        PresenceRules rules,
        NonzaHandler nonzas,
        SessionLimits limits,
        Timers timers,
        LongSupplier position,
        SessionMeters meters,
        LoginListener logins,
        SessionReplication replication,
        PeerPriorities priorities,
        SessionMemory memory) {

    /** Monotonic time, for intervals. */
    public long nanos() {
        return timers.nanos();
    }
}
