package org.trestle.feature.connector;

import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.text.NameLists;
import org.trestle.xmpp.handover.ProtectedRooms;
import org.trestle.xmpp.handover.ProtectedRooms.Dependent;
import org.trestle.xmpp.placement.Pools;

/**
 * Names the rooms of a pool that are known to wait for their home, in one alarm for each home. Thread-safe.
 *
 * <p>A room with an incomplete record counts as certain only after an attempt to move it has failed.
 */
final class WaitingRoomAlarms implements AlarmTracker.Source {
    static final String TYPE = "xmppRoomsWaiting";

    /** A scan decodes the records of all rooms, so its result is reused for this time. */
    private static final Duration SCAN_INTERVAL = Duration.ofSeconds(5);

    private static final int MAX_NAMED_ROOMS = 5;

    private final Pools pools;
    private final CallBridges bridges;
    private final Supplier<List<String>> domains;
    private final LastingAlarms lasting;
    private final Object lock = new Object();
    private List<Alarm> scanned = List.of();
    private @Nullable Long scanNanos;

    /** @param domains the served domains */
    WaitingRoomAlarms(Pools pools, CallBridges bridges, Supplier<List<String>> domains) {
        this.pools = pools;
        this.bridges = bridges;
        this.domains = domains;
        lasting = new LastingAlarms(PoolOutageAlarms.DELAY, pools.timers());
    }

    @Override
    public List<Alarm> now() {
        synchronized (lock) {
            long now = pools.timers().nanos();
            if (scanNanos == null || now - scanNanos >= SCAN_INTERVAL.toNanos()) {
                scanNanos = now;
                // Without a quorum the leases are stale, and another alarm reports the cause.
                scanned = pools.cluster().serving() ? scan() : List.of();
            }
            return lasting.filter(scanned);
        }
    }

    private List<Alarm> scan() {
        List<String> addresses = bridges.componentNames().stream()
                .filter(bridges::isPool)
                .flatMap(name -> ComponentAddresses.all(name, domains.get()).stream())
                .toList();
        return new ProtectedRooms(pools, addresses)
                .waiting().stream()
                        .filter(Dependent::isCertain)
                        .collect(Collectors.groupingBy(WaitingRoomAlarms::subjectOf, TreeMap::new, Collectors.toList()))
                        .values()
                        .stream()
                        .map(WaitingRoomAlarms::alarm)
                        .toList();
    }

    private static String subjectOf(Dependent room) {
        return (room.room().domain() + " " + room.home()).strip();
    }

    private static Alarm alarm(List<Dependent> rooms) {
        Dependent first = rooms.get(0);
        String address = first.room().domain();
        String names =
                NameLists.abbreviate(rooms, MAX_NAMED_ROOMS, each -> each.room().toString());
        return new Alarm(
                TYPE,
                subjectOf(first),
                "warning",
                "these rooms wait for "
                        + (first.home().isEmpty() ? "an unknown instance" : "the instance " + first.home())
                        + ", because no other one can get all of their settings: " + names,
                "start or undrain that instance; if it is lost for good, run \"xmpp callbridge retire-standby "
                        + address + "\"");
    }
}
