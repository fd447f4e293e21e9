package org.trestle.server;

import java.util.List;
import org.trestle.net.peer.ConnectionPeer;

/**
 * The addresses, as host and port, of the nodes to which a draining node redirects its peers. They can change over time.
 * Thread-safe.
 */
public interface RedirectTargets {

    /**
     * Returns whether any other node accepts connections. This can be true even if no such node has an address to which
     * peers may be redirected.
     */
    boolean hasNodes();

    /** Returns the addresses to which this client may be redirected. */
    List<String> forClient(ConnectionPeer client);

    /**
     * Returns the addresses to which this component may be redirected.
     *
     * @param verifiesHost whether the component may check that a node's certificate is valid for the host in the redirect
     */
    List<String> forComponent(ConnectionPeer component, boolean verifiesHost);
}
