package org.trestle.xmpp.handover;

import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ReadSet;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * Accounts for everybody in the calls of one instance during a planned handover. The records alone cannot do that, because they lack
 * the users whom a handover never takes back. Not thread-safe.
 */
public final class HandoverCensus {
    public record Participant(Jid call, Jid user) {}

    /**
     * A participant as last seen on the instance.
     *
     * @param obstacle why it will be removed, or null if nothing is known to prevent its handover
     */
    private record Before(@Nullable HandoverOutcome obstacle, String outcomeInstance) {}

    private final Pools pools;
    private final BridgeInstances instances;
    private final List<String> domains;
    private final Set<String> sessions;
    private final Set<Jid> calls = new HashSet<>();
    private final Map<Participant, Before> expected = new HashMap<>();

    /** The outcomes are kept here, because a seat is deleted soon after its user has left. */
    private final Map<Participant, HandoverOutcome> decided = new HashMap<>();

    /** Those who were last seen waiting while no instance had their call. If they vanish, their call has ended. */
    private final Set<Participant> stranded = new HashSet<>();

    private Map<Jid, CallRecord> records = Map.of();

    /** @param sessions those that the instance has, one for each of its addresses */
    public HandoverCensus(Pools pools, Set<String> sessions) {
        this.pools = pools;
        this.instances = new BridgeInstances(pools, domain -> true);
        this.domains =
                sessions.stream().map(ConnectorSessions::domainOf).distinct().toList();
        this.sessions = sessions;
    }

    /** Counts the calls that the instance still has again, and returns what has become of all participants so far. */
    public HandoverReport update() {
        return ReadSet.untracked(this::count);
    }

    private HandoverReport count() {
        Map<Jid, Set<Jid>> users = new HashMap<>();
        records = new HashMap<>();
        for (String domain : domains) {
            users.putAll(CallParticipants.of(pools.cluster(), domain).byCall());
            CallRecordStore.read(pools.cluster().tables(), domain).forEach(each -> records.put(each.call, each));
        }
        // The owners are read last, so a call that is still on the instance was counted before its handover.
        Set<Jid> remaining = Stream.concat(
                        users.keySet().stream(), expected.keySet().stream().map(Participant::call))
                .distinct()
                .filter(this::isOnInstance)
                .collect(Collectors.toSet());
        expected.keySet().removeIf(each -> remaining.contains(each.call));
        remaining.forEach(
                call -> users.getOrDefault(call, Set.of()).forEach(user -> expect(new Participant(call, user))));

        calls.addAll(remaining);
        addLatecomers();
        return report(remaining);
    }

    /** Adds the users whom the instance has confirmed after the last count of their call. */
    private void addLatecomers() {
        for (CallRecord record : records.values()) {
            if (!isOnInstance(record.call) && (calls.contains(record.call) || !pools.isPool(record.call.domain()))) {
                String successor = instances.holder(record.call);
                for (Seat seat : record.seats()) {
                    Participant participant = new Participant(record.call, seat.user);
                    if (seat.isAwaitedBy(successor)) {
                        expected.putIfAbsent(participant, new Before(null, seat.outcomeInstance));
                    } else if (BridgeInstances.isInstance(successor) && seat.outcomeInstance.equals(successor)) {
                        expected.putIfAbsent(participant, new Before(null, BridgeInstances.NONE));
                    }
                }
            }
        }
    }

    private HandoverReport report(Set<Jid> remaining) {
        Map<HandoverOutcome, Integer> outcomes = new EnumMap<>(HandoverOutcome.class);
        int waiting = 0;
        for (Map.Entry<Participant, Before> each : expected.entrySet()) {
            if (remaining.contains(each.getKey().call) || isUndecided(each.getKey())) {
                waiting++;
                if (instances.leaseOf(each.getKey().call).holder() == null) {
                    stranded.add(each.getKey());
                } else {
                    stranded.remove(each.getKey());
                }
            } else {
                HandoverOutcome outcome = outcomeOf(each.getKey(), each.getValue());
                if (outcome != null) {
                    outcomes.merge(outcome, 1, Integer::sum);
                }
            }
        }
        return new HandoverReport(outcomes, waiting);
    }

    /** Returns the participants that a handover is known to remove, as of the last update. A join in flight is among them. */
    public Map<Participant, HandoverOutcome> obstacles() {
        Map<Participant, HandoverOutcome> all = new HashMap<>();
        expected.forEach((participant, before) -> {
            if (before.obstacle != null) {
                all.put(participant, before.obstacle);
            }
        });
        return all;
    }

    private boolean isOnInstance(Jid call) {
        Lease.Holder owner = instances.leaseOf(call).holder();
        return owner != null && sessions.contains(CallPlacement.withoutRepetition(owner.session()));
    }

    private @Nullable Seat seatOf(Participant participant) {
        CallRecord record = records.get(participant.call);
        return record == null ? null : record.seat(participant.user);
    }

    private void expect(Participant participant) {
        Seat seat = seatOf(participant);
        if (seat != null && seat.state != Seat.State.LEFT) {
            expected.put(participant, new Before(obstacleOf(participant.call, seat), seat.outcomeInstance));
        } else if (seat == null
                && !waitsForDirectSession(participant.call)
                && presenceOf(participant)
                        .anyMatch(address -> address.resource() != null || pools.isPool(address.domain()))) {
            // Presence for a bare JID can be a join. Outside a pool, it is more likely that for a gateway's contact.
            expected.put(participant, new Before(HandoverOutcome.UNRECORDED, BridgeInstances.NONE));
        }
    }

    /** Such a call ends on its instance instead of moving. */
    private boolean waitsForDirectSession(Jid call) {
        CallRecord record = records.get(call);
        return record != null && !record.directSessions.isEmpty();
    }

    private @Nullable HandoverOutcome obstacleOf(Jid call, Seat seat) {
        if (!seat.isPresent()) {
            return HandoverOutcome.UNCONFIRMED;
        }
        if (!seat.isLocal) {
            return HandoverOutcome.NOT_REPEATABLE;
        }
        return Objects.requireNonNull(records.get(call)).settings().hasGaps ? HandoverOutcome.NOT_RESTORED : null;
    }

    /** Returns the addresses in the call that have the user's directed presence. */
    private Stream<Jid> presenceOf(Participant participant) {
        return Stream.ofNullable(instances.bindingOf(participant.user))
                .flatMap(session -> SessionAvailabilityCodec.components(session).stream())
                .filter(address -> address.bare().equals(participant.call));
    }

    private boolean isUndecided(Participant participant) {
        Seat seat = seatOf(participant);
        CallRecord record = records.get(participant.call);
        return seat != null
                && record != null
                && HandoverReport.isUndecided(record, seat, instances.holder(record.call));
    }

    /** Returns null for a user who has left voluntarily, or whose own join has reached the successor. */
    private @Nullable HandoverOutcome outcomeOf(Participant participant, Before before) {
        Seat seat = seatOf(participant);
        if (seat != null
                && !seat.outcomeInstance.equals(before.outcomeInstance)
                && !seat.outcomeInstance.equals(BridgeInstances.NONE)) {
            decided.put(participant, seat.outcome);
        }
        if (decided.containsKey(participant)) {
            return decided.get(participant);
        }
        if (seat != null && seat.instance.equals(instances.holder(participant.call))) {
            return null;
        }
        if (before.obstacle != null) {
            return before.obstacle;
        }
        return stranded.contains(participant)
                        || presenceOf(participant).findAny().isPresent()
                ? HandoverOutcome.NOT_REPEATABLE
                : null;
    }
}
