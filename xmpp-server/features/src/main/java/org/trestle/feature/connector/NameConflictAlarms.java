package org.trestle.feature.connector;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.xmpp.component.ConnectorNote;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.lease.LeaseAddress;
import org.trestle.xmpp.placement.Pools;

/** Names each address at which two programs or connectors claim one name, for as long as they do. Thread-safe. */
final class NameConflictAlarms implements AlarmTracker.Source {
    static final String TYPE = "xmppNameConflict";

    /** A connector that has restarted or moved meets its own former session for less than this time. */
    static final Duration DELAY = Duration.ofSeconds(30);

    private final Pools pools;
    private final Supplier<List<ConnectorNote>> notes;
    private final LastingAlarms lasting;

    /** @param notes those of this node */
    NameConflictAlarms(Pools pools, Supplier<List<ConnectorNote>> notes) {
        this.pools = pools;
        this.notes = notes;
        lasting = new LastingAlarms(DELAY, pools.timers());
    }

    @Override
    public List<Alarm> now() {
        List<Alarm> alarms = new ArrayList<>();
        if (pools.cluster().serving()) {
            pools.leases().all().forEach((address, lease) -> checkNames(LeaseAddress.jidOf(address), lease, alarms));
            notes.get().forEach(note -> check(note, alarms));
        }
        return lasting.filter(alarms);
    }

    private static void checkNames(String address, Lease lease, List<Alarm> alarms) {
        Lease.Holder holder = lease.holder();
        if (holder != null && !holder.isOverdue() && !lease.namesakes().isEmpty()) {
            String name = holder.instance().name();
            alarms.add(new Alarm(
                    TYPE,
                    address + ' ' + name,
                    "warning",
                    "several connectors of " + address + " have the name " + name + "; the one at "
                            + holder.instance().host() + " is active, and another waits at "
                            + lease.namesakes().get(0).host(),
                    "give each connector its own trestle.connector.instance, and restart the waiting one"));
        }
    }

    private void check(ConnectorNote note, List<Alarm> alarms) {
        String address = note.address();
        Lease.Holder holder = pools.leases().of(address).holder();
        if (note.kind() == ConnectorNote.Kind.CONTESTED) {
            alarms.add(new Alarm(
                    TYPE,
                    address + ' ' + note.instance(),
                    "error",
                    "several programs connect as " + address + " to the connector " + note.instance() + " at "
                            + note.host() + ", and keep replacing each other",
                    "stop all but one, or give each its own name or its own connector"));
        } else if (note.kind() == ConnectorNote.Kind.DIRECT && holder != null) {
            alarms.add(new Alarm(
                    TYPE,
                    address,
                    "error",
                    "a program at " + note.host() + " is connected as " + address + " without a connector, while "
                            + holder.instance().name() + " has the lease; only the newest connection gets the stanzas",
                    "stop that program, or let it connect through a connector, so that it becomes a standby"));
        }
    }
}
