package org.trestle.node.diagnostics.reachability;

import java.util.List;
import org.trestle.node.diagnostics.outside.ProbeTicket;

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
        public List<ProbeTicket.RelayEndpoints> relays() {
            return List.of();
        }

        @Override
        public List<String> joinNames() {
            return List.of();
        }
    };

    boolean exist();

    /** Returns the relays that are offered to outside clients, with new credentials. */
    List<ProbeTicket.RelayEndpoints> relays();

    /** Returns the names, with optional ports, under which the edges publish the join page. */
    List<String> joinNames();
}
