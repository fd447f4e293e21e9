package org.trestle.operations.sharedport;

import java.net.InetAddress;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SniKeyManager;

/**
 * Compares the host that a TLS client asks for with the names in the TURN and XMPP certificates, so that the shared
 * port can choose between the two services.
 *
 * @param relayIdentity the TURN relay's certificate
 * @param xmppKeys the XMPP certificates
 * @param publicAddress the relay's address as clients see it, including behind a 1:1 NAT; null while there is none
 */
public record SniServiceMatcher(
        Supplier<ServerIdentity> relayIdentity, SniKeyManager xmppKeys, Supplier<@Nullable InetAddress> publicAddress) {

    /**
     * Returns whether the relay's certificate covers this host and no XMPP certificate does.
     *
     * @param serverName the client's SNI name; null if it sent none
     * @param address the local address of the connection
     */
    public boolean matchesOnlyRelay(@Nullable String serverName, String address) {
        ServerIdentity relay = relayIdentity.get();
        return hosts(serverName, address).stream().anyMatch(host -> relay.covers(host) && !xmppKeys.covers(host));
    }

    /** Returns the host names to match. A client that connects by address sends no SNI name (RFC 6066 3). */
    private List<String> hosts(@Nullable String serverName, String address) {
        if (serverName != null) {
            return List.of(serverName);
        }
        InetAddress outside = publicAddress.get();
        return outside == null ? List.of(address) : List.of(address, outside.getHostAddress());
    }
}
