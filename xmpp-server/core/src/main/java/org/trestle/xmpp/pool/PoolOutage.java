package org.trestle.xmpp.pool;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.ReplicatedStateMemoryUsage;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.xmpp.placement.HostSelector;
import org.trestle.xmpp.placement.PoolInstance;
import org.trestle.xmpp.placement.Pools;

/** Why a pool cannot serve a new call. */
public enum PoolOutage {
    NO_INSTANCE("no instance is connected"),
    ALL_DRAINED("every connected instance is drained"),
    NONE_READY("every instance that is not drained is starting, unresponsive or unreachable"),
    ALL_REFUSING("the program of every available instance has refused its latest new calls"),
    STATE_FULL("the replicated state's share for rooms is full");

    private final String reason;

    PoolOutage(String reason) {
        this.reason = reason;
    }

    public String reason() {
        return reason;
    }

    /** Asks the rule that places the calls. Returns null if it chooses an instance that works. */
    public static @Nullable PoolOutage of(Pools pools, String domain) {
        List<PoolInstance> instances = pools.instances(domain);
        PoolInstance chosen = HostSelector.forNewCall(
                instances.stream().map(each -> each.withCalls(0, 0)).toList());
        if (chosen == null) {
            return instances.isEmpty() ? NO_INSTANCE : ALL_DRAINED;
        }
        if (!chosen.isReady()) {
            return NONE_READY;
        }
        // Tables.admits applies the same test, but would count this question as a refusal.
        ReplicatedStateMemoryUsage.Part share = pools.cluster().tables().use(StateBudgets.STATE_ROOMS);
        if (share.limit() > 0 && share.bytes() >= Priority.ACCOUNT.shareOf(share.limit())) {
            return STATE_FULL;
        }
        return instances.stream()
                        .filter(PoolInstance::acceptsCalls)
                        .allMatch(each -> pools.health().refusesCalls(each.session()))
                ? ALL_REFUSING
                : null;
    }
}
