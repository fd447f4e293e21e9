package org.trestle.xmpp.pool;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.BridgeDrains.Drain;
import org.trestle.xmpp.handover.CallParticipants;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.lease.LeaseAddress;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.Pools;

/**
 * The state of one instance of a pool, for the operator.
 *
 * @param holder null if the instance is not connected
 * @param ending how its last session has ended, or null
 * @param calls the calls that have participants, or an admitted guest who has yet to join
 */
public record PoolReport(
        String name,
        Lease.@Nullable Holder holder,
        Lease.@Nullable Ending ending,
        State state,
        Drain drain,
        int calls,
        int participants) {
    public enum State {
        ACTIVE,
        STARTING,
        /** New calls avoid the instance, because it has failed some that the others serve. */
        SUSPECTED,
        DRAINING,
        /** The instance is draining, and has no call left. */
        DRAINED,
        UNRESPONSIVE,
        UNREACHABLE,
        DISCONNECTED;

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Returns the instances that are connected, are drained, or have been connected within the last day, in the order of their names. */
    public static List<PoolReport> of(Pools pools, String domain) {
        Map<String, Lease> leases = new TreeMap<>();
        pools.drains().instancesOf(domain).forEach(name -> leases.put(name, Lease.UNUSED));
        pools.leases().poolOf(domain).forEach((address, lease) -> leases.put(LeaseAddress.instanceOf(address), lease));
        CallParticipants participants = CallParticipants.of(pools.cluster(), domain);
        Map<String, List<CallPlacement>> calls = pools.placements().all(domain).stream()
                .filter(each -> each.state() != CallPlacement.State.IDLE || participants.count(each.call()) > 0)
                .collect(Collectors.groupingBy(CallPlacement::owner));
        List<PoolReport> all = new ArrayList<>();
        leases.forEach((name, lease) -> {
            List<CallPlacement> own = calls.getOrDefault(name, List.of());
            Drain drain = pools.drains().of(domain, name);
            Lease.Ending ending = lease.history().stream().findFirst().orElse(null);
            State state = stateOf(pools, domain, lease.holder(), drain, own.size());
            int users = own.stream()
                    .mapToInt(each -> participants.count(each.call()))
                    .sum();
            all.add(new PoolReport(name, lease.holder(), ending, state, drain, own.size(), users));
        });
        return all;
    }

    private static State stateOf(Pools pools, String domain, Lease.@Nullable Holder holder, Drain drain, int calls) {
        if (holder == null) {
            return State.DISCONNECTED;
        }
        if (pools.connectionOf(holder.session()) == null) {
            return State.UNREACHABLE;
        }
        if (holder.isUnresponsive()) {
            return State.UNRESPONSIVE;
        }
        if (!pools.works(domain, holder)) {
            return State.STARTING;
        }
        if (drain == Drain.NONE && pools.health().isSuspected(holder.session(), pools.instances(domain))) {
            return State.SUSPECTED;
        }
        return drain == Drain.NONE ? State.ACTIVE : calls > 0 ? State.DRAINING : State.DRAINED;
    }
}
