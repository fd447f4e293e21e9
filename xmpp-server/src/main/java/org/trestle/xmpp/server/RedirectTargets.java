package org.trestle.xmpp.server;

import java.util.List;

/**
 * The addresses, as host and port, of the nodes to which a draining node redirects its peers. They can change over
 * time. Thread-safe.
 */
public interface RedirectTargets {

    /**
     * Returns the addresses for clients that connected to this local port. The list is empty while no other node
     * accepts clients.
     */
    List<String> forClients(int port);

    /** Returns the addresses for components. */
    List<String> forComponents();
}
