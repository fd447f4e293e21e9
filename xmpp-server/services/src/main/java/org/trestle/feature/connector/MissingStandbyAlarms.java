package org.trestle.feature.connector;

import java.time.Instant;
import java.util.List;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.base.time.Timers;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.lease.LeaseAddress;
import org.trestle.xmpp.placement.Pools;

/** Names each address that has had a standby, or several instances in its pool, and has only one instance now. Thread-safe. */
public record MissingStandbyAlarms(Pools pools, Timers timers) implements AlarmTracker.Source {
    static final String TYPE = "xmppStandbyMissing";

    @Override
    public List<Alarm> now() {
        return pools.leases().all().entrySet().stream()
                .filter(each -> LeaseAddress.isInPool(each.getKey())
                        ? hasLeftOneInstance(each.getKey(), each.getValue())
                        : each.getValue().hasLostStandby(timers.now()))
                .map(each -> LeaseAddress.jidOf(each.getKey()))
                .distinct()
                .map(MissingStandbyAlarms::alarm)
                .toList();
    }

    /** An operator who has drained an instance knows that it is away. */
    private boolean hasLeftOneInstance(String address, Lease lease) {
        String domain = LeaseAddress.jidOf(address);
        Instant limit = timers.now().minus(Lease.STANDBY_RETURN_TIME);
        return !lease.isInUse()
                && lease.history().stream().allMatch(each -> each.time().isBefore(limit))
                && pools.instances(domain).size() == 1
                && pools.drains().of(domain, LeaseAddress.instanceOf(address)) == BridgeDrains.Drain.NONE;
    }

    private static Alarm alarm(String address) {
        return new Alarm(
                TYPE,
                address,
                "warning",
                address + " has had no standby for at least " + Lease.STANDBY_RETURN_TIME.toSeconds()
                        + " s, so the failure of its active instance would interrupt it",
                "check the standby's program, connector and host; if it is retired, run \"xmpp callbridge retire-standby "
                        + address + "\"");
    }
}
