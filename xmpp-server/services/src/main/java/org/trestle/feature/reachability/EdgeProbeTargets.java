package org.trestle.feature.reachability;

import java.util.List;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Describes the edges to the outside probe and to the doctor. In a cluster with edges, outside clients use the edges'
 * TURN relays instead of the nodes' relays. The default methods describe a cluster without edges.
 */
public interface EdgeProbeTargets {

    default boolean exist() {
        return false;
    }

    /** Returns the edges' TURN relays that are offered to outside clients, each with newly issued credentials. */
    default List<ProbeTargetsAndCredentials.RelayEndpoints> relays() {
        return List.of();
    }

    /** Returns the same relays with the traffic that they have seen. Blocks while it asks the edges. */
    default List<ObservedRelay> observedRelays() throws ConsoleException {
        return List.of();
    }

    /** Returns the HTTPS ports through which the probe can submit its report. */
    default List<ProbeTargetsAndCredentials.EdgeEndpoint> httpsEndpoints() {
        return List.of();
    }

    /** Returns the host names, with optional ports, under which the edges serve the web page for joining calls. */
    default List<String> joinNames() {
        return List.of();
    }
}
