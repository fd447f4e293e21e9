package org.trestle.feature.reachability;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The TURN relay of a node or an edge, with the traffic from outside that it has seen.
 *
 * @param name the relay's owner, for messages
 * @param host the address that it advertises to outside clients
 * @param tcpPorts its TCP and TLS ports
 * @param range its relay ports, such as {@code 24000-29999}
 */
public record ObservedRelay(
        String name,
        boolean isEdge,
        String host,
        int port,
        List<Integer> tcpPorts,
        String range,
        List<ExternalTrafficObservation> traffic) {

    /** Returns the most recent observation of this kind of traffic on this port. */
    public Optional<ExternalTrafficObservation> latest(ExternalTrafficObservation.Kind kind, int onPort) {
        return traffic.stream()
                .filter(sighting -> sighting.kind() == kind && sighting.port() == onPort)
                .min(Comparator.comparing(ExternalTrafficObservation::age));
    }
}
