package org.trestle.xmpp.handover;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.placement.AddressHome.Protection;
import org.trestle.xmpp.placement.PoolInstance;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * Deletes the seats, direct sessions and settings that no instance needs any more. The node with a bridge's connection does this, or every node if there is none.
 *
 * @param isHeld whether the presence from an instance of a call is still valid
 */
record CallRecordCleaner(
        Pools pools, CallRecordStore records, BridgeInstances instances, BiPredicate<Jid, String> isHeld) {
    static final Duration INTERVAL = Duration.ofSeconds(30);

    /** An instance that is still working this long after a stanza was sent to it has read that stanza. */
    static final Duration READ_TIME = Duration.ofMinutes(2);

    /** How long a departure is kept for an instance that is not waiting as a standby. */
    private static final Duration RETENTION = Duration.ofDays(30);

    private static final Duration RETENTION_WHEN_FULL = Duration.ofHours(1);

    void run() {
        if (!pools.cluster().serving()) {
            return;
        }
        Duration retention = records.size() > CallRecordStore.MAX_ROWS / 2 ? RETENTION_WHEN_FULL : RETENTION;
        for (CallRecord call : records.all("")) {
            ComponentConnectionEntry connection = instances.connection(call.call);
            if (connection == null || connection.node().equals(pools.cluster().self())) {
                records.update(call.call, current -> clean(current, retention));
            }
        }
        records.addresses().stream()
                .filter(this::hasNoHome)
                .forEach(room -> records.update(room, current -> {
                    boolean isIdle = current.seats().isEmpty() && current.directSessions.isEmpty();
                    if (isIdle && hasNoHome(room) && current.settings().protection() != Protection.PERSISTENT) {
                        current.forgetSettings();
                    }
                }));
    }

    private boolean hasNoHome(Jid room) {
        return pools.homes().find(room) == null && pools.placements().find(room) == null;
    }

    private void clean(CallRecord call, Duration retention) {
        String domain = call.call.domain();
        call.directSessions
                .values()
                .removeIf(each -> each.hasPeerGone(pools.cluster())
                        || each.hasExpired(pools.timers().confirmedNow())
                        || !pools.isPool(domain)
                        || (instances.ownLease(domain, each.instance()) == null
                                && pools.placements().find(call.call) == null));
        if (!instances.isEnabled(domain)) {
            call.seats().clear();
            return;
        }
        Lease lease = instances.leaseOf(call.call);
        Lease.Holder holder = lease.holder();
        Instant now = pools.timers().confirmedNow();
        Instant readLimit = now.minus(READ_TIME);
        Stream<Lease.Holder> holders = pools.isPool(domain)
                ? pools.instances(domain).stream().map(PoolInstance::holder)
                : Stream.ofNullable(call.isOpenAt(instances.holder(call.call)) ? holder : null);
        List<String> working =
                holders.flatMap(each -> nameIfWorking(each, readLimit)).toList();
        List<String> standbys =
                lease.standbyInstances().stream().map(Lease.Instance::name).toList();
        call.expireRequests(readLimit);
        for (Seat seat : call.seats()) {
            if (seat.state != Seat.State.LEFT) {
                if (instances.hasSessionEnded(seat) || (holder == null && !isHeld.test(call.call, seat.instance))) {
                    call.onDeparture(seat.user);
                }
            } else if (seat.changed.isBefore(readLimit)) {
                boolean hasExpired = seat.changed.isBefore(now.minus(retention));
                seat.knownTo.removeIf(name -> working.contains(name) || (hasExpired && !standbys.contains(name)));
            }
        }
        call.seats()
                .removeIf(seat -> seat.state == Seat.State.LEFT
                        && seat.knownTo.isEmpty()
                        && seat.changed.isBefore(readLimit)
                        && !hasPresenceIn(call.call, seat));
    }

    /** Returns the name of an instance that has had its lease since before {@code readLimit}, and whose program works. */
    private static Stream<String> nameIfWorking(Lease.Holder holder, Instant readLimit) {
        boolean works = holder.since().isBefore(readLimit)
                && !holder.isOverdue()
                && !holder.isUnresponsive()
                && holder.program() != ProgramState.STARTING;
        return works ? Stream.of(holder.instance().name()) : Stream.empty();
    }

    /** A user whom the bridge has removed may never withdraw its presence. Only the seat then tells {@link CallParticipants} that it has left. */
    private boolean hasPresenceIn(Jid call, Seat seat) {
        Binding session = instances.bindingOf(seat.user);
        return session != null
                && SessionAvailabilityCodec.components(session).stream()
                        .anyMatch(each -> each.bare().equals(call));
    }
}
