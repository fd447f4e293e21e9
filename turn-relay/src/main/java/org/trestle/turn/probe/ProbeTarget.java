package org.trestle.turn.probe;

import java.net.InetSocketAddress;

/**
 * A relay to probe.
 *
 * @param name the name shown to the operator
 * @param protocol the transport to use
 */
public record ProbeTarget(String name, InetSocketAddress address, Protocol protocol) {

    /** The transport between client and relay. */
    public enum Protocol {
        UDP,
        TCP,
        TLS
    }

    @Override
    public String toString() {
        return name + " (" + protocol + " " + address.getAddress().getHostAddress() + " port " + address.getPort()
                + ")";
    }
}
