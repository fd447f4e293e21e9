package org.trestle.runtime.relay;

import org.trestle.cluster.api.NodeId;
import org.trestle.runtime.relay.TurnConfig.PortRange;
import org.trestle.turn.relay.Transport;

/**
 * The addresses and state of a node's relay, as announced to the cluster.
 *
 * @param host its address or name
 * @param port the port for UDP and TCP
 * @param tlsPort the port for TLS; 0 if there is none
 * @param sharedPort a port shared with XMPP, for TCP and TLS; 0 if there is none
 * @param accepting false while it refuses new allocations
 * @param relayPorts its relay port range
 * @param certificateName a name that its TLS and DTLS certificate covers; empty if there is none or the node does not
 *     announce one
 * @param tlsHost the name advertised to TLS clients; empty to use {@code host}
 * @param load its allocations as a percentage of its capacity; only large changes are announced, so the value can be
 *     half a minute old
 * @param directHost the address at which the other relays reach its relayed ports without crossing a NAT; empty if
 *     there is none
 * @param ipv6Host its IPv6 address if {@code host} is an IPv4 address; empty if there is none
 */
public record AdvertisedRelayStatus(
        NodeId node,
        String host,
        int port,
        int tlsPort,
        int sharedPort,
        boolean accepting,
        PortRange relayPorts,
        String certificateName,
        String tlsHost,
        int load,
        String directHost,
        String ipv6Host) {
    /** Returns the host advertised to TLS clients. */
    public String hostForTls() {
        return tlsHost.isEmpty() ? host : tlsHost;
    }

    /**
     * Returns the port at which a client reaches this relay, or 0 if there is none.
     *
     * @param shared whether the client uses a shared port, which may be the only port that its firewall allows
     */
    public int portFor(Transport transport, boolean shared) {
        boolean usesSharedPort = shared && sharedPort != 0;
        return switch (transport) {
            case UDP -> port;
            case TCP -> usesSharedPort ? sharedPort : port;
            case TLS -> usesSharedPort ? sharedPort : tlsPort;
            case DTLS -> tlsPort;
        };
    }
}
