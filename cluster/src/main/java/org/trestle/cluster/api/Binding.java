package org.trestle.cluster.api;

import java.util.List;

/**
 * One resource's entry in the session directory.
 *
 * @param account the normalised bare JID
 * @param resource the resource part
 * @param node the node that owns the stream or, while the session awaits resumption, holds its replica
 * @param session the session ID, unique in the cluster and chosen by the binding node
 * @param attributes opaque data published by the owner (availability, priority); shared, so it must not be modified
 * @param index the log index of the bind; a later bind has a higher index
 * @param waiting whether the stream's node was lost and the session waits for its client to resume on any node
 * @param recovered whether the session waits on the node that ran it before it was fenced, so that the standby of that node
 *     still has its replica
 */
public record Binding(
        String account,
        String resource,
        NodeId node,
        String session,
        byte[] attributes,
        long index,
        boolean waiting,
        boolean recovered) {

    /** Creates the binding of a session that has a connected stream and does not await resumption. */
    public Binding(String account, String resource, NodeId node, String session, byte[] attributes, long index) {
        this(account, resource, node, session, attributes, index, false, false);
    }

    /**
     * Returns a copy of this binding for the same session on node {@code other}. {@code waits} tells whether the
     * session awaits resumption there.
     */
    public Binding at(NodeId other, boolean waits) {
        return new Binding(account, resource, other, session, attributes, index, waits, false);
    }

    /** Returns whether one of an account's bindings shows that a session exists, but no longer runs on this node. */
    public static boolean hasLeft(List<Binding> bindings, String session, NodeId node) {
        for (Binding binding : bindings) {
            if (binding.session.equals(session)) {
                return binding.waiting || !binding.node.equals(node);
            }
        }
        return false;
    }

    /** Returns a copy of this binding that awaits resumption on the same node, which has recovered from fencing. */
    public Binding afterRecovery() {
        return new Binding(account, resource, node, session, attributes, index, true, true);
    }
}
