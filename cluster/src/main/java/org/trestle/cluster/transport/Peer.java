package org.trestle.cluster.transport;

import java.util.concurrent.atomic.AtomicLong;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.NodeId;

/**
 * An entry of the address book.
 *
 * @param lastHeard when the last byte from this peer arrived, in the timers' nanoseconds; 0 if never
 */
record Peer(
        NodeId node, NodeAddress address, AtomicLong lastHeard, PeerConnections connections, PeerInstances instances) {

    Peer(NodeId node, NodeAddress address) {
        this(node, address, new AtomicLong(), new PeerConnections(), new PeerInstances());
    }

    /** Returns this peer with another address. */
    Peer at(NodeAddress other) {
        return new Peer(node, other, lastHeard, connections, instances);
    }

    @Override
    public String toString() {
        return "node " + node + " at " + address;
    }
}
