package org.trestle.cluster.state;

import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;

/**
 * What the log carries. Claims carry the epoch in which their node made them: one that was on its way while its node was
 * declared lost comes too late, even when the node is up again by then.
 */
sealed interface Command {
    record Write(Change change) implements Command {}

    /** A write that takes effect only while {@code epoch} of the node lasts. Requires feature level 5. */
    record WriteInEpoch(NodeId node, long epoch, Change change) implements Command {}

    /** Applies the {@code pieces} of one change, which lie in the table {@link Staged#TABLE}, as if they were one. */
    record WriteStaged(String name, int pieces) implements Command {}

    record Bind(NodeId node, long epoch, String account, String resource, String session, byte[] attributes)
            implements Command {}

    /**
     * A claim that takes nobody's place, but that of one session.
     *
     * @param instead the session that may be replaced; the claiming one itself when there is none
     */
    record BindFree(Bind bind, String instead) implements Command {}

    record Update(NodeId node, long epoch, String account, String resource, String session, byte[] attributes)
            implements Command {}

    /** The session goes on with this node, whichever had it. */
    record Move(NodeId node, long epoch, String account, String resource, String session) implements Command {}

    /**
     * A move that applies only if the session is still where the moving node saw it, so that only one of two concurrent
     * moves succeeds. Requires feature level 5.
     */
    record MoveFrom(Move move, NodeId holder, boolean waiting) implements Command {}

    record Unbind(String account, String resource, String session) implements Command {}

    record Attach(NodeId node, long epoch, String domain, String connection) implements Command {}

    record Detach(String domain, String connection) implements Command {}

    /** The node starts a new epoch; nothing of its former one is left. */
    record NodeUp(MemberRecord member) implements Command {}

    /**
     * Like {@link NodeUp}, from a process that was fenced and still holds its sessions in memory. Unless the node was declared lost,
     * they wait on the node itself and not on its standby. Requires feature level 5.
     */
    record NodeRecovered(MemberRecord member) implements Command {}

    /** The others have declared the node lost, as it was in {@code epoch}. */
    record NodeLost(NodeId node, long epoch) implements Command {}

    /** The node is no member any more, and never will be again under this id. */
    record NodeGone(NodeId node) implements Command {}
}
