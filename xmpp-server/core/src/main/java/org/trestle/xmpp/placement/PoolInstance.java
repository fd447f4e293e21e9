package org.trestle.xmpp.placement;

import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.BridgeDrains.Drain;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.xmpp.lease.Lease;

/**
 * A connected instance of a pool.
 *
 * @param connection the connection that receives its stanzas, or null while it has none
 * @param isReady whether nothing suggests that it would leave a new stanza unanswered
 */
public record PoolInstance(
        Lease.Holder holder, @Nullable ComponentConnectionEntry connection, Drain drain, boolean isReady) {
    public String name() {
        return holder.instance().name();
    }

    public String session() {
        return holder.session();
    }

    public boolean acceptsCalls() {
        return isReady && drain == Drain.NONE;
    }

    /** @param failures ranks the instance among those that are ready; a lower number is better */
    public HostSelector.Candidate<PoolInstance> withCalls(long calls, int failures) {
        return new HostSelector.Candidate<>(this, drain, isReady ? failures : Integer.MAX_VALUE, calls);
    }
}
