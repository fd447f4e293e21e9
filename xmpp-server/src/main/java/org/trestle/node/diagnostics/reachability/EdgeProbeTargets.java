package org.trestle.node.diagnostics.reachability;

import java.util.List;
import org.trestle.node.diagnostics.outside.ProbeTargetsAndCredentials;

/**
 * Supplies the edge proxies' addresses that the outside probe should test. In a cluster with edges, outside clients use
 * the edges' TURN relays instead of the nodes' relays. Traffic through the edges is evaluated separately, by the edge
 * diagnostics. The methods must not block.
 */
public interface EdgeProbeTargets {
    /** A cluster without edges. */
    EdgeProbeTargets NONE = new EdgeProbeTargets() {
        @Override
        public boolean exist() {
            return false;
        }

        @Override
        public List<ProbeTargetsAndCredentials.RelayEndpoints> relays() {
            return List.of();
        }

        @Override
        public List<String> joinNames() {
            return List.of();
        }
    };

    boolean exist();

    /**
     * Returns the edge proxies' TURN relays that are offered to outside clients, each with newly issued credentials.
     */
    List<ProbeTargetsAndCredentials.RelayEndpoints> relays();

    /**
     * Returns the host names, with optional ports, under which the edge proxies serve the web page for joining calls.
     */
    List<String> joinNames();
}
