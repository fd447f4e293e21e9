package org.trestle.node.diagnostics.reachability;

import java.util.List;
import org.trestle.node.diagnostics.outside.ProbeTicket;

/**
 * What the outside probe tests on the edges. With edges, outside clients do not use the nodes' private relays, and the
 * edges' own checks report on their traffic. The methods must not block.
 */
public interface EdgeTargets {
    /** A cluster without edges. */
    EdgeTargets NONE = new EdgeTargets() {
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
