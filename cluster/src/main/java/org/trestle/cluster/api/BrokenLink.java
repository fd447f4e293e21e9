package org.trestle.cluster.api;

/**
 * Two running members that cannot exchange data, although both reach other members.
 *
 * @param withdrawn whether {@code node} has given up its clients for that reason
 */
public record BrokenLink(NodeId node, NodeId peer, Fault fault, boolean withdrawn) {
    /** What is wrong with a link. The ordinals are part of the protocol between nodes. */
    public enum Fault {
        NO_PACKETS,
        /** Small packets pass, which indicates a wrong MTU. */
        NO_LARGE_PACKETS,
        /** Only one of the two members can connect to the other, which indicates a firewall. */
        ONE_DIRECTION,
        /** The link works again, but has not done so for long enough. */
        UNSTABLE
    }
}
