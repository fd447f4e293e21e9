package org.trestle.xmpp.component;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import org.trestle.net.peer.ConnectionPeer;

/** Where a draining node can move its components. The answers can change over time. Thread-safe. */
public interface ComponentTargets {

    /**
     * Returns whether any other node accepts connections. This can be true even if no such node has an address to which
     * peers may be redirected.
     */
    boolean hasNodes();

    /**
     * Returns the addresses to which this component may be redirected.
     *
     * @param verifiesHost whether the component may check that a node's certificate is valid for the host in the redirect
     */
    List<String> forComponent(ConnectionPeer component, boolean verifiesHost);

    /** Returns whether the operator wants the node empty even if that cuts off a component. */
    default boolean isForced() {
        return false;
    }

    /** Returns whether this peer has connected to a floating address of this node's host. */
    default boolean usesFloatingAddress(ConnectionPeer peer) {
        return false;
    }

    /** Asks the host to give up exactly the floating addresses of these endpoints. Does not block. */
    default void releaseAddresses(Set<InetSocketAddress> endpoints) {}
}
