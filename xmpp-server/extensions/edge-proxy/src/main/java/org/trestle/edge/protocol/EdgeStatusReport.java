package org.trestle.edge.protocol;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The status report of an edge, for the commands {@code edge status} and {@code doctor}. The edge is not trusted, so
 * nodes only display the texts in the report.
 *
 * @param arrivals the client connections on each port, labelled with {@link PublicPort#label}
 * @param unpublished the most recent SNI names that were refused because the operator has not published them through
 *     the edge
 * @param tunnelRefusals the most recent refused connections on the port for nodes, labelled with the cause
 * @param counters the totals since the edge started, by event
 * @param log the latest lines of the edge's log, if they were requested
 * @param reloadWarning what the last reload of the edge's options has left undone; empty if nothing
 */
public record EdgeStatusReport(
        List<Activity> arrivals,
        List<Activity> unpublished,
        List<Activity> tunnelRefusals,
        Map<String, Long> counters,
        RelayState relay,
        List<String> log,
        String reloadWarning) {
    public static final int MAX_LOG_LINES = 200;

    /**
     * Events of one kind.
     *
     * @param address the peer of the latest event
     * @param ageMillis the time since the latest event
     */
    public record Activity(String label, String address, long count, long ageMillis) {}

    /**
     * A summary of the requests that the edge's TURN relay refused for one cause and one client address.
     *
     * @param activity the number of refusals and the latest one; its label is the cause, as the command {@code turn
     *     refusals} shows it
     */
    public record RelayRefusals(Activity activity, String detail) {}

    /**
     * The state of the edge's TURN relay.
     *
     * @param allocations the current allocations by the client's transport
     * @param keyEpochs the epochs (sequence numbers) of the shared keys that the relay accepts
     * @param sightings the traffic that has reached the relay from outside, labelled {@link #UDP_CLIENTS},
     *     {@link #TCP_CLIENTS} or {@link #PEERS}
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

        /** The label for allocations that outside clients have created over UDP. */
        public static final String UDP_CLIENTS = "udp-clients";

        /** The label for allocations that outside clients have created over TCP, TLS or DTLS. */
        public static final String TCP_CLIENTS = "tcp-clients";

        /** The label for packets that outside peers have sent to the relay ports. */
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
