package org.trestle.cluster.state;

import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.NodeId;

/**
 * The replicated record of a member. IDs and cluster addresses are unique.
 *
 * @param name the node's name for operators; not empty
 * @param cluster the address at which other members reach it
 * @param client the address to which its clients connect
 */
public record MemberRecord(NodeId id, String name, NodeAddress cluster, NodeAddress client) {
    public MemberRecord {
        StateLimits.text("the node's name", name, StateLimits.NAME_BYTES);
    }
}
