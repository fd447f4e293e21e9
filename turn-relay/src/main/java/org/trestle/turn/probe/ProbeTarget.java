package org.trestle.turn.probe;

import java.net.InetSocketAddress;

/**
 * A relay to probe.
 *
 * @param name the name shown to the operator
 * @param way the transport to use
 */
public record ProbeTarget(String name, InetSocketAddress address, Way way) {

    /** The transport between client and relay. */
    public enum Way {
        UDP,
        TCP,
        TLS
    }

    @Override
    public String toString() {
        return name + " (" + way + " " + address.getAddress().getHostAddress() + " port " + address.getPort() + ")";
    }
}
