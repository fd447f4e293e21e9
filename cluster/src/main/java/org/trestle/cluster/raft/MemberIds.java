package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import org.trestle.cluster.api.NodeId;

/** Converts between the three forms of a node's identity: Trestle's, Atomix's, and the eight bytes in a log entry. */
final class MemberIds {
    private MemberIds() {}

    static MemberId member(NodeId node) {
        return MemberId.from(node.value());
    }

    static NodeId node(MemberId member) {
        return new NodeId(member.id());
    }

    static long number(NodeId node) {
        return Long.parseUnsignedLong(node.value(), 16);
    }
}
