package org.trestle.feature.connector;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.xmpp.component.ConnectorNote;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.lease.LeaseAddress;
import org.trestle.xmpp.placement.Pools;

/**
 * Names each address at which two programs or connectors claim one name, for as long as they do. Thread-safe.
 *
 * <p>The cases are a connector with the name of an active one, two standbys with one name, two programs that keep replacing each other at one
 * connector, and a direct connection beside the holder of the lease. Direct connections from several addresses raise no alarm, because they
 * may be the spare connections of one program.
 */
final class NameConflictAlarms implements AlarmTracker.Source {
    static final String TYPE = "xmppNameConflict";

    /** A connector that has restarted or moved meets its own former session for less than this time. */
    static final Duration DELAY = Duration.ofSeconds(30);

    private final Pools pools;
    private final Supplier<List<ConnectorNote>> notes;
    private final LastingAlarms lasting;
    private final Map<String, Instant> contestedSince = new HashMap<>();

    /** @param notes those of this node */
    NameConflictAlarms(Pools pools, Supplier<List<ConnectorNote>> notes) {
        this.pools = pools;
        this.notes = notes;
        lasting = new LastingAlarms(DELAY, pools.timers());
    }

    @Override
    public List<Alarm> now() {
        List<Alarm> alarms = new ArrayList<>();
        List<ConnectorNote> current = List.of();
        if (pools.cluster().serving()) {
            pools.leases().all().forEach((address, lease) -> {
                checkNames(LeaseAddress.jidOf(address), lease, alarms);
                checkStandbys(LeaseAddress.jidOf(address), lease, alarms);
            });
            current = notes.get();
            current.forEach(note -> checkDirect(note, alarms));
        }
        return Stream.concat(lasting.filter(alarms).stream(), contested(current).stream())
                .toList();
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

    private static void checkStandbys(String address, Lease lease, List<Alarm> alarms) {
        Map<String, String> hostsByName = new HashMap<>();
        for (Lease.Instance standby : lease.standbyInstances()) {
            String otherHost = hostsByName.putIfAbsent(standby.name(), standby.host());
            if (otherHost != null) {
                alarms.add(new Alarm(
                        TYPE,
                        address + ' ' + standby.name(),
                        "warning",
                        "several connectors of " + address + " have the name " + standby.name() + "; they wait at "
                                + otherHost + " and " + standby.host(),
                        "give each connector its own trestle.connector.instance, and restart the renamed one"));
            }
        }
    }

    /** A note outlives its conflict, so the delay is measured from the first replacement to the latest one. */
    private List<Alarm> contested(List<ConnectorNote> current) {
        List<ConnectorNote> contested = current.stream()
                .filter(note -> note.kind() == ConnectorNote.Kind.CONTESTED)
                .toList();
        List<Alarm> alarms = new ArrayList<>();
        synchronized (contestedSince) {
            contestedSince
                    .keySet()
                    .retainAll(contested.stream().map(NameConflictAlarms::about).toList());
            for (ConnectorNote note : contested) {
                Instant first = contestedSince.computeIfAbsent(about(note), key -> note.at());
                if (!note.at().isBefore(first.plus(DELAY))) {
                    alarms.add(new Alarm(
                            TYPE,
                            about(note),
                            "error",
                            "several programs connect as " + note.address() + " to the connector " + note.instance()
                                    + " at " + note.host() + ", and keep replacing each other",
                            "stop all but one, or give each its own name or its own connector"));
                }
            }
        }
        return alarms;
    }

    private static String about(ConnectorNote note) {
        return note.address() + ' ' + note.instance();
    }

    /** Direct connections alone are no conflict, because a bridge may keep spare ones. */
    private void checkDirect(ConnectorNote note, List<Alarm> alarms) {
        String address = note.address();
        Lease.Holder holder = pools.leases().of(address).holder();
        if (note.kind() == ConnectorNote.Kind.DIRECT && holder != null) {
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
