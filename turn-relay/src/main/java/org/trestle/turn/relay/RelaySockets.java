package org.trestle.turn.relay;

import org.jspecify.annotations.Nullable;
import org.trestle.base.address.AddressFamily;
import org.trestle.base.address.TransportAddress;

/**
 * Creates the peer-facing sockets on the event loop of the calling relay. The relay chooses the ports
 * ({@link PortPool}); this interface only binds them. All calls come from the event loop, so {@code bind} and
 * {@code listen} must not block.
 */
public interface RelaySockets {

    /** Returns whether relayed addresses of {@code family} are available. */
    boolean supports(AddressFamily family);

    /**
     * Returns whether {@link RelaySocket#send} honors its DF flag. If it does not, DONT-FRAGMENT is treated as an
     * unknown attribute (420).
     */
    boolean canSetDontFragment();

    /** Returns whether the relay has an open file left for another relayed port. If not, it counts a refusal. */
    boolean admitsPort();

    /**
     * Returns a UDP socket bound to {@code port} on the relay's address of {@code family}, or null if the port is in
     * use or no file can be opened.
     */
    @Nullable
    RelaySocket bind(AddressFamily family, int port);

    /**
     * Returns a TCP socket that listens on {@code port} with SO_REUSEADDR, or null if the port is in use or no
     * file can be opened (RFC 6062).
     */
    @Nullable
    TcpRelayListenSocket listen(AddressFamily family, int port);

    /**
     * Connects from the address of {@code from} to {@code peer} (RFC 6062 section 5.2). Calls {@code outcome} exactly
     * once, asynchronously on the event loop and within 30 s (RFC 6062 section 5.2), with null on any
     * failure.
     *
     * @return false if the relay has no open file left; {@code outcome} is then not called
     */
    boolean connect(TcpRelayListenSocket from, TransportAddress peer, ConnectCallback outcome);

    /** Receives the result of a connection attempt exactly once. */
    interface ConnectCallback {
        void connected(@Nullable PeerConnection connection);
    }
}
