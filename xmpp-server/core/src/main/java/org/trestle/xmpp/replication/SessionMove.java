package org.trestle.xmpp.replication;

import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;

/**
 * A log entry that has moved a session, and the nodes that have the session's state at that entry.
 *
 * @param id the ID under which the state is fetched. It consists of the session ID and the log index
 * @param from the previous node, which has hosted the session or has held its replica
 * @param standby the node that has a replica too, or null if there is none
 */
record SessionMove(
        String id, long index, NodeId from, @Nullable NodeId standby) {
    private static final String SEPARATOR = " at ";

    /** Describes the move of the log entry that is being applied. {@code before} is the previous directory entry. */
    static SessionMove of(Cluster cluster, Binding before) {
        long index = cluster.directory().appliedIndex();
        NodeId standby = before.waiting() ? null : cluster.standbys().standbyOf(before.node());
        return new SessionMove(id(before.session(), index), index, before.node(), standby);
    }

    static String id(String session, long index) {
        return session + SEPARATOR + index;
    }

    static String sessionOf(String id) {
        return id.split(SEPARATOR, -1)[0];
    }
}
