package org.trestle.server;

import java.util.List;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.xmpp.component.ComponentTargets;

/**
 * The addresses, as host and port, of the nodes to which a draining node redirects its peers. They can change over time.
 * Thread-safe.
 */
public interface RedirectTargets extends ComponentTargets {

    /** Returns the addresses to which this client may be redirected. */
    List<String> forClient(ConnectionPeer client);
}
