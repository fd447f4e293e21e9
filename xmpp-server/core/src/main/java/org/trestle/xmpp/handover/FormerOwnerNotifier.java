package org.trestle.xmpp.handover;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.Pools;

/**
 * Sends an instance of a pool the departures of the participants that it may still have in memory, but whose calls it has lost. That
 * happens after a move, and when a program returns from a failure. The instance's reactions are fenced. The node with its connection
 * does this. Thread-safe.
 */
final class FormerOwnerNotifier implements ClusterSessionDirectory.Listener {
    /** A program that closes its stream has read what it was sent this long before. */
    private static final Duration READ_TIME = Duration.ofSeconds(1);

    private record Task(String session, Jid call) {}

    private final BridgeInstances instances;
    private final Pools pools;
    private final CallRecordStore records;
    private final Endpoints endpoints;
    private final BiConsumer<ComponentConnectionEntry, Stanza> writer;
    private final Set<String> changedSessions = ConcurrentHashMap.newKeySet();
    private final Set<Task> tasks = ConcurrentHashMap.newKeySet();

    FormerOwnerNotifier(
            BridgeInstances instances,
            CallRecordStore records,
            Endpoints endpoints,
            BiConsumer<ComponentConnectionEntry, Stanza> writer) {
        this.instances = instances;
        this.pools = instances.pools();
        this.records = records;
        this.endpoints = endpoints;
        this.writer = writer;
    }

    @Override
    public void attached(ComponentConnectionEntry connection) {
        String session = ConnectorSessions.sessionOf(connection.domain(), connection.connection());
        if (pools.isPool(connection.domain()) && ConnectorSessions.isSession(session)) {
            changedSessions.add(session);
        }
    }

    /** What was written to the connection may have been lost with it. */
    @Override
    public void detached(ComponentConnectionEntry connection, ClusterSessionDirectory.Cause cause) {
        attached(connection);
    }

    /** The call's former owner may be alive, or its program may have connected again before the call has moved. */
    void onMoved(CallPlacement placement) {
        String former = placement.formers().get(0).instance().name();
        pools.instances(placement.call().domain()).stream()
                .filter(each ->
                        each.name().equals(former) && placement.changed().equals(placement.since()))
                .forEach(each -> tasks.add(new Task(each.session(), placement.call())));
    }

    /** Called about once a second while this node serves. */
    void tick() {
        for (String session : List.copyOf(changedSessions)) {
            changedSessions.remove(session);
            if (pools.localConnectionOf(session) != null) {
                records.all(ConnectorSessions.domainOf(session))
                        .forEach(each -> tasks.add(new Task(session, each.call)));
            }
        }
        for (Task task : List.copyOf(tasks)) {
            tasks.remove(task);
            if (!tryNotify(task)) {
                tasks.add(task);
            }
        }
    }

    /** Returns false while the call has not arrived at its successor, because it may yet return to this instance. */
    private boolean tryNotify(Task task) {
        ComponentConnectionEntry connection = pools.localConnectionOf(task.session);
        CallRecord record = connection == null ? null : records.find(task.call);
        CallPlacement placement = pools.placements().find(task.call);
        if (connection == null || record == null) {
            return true;
        }
        if (placement != null && placement.session().equals(task.session)) {
            Endpoint bridge = endpoints.get(connection.connection());
            // A call with a former owner gets these departures from its replay.
            if (bridge != null && placement.formers().isEmpty()) {
                bridge.runLater(() -> notifyOfEarlierCall(task, connection));
            }
            return true;
        }
        String owner = instances.holder(task.call);
        if (placement != null
                && (owner.equals(BridgeInstances.NONE)
                        || (!placement.formers().isEmpty() && !record.isCompleteAt(owner)))) {
            return false;
        }
        sendDepartures(task, connection, record.seats().stream());
        return true;
    }

    /** A new call has begun on the instance first. This runs on the connection's event loop, so no join can precede its departure unseen. */
    private void notifyOfEarlierCall(Task task, ComponentConnectionEntry connection) {
        if (records.isUpdating(task.call)) {
            tasks.add(task);
            return;
        }
        CallRecord record = records.find(task.call);
        if (record != null) {
            sendDepartures(task, connection, record.seats().stream().filter(seat -> seat.state == Seat.State.LEFT));
        }
    }

    private void sendDepartures(Task task, ComponentConnectionEntry connection, Stream<Seat> seats) {
        Lease lease = pools.leases().of(task.call.domain(), task.session);
        Lease.Holder holder = lease.holder();
        if (holder != null) {
            boolean hasOwned = instances.endOf(task.call, instances.idAt(task.call, task.session)) != null;
            seats.filter(seat -> seat.knownTo.contains(holder.instance().name())
                            && (hasOwned || mayHaveMissedDeparture(seat, lease, task.session)))
                    .forEach(seat ->
                            writer.accept(connection, Presence.of(Presence.Type.UNAVAILABLE, seat.user, seat.address)));
        }
    }

    private static boolean mayHaveMissedDeparture(Seat seat, Lease lease, String session) {
        if (lease.history().isEmpty() || seat.instance.equals(BridgeInstances.idOf(session))) {
            return false;
        }
        return seat.state != Seat.State.LEFT
                || lease.history().stream()
                        .anyMatch(ending -> ending.cause() != Lease.Cause.CLOSED
                                || seat.changed.isAfter(ending.time().minus(READ_TIME)));
    }
}
