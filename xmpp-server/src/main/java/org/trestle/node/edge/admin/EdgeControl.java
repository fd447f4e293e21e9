package org.trestle.node.edge.admin;

import org.trestle.edge.protocol.EdgeProfile;
import org.trestle.node.edge.EdgeRecord;
import org.trestle.node.shell.ConsoleException;

/** The operations of the edge commands that use the network. All methods block. */
public interface EdgeControl {
    /** Presents a token to an edge, which then pins the key in the record. */
    EdgeProfile enroll(EdgeRecord edge, String secret) throws ConsoleException;

    /** Waits until this node's link to an edge is up. */
    void awaitTunnel(String name) throws ConsoleException;

    /** Applies the replicated state to this node's links, and collects the state of the links from all nodes and the reports from the edges. */
    EdgeSurvey survey() throws ConsoleException;
}
