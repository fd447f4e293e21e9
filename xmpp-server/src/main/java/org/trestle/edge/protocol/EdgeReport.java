package org.trestle.edge.protocol;

import java.util.List;
import java.util.Map;

/**
 * The state of an edge, for {@code edge status} and the doctor. The edge is not trusted, so its texts are only displayed.
 *
 * @param arrivals the clients of each port, labelled with {@link PublicPort#label}
 * @param unpublished the most recent server names that were refused because they are not published
 * @param tunnelRefusals the most recent refusals on the tunnel port, labelled with the cause
 * @param counters the totals since the edge started, by event
 */
public record EdgeReport(
        List<Activity> arrivals,
        List<Activity> unpublished,
        List<Activity> tunnelRefusals,
        Map<String, Long> counters,
        RelayState relay) {
    /**
     * Events of one kind.
     *
     * @param address the peer of the latest event
     * @param ageMillis the time since the latest event
     */
    public record Activity(String label, String address, long count, long ageMillis) {}

    /**
     * The refusals of the TURN relay with one cause and one client address.
     *
     * @param activity labelled with the cause, as in {@code turn refusals}
     */
    public record RelayRefusals(Activity activity, String detail) {}

    /**
     * The state of the TURN relay.
     *
     * @param allocations the current allocations by the client's transport
     * @param keyEpochs the epochs of the valid keys
     * @param certificateProblem why browsers reject the relay's certificate; empty if no reason is known
     */
    public record RelayState(
            boolean running,
            Map<String, Long> allocations,
            long packetsToPeers,
            long packetsToClients,
            List<Integer> keyEpochs,
            String certificateProblem,
            List<RelayRefusals> refusals) {
        public static final RelayState STOPPED = new RelayState(false, Map.of(), 0, 0, List.of(), "", List.of());

        public long totalAllocations() {
            return allocations.values().stream().mapToLong(Long::longValue).sum();
        }
    }
}
