package org.trestle.cluster.state;

import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;

/**
 * A command in the replicated log. Commands that claim a JID or a component carry the epoch of the submitting node. A
 * claim that was in flight when its node was declared lost is therefore rejected, even if the node is up again.
 */
sealed interface Command {
    record Write(Change change) implements Command {}

    /**
     * A table write that takes effect only if {@code node} is still in the given {@code epoch} when the write is
     * applied. Requires feature level 5.
     *
     * @param session if it is not null, the write also fails after this session has left the node. Requires feature level 10.
     */
    record WriteInEpoch(NodeId node, long epoch, @Nullable SessionName session, Change change) implements Command {
        WriteInEpoch(NodeId node, long epoch, Change change) {
            this(node, epoch, null, change);
        }
    }

    record SessionName(String account, String id) {}

    /**
     * A {@link Write} or {@link WriteInEpoch} whose change also carries records, which are bulk data stored outside the
     * replicated state. Requires feature level 5.
     *
     * @param seed random bytes that identify the record sequence if these are the cluster's first records; otherwise
     *     empty
     */
    record WriteRecords(Command write, byte[] seed) implements Command {
        Change change() {
            return write instanceof WriteInEpoch inEpoch ? inEpoch.change() : ((Write) write).change();
        }
    }

    /** Atomically applies a change whose {@code pieces} are stored in {@link StagedTableChangeApplier#TABLE}. */
    record WriteStaged(String name, int pieces) implements Command {}

    /** A {@link WriteStaged} that takes effect only if {@code node} is still in this epoch. Requires feature level 8. */
    record WriteStagedInEpoch(NodeId node, long epoch, WriteStaged staged) implements Command {}

    record Bind(NodeId node, long epoch, String account, String resource, String session, byte[] attributes)
            implements Command {}

    /**
     * Binds a full JID only if it is free or belongs to the session {@code replaceable}.
     *
     * @param replaceable the ID of the session that may be replaced; the ID of the new session itself if none may be
     *     replaced
     */
    record BindFree(Bind bind, String replaceable) implements Command {}

    record Update(NodeId node, long epoch, String account, String resource, String session, byte[] attributes)
            implements Command {}

    /** Moves a session to this node, regardless of its current owner. */
    record Move(NodeId node, long epoch, String account, String resource, String session) implements Command {}

    /**
     * Moves a session to another node, but only if its directory entry still names {@code holder} as its node and still
     * has the given {@code waiting} flag (awaiting resumption). If two moves race, only one of them succeeds. Requires
     * feature level 5.
     */
    record MoveFrom(Move move, NodeId holder, boolean waiting) implements Command {}

    record Unbind(String account, String resource, String session) implements Command {}

    record Attach(NodeId node, long epoch, String domain, String connection) implements Command {}

    record Detach(String domain, String connection, boolean isInterrupted) implements Command {
        public Detach(String domain, String connection) {
            this(domain, connection, false);
        }
    }

    /** Starts a new epoch of the node and ends everything that belonged to its previous epoch. */
    record NodeUp(MemberRecord member) implements Command {}

    /**
     * Starts a new epoch of a node, like {@link NodeUp}, after the node was fenced but its process kept running. The
     * node still has its sessions in memory, so they await resumption there. If the node was declared lost in the
     * meantime, they await resumption on its standby instead. Requires feature level 5.
     */
    record NodeRecovered(MemberRecord member) implements Command {}

    /** Declares the node lost in {@code epoch}. */
    record NodeLost(NodeId node, long epoch) implements Command {}

    /** Removes the node permanently. Its ID can never be a member again. */
    record NodeGone(NodeId node) implements Command {}
}
