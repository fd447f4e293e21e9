package org.trestle.edge.protocol;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state of an edge, for {@code edge status} and the doctor. The edge is not trusted, so its texts are only displayed.
 *
 * @param arrivals the clients of each port, labelled with {@link PublicPort#label}
 * @param unpublished the most recent server names that were refused because they are not published
 * @param tunnelRefusals the most recent refusals on the tunnel port, labelled with the cause
 * @param counters the totals since the edge started, by event
 * @param log the latest lines of the edge's log, if they were requested
 */
public record EdgeReport(
        List<Activity> arrivals,
        List<Activity> unpublished,
        List<Activity> tunnelRefusals,
        Map<String, Long> counters,
        RelayState relay,
        List<String> log) {
    public static final int MAX_LOG_LINES = 200;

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
     * @param sightings the outside traffic, labelled with one of the constants below
     * @param certificateProblem why browsers reject the relay's certificate; empty if no reason is known
     */
    public record RelayState(
            boolean running,
            Map<String, Long> allocations,
            long packetsToPeers,
            long packetsToClients,
            List<Integer> keyEpochs,
            List<Activity> sightings,
            String certificateProblem,
            List<RelayRefusals> refusals) {
        public static final RelayState STOPPED =
                new RelayState(false, Map.of(), 0, 0, List.of(), List.of(), "", List.of());

        /** Allocations of outside clients over UDP. */
        public static final String UDP_CLIENTS = "udp-clients";

        /** Allocations of outside clients over the other transports. */
        public static final String TCP_CLIENTS = "tcp-clients";

        /** Packets from outside peers to the relay ports. */
        public static final String PEERS = "peers";

        public @Nullable Activity sighting(String label) {
            return sightings.stream()
                    .filter(sighting -> sighting.label().equals(label))
                    .findFirst()
                    .orElse(null);
        }

        public long totalAllocations() {
            return allocations.values().stream().mapToLong(Long::longValue).sum();
        }
    }
}
