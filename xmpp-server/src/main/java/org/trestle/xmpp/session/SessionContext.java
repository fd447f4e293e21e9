package org.trestle.xmpp.session;

import java.util.function.LongSupplier;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.stream.LoginWatch;

/**
 * What every endpoint of a node shares.
 *
 * @param position how far this node knows the directory, see {@link org.trestle.cluster.api.Directory#position}
 */
public record SessionContext(
        Switchboard switchboard,
        PresenceRules rules,
        Nonzas nonzas,
        SessionLimits limits,
        Timers timers,
        LongSupplier position,
        SessionMeters meters,
        LoginWatch logins,
        Copies copies,
        PeerPriorities priorities,
        SessionMemory memory) {

    /** Monotonic time, for intervals. */
    public long nanos() {
        return timers.nanos();
    }
}
