package org.trestle.xmpp.server;

import java.util.List;

/** The nodes that take those who leave this one, each as host and port; they change. Any thread. */
public interface Elsewhere {

    /** Where clients connect who have come to this port here; empty while no other node takes them. */
    List<String> forClients(int port);

    /** Where components connect. */
    List<String> forComponents();
}
