package org.trestle.node.edge.admin;

import java.util.List;
import org.trestle.edge.protocol.EdgeProfile;
import org.trestle.node.edge.EdgeRecord;
import org.trestle.node.edge.link.LinkState;
import org.trestle.node.shell.ConsoleException;
import org.trestle.turn.probe.AllocationProbe;

/** The operations of the edge commands that use the network. All methods block. */
public interface EdgeControl {
    /** Presents a token to an edge, which then pins the key in the record. */
    EdgeProfile enroll(EdgeRecord edge, String secret) throws ConsoleException;

    /** Allocates a relay over UDP on the inner address of a connected edge, as a call bridge does. */
    AllocationProbe.Result probeRelay(LinkState link);

    /** Returns the latest lines of an edge's log. Fails if this node's link to it is down. */
    List<String> log(String name) throws ConsoleException;

    /** Waits until this node's link to an edge is up. */
    void awaitTunnel(String name) throws ConsoleException;

    /** Applies the replicated state to this node's links, and collects the state of the links from all nodes and the reports from the edges. */
    EdgeSurvey survey() throws ConsoleException;
}
