package org.trestle.cluster.state;

import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;

/**
 * A command in the replicated log. Commands that claim a JID or a component carry the epoch of the submitting node. A
 * claim that was in flight when its node was declared lost is therefore rejected, even if the node is up again.
 */
sealed interface Command {
    record Write(Change change) implements Command {}

    /** A write that takes effect only while {@code epoch} of the node lasts. Requires feature level 5. */
    record WriteInEpoch(NodeId node, long epoch, Change change) implements Command {}

    /**
     * A {@link Write} or {@link WriteInEpoch} whose change carries records. Requires feature level 5.
     *
     * @param seed random bytes that start the record sequence if it does not exist yet; otherwise empty
     */
    record WriteRecords(Command write, byte[] seed) implements Command {
        Change change() {
            return write instanceof WriteInEpoch inEpoch ? inEpoch.change() : ((Write) write).change();
        }
    }

    /** Atomically applies a change whose {@code pieces} are stored in {@link StagedChange#TABLE}. */
    record WriteStaged(String name, int pieces) implements Command {}

    record Bind(NodeId node, long epoch, String account, String resource, String session, byte[] attributes)
            implements Command {}

    /**
     * A bind that fails if the JID is in use, except by one given session.
     *
     * @param replaceable the session that may be replaced, or the binding session itself if there is none
     */
    record BindFree(Bind bind, String replaceable) implements Command {}

    record Update(NodeId node, long epoch, String account, String resource, String session, byte[] attributes)
            implements Command {}

    /** Moves a session to this node, regardless of its current owner. */
    record Move(NodeId node, long epoch, String account, String resource, String session) implements Command {}

    /**
     * A move that applies only if the session is still where the moving node saw it, so that only one of two concurrent
     * moves succeeds. Requires feature level 5.
     */
    record MoveFrom(Move move, NodeId holder, boolean waiting) implements Command {}

    record Unbind(String account, String resource, String session) implements Command {}

    record Attach(NodeId node, long epoch, String domain, String connection) implements Command {}

    record Detach(String domain, String connection) implements Command {}

    /** Starts a new epoch of the node and ends everything that belonged to its previous epoch. */
    record NodeUp(MemberRecord member) implements Command {}

    /**
     * Like {@link NodeUp}, from a process that was fenced and still holds its sessions in memory. Unless the node was
     * declared lost, the sessions await resumption on the node itself and not on its standby. Requires feature level 5.
     */
    record NodeRecovered(MemberRecord member) implements Command {}

    /** Declares the node lost in {@code epoch}. */
    record NodeLost(NodeId node, long epoch) implements Command {}

    /** Removes the node permanently. Its ID can never be a member again. */
    record NodeGone(NodeId node) implements Command {}
}
