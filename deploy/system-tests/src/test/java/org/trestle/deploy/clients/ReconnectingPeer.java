package org.trestle.deploy.clients;

/** An unmodified program that connects again by itself when it notices that its connection has ended. */
interface ReconnectingPeer {
    /** Returns the program's name, as the published results show it. */
    String label();

    /** Returns a number that grows each time that the program is served again. */
    long reconnections();
}
