package org.trestle.feature.connector;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.time.Timers;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.lease.LeaseAddress;

/** Names each address whose program hangs behind its connector, also if a standby has replaced it. Thread-safe. */
public record UnresponsiveProgramAlarms(ConnectorLeases leases, Timers timers) implements AlarmTracker.Source {
    static final String TYPE = "xmppProgramUnresponsive";

    /** How long a replaced instance is reported unless it returns. A connector in a container may return under another name. */
    private static final Duration REPLACED_TIME = Duration.ofMinutes(15);

    @Override
    public List<Alarm> now() {
        return leases.all().entrySet().stream()
                .flatMap(each -> alarmOf(each.getKey(), each.getValue()).stream())
                .toList();
    }

    private Optional<Alarm> alarmOf(String address, Lease lease) {
        Lease.Holder holder = lease.holder();
        if (holder != null && holder.isUnresponsive()) {
            return Optional.of(alarm(
                    address,
                    holder.instance(),
                    "error",
                    LeaseAddress.isInPool(address) ? "no other instance has taken over" : "no standby has taken over"));
        }
        Set<Lease.Instance> returned = new HashSet<>(lease.standbyInstances());
        if (holder != null) {
            returned.add(holder.instance());
        }
        for (Lease.Ending ending : lease.history()) {
            if (returned.add(ending.instance())
                    && ending.cause() == Lease.Cause.UNRESPONSIVE
                    && ending.time().plus(REPLACED_TIME).isAfter(timers.now())) {
                return Optional.of(
                        alarm(address, ending.instance(), holder == null ? "error" : "warning", "is no longer active"));
            }
        }
        return Optional.empty();
    }

    private static Alarm alarm(String address, Lease.Instance instance, String severity, String consequence) {
        return new Alarm(
                TYPE,
                address,
                severity,
                "the program of " + LeaseAddress.jidOf(address) + " on " + instance.name() + " at " + instance.host()
                        + " has stopped answering, and " + consequence,
                "restart that program, and check \"xmpp callbridge status " + LeaseAddress.jidOf(address) + "\"");
    }
}
