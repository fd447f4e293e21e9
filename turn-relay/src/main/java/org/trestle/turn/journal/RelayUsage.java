package org.trestle.turn.journal;

import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.trestle.turn.relay.AllocationView;
import org.trestle.turn.relay.DropReason;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.relay.RelayCounters;
import org.trestle.turn.relay.RelayCounters.Count;
import org.trestle.turn.relay.RelayRefusal;
import org.trestle.turn.relay.Transport;

/**
 * The usage statistics of a relay, for operators and monitoring. Counters start when the relay starts.
 *
 * @param clients the number of five-tuples that currently have an allocation
 * @param allocations the current allocations by the transport between client and relay
 * @param users the current usage by account name
 */
public record RelayUsage(
        int clients,
        Map<Transport, Integer> allocations,
        Map<String, User> users,
        Map<Count, Long> counts,
        Map<RelayRefusal, Long> refusals,
        Map<DropReason, Long> drops) {

    /** The traffic that the allocations of one account have relayed. */
    public record User(
            int allocations, long packetsToPeer, long bytesToPeer, long packetsToClient, long bytesToClient) {
        private static final User NOTHING = new User(0, 0, 0, 0, 0);

        private User plus(AllocationView.Counts counts) {
            return new User(
                    allocations + 1,
                    packetsToPeer + counts.packetsToPeer(),
                    bytesToPeer + counts.bytesToPeer(),
                    packetsToClient + counts.packetsToClient(),
                    bytesToClient + counts.bytesToClient());
        }
    }

    /** The usage of a relay that is not running. */
    public static final RelayUsage NONE = of(List.of(), List.of());

    /** Sums the statistics of all event loops. */
    public static RelayUsage of(List<RelayCounters> loops, List<AllocationView> views) {
        Map<Transport, Integer> allocations = new EnumMap<>(Transport.class);
        Map<String, User> users = new TreeMap<>();
        Set<FiveTuple> clients = new HashSet<>();
        for (AllocationView view : views) {
            clients.add(view.client());
            allocations.merge(view.client().transport(), 1, Integer::sum);
            users.merge(view.account(), User.NOTHING.plus(view.counts()), (known, one) -> known.plus(view.counts()));
        }
        return new RelayUsage(clients.size(), allocations, users, counts(loops), refusals(loops), drops(loops));
    }

    private static Map<Count, Long> counts(List<RelayCounters> loops) {
        Map<Count, Long> sums = new EnumMap<>(Count.class);
        for (Count count : Count.values()) {
            sums.put(count, loops.stream().mapToLong(loop -> loop.get(count)).sum());
        }
        return sums;
    }

    private static Map<RelayRefusal, Long> refusals(List<RelayCounters> loops) {
        Map<RelayRefusal, Long> sums = new EnumMap<>(RelayRefusal.class);
        for (RelayRefusal refusal : RelayRefusal.values()) {
            sums.put(
                    refusal, loops.stream().mapToLong(loop -> loop.get(refusal)).sum());
        }
        return sums;
    }

    private static Map<DropReason, Long> drops(List<RelayCounters> loops) {
        Map<DropReason, Long> sums = new EnumMap<>(DropReason.class);
        for (DropReason drop : DropReason.values()) {
            sums.put(drop, loops.stream().mapToLong(loop -> loop.get(drop)).sum());
        }
        return sums;
    }

    /** Returns one value from {@link #counts}, which contains every counter. */
    public long count(Count count) {
        return counts.getOrDefault(count, 0L);
    }
}
