package org.trestle.cluster.state;

import org.trestle.cluster.api.NodeId;

/** Receives member changes in log order on the apply thread, after the view has been updated. Must not block. */
public interface MemberStatusListener {

    /** A member came up for the first time or started a new epoch, possibly with a different address. */
    default void up(MemberRecord member, long epoch) {}

    /** A member was declared lost; it stays a member. */
    default void lost(MemberRecord member, long index) {}

    /** A node is no longer a member. It was removed, or replaced by another node with the same cluster address. */
    default void gone(NodeId node) {}
}
