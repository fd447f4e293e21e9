package org.trestle.feature.connector;

import java.util.List;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.time.Timers;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;

/** Names each address that has had a standby, and has only its active instance now. Thread-safe. */
public record MissingStandbyAlarms(ConnectorLeases leases, Timers timers) implements AlarmTracker.Source {
    static final String TYPE = "xmppStandbyMissing";

    @Override
    public List<Alarm> now() {
        return leases.all().entrySet().stream()
                .filter(each -> each.getValue().hasLostStandby(timers.now()))
                .map(each -> alarm(each.getKey()))
                .toList();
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
