package org.trestle.feature.edge.admin;

import java.util.List;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.feature.edge.EdgeRecord;
import org.trestle.feature.edge.link.LinkState;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.probe.AllocationProbe;

/** The operations of the edge commands that use the network. All methods block. */
public interface EdgeAdminOperations {
    /**
     * Enrolls an edge proxy by sending it the secret from its enrollment token. From then on, the edge trusts only the
     * cluster key in {@code edge}.
     */
    AdvertisedEdgeConfig enroll(EdgeRecord edge, String secret) throws ConsoleException;

    /**
     * Tests the TURN relay of a connected edge proxy by creating an allocation over UDP at its internal address, as a
     * call bridge does.
     */
    AllocationProbe.Result probeRelay(LinkState link);

    /** Returns the latest lines of an edge's log. Fails if this node's link to it is down. */
    List<String> log(String name) throws ConsoleException;

    /** Waits until this node's control connection to the named edge proxy is established. */
    void awaitTunnel(String name) throws ConsoleException;

    /**
     * Returns the state of all edge proxies: the state of every node's link to each edge, and each edge's own status
     * report. This node's links are first updated to match the replicated state.
     */
    AllEdgesStatus survey() throws ConsoleException;
}
