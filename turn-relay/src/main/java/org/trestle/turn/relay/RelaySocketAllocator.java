package org.trestle.turn.relay;

import org.jspecify.annotations.Nullable;
import org.trestle.base.address.AddressFamily;

/** Opens and closes sockets in the relay port range, and ensures that no port is leaked or assigned twice. */
final class RelaySocketAllocator {
    private final PortPool ports;
    private final RelaySockets sockets;
    private @Nullable RelaySocket opened;
    private @Nullable RelaySocket second;
    private @Nullable TcpRelayListenSocket listener;

    /** The sockets of an even port and of the next higher port, as requested by EVEN-PORT with the R (reserve) bit. */
    record Pair(RelaySocket even, RelaySocket next) {}

    RelaySocketAllocator(PortPool ports, RelaySockets sockets) {
        this.ports = ports;
        this.sockets = sockets;
    }

    @Nullable
    RelaySocket open(AddressFamily family) {
        opened = null;
        ports.acquire(family, false, port -> bind(family, port));
        return opened;
    }

    @Nullable
    RelaySocket openEven(AddressFamily family) {
        opened = null;
        ports.acquireEven(family, port -> bind(family, port));
        return opened;
    }

    @Nullable
    Pair openPair(AddressFamily family) {
        ports.acquirePair(family, port -> bindBoth(family, port));
        return opened != null && second != null ? new Pair(opened, second) : null;
    }

    @Nullable
    TcpRelayListenSocket listen(AddressFamily family) {
        listener = null;
        ports.acquire(family, true, port -> {
            listener = sockets.listen(family, port);
            return listener != null;
        });
        return listener;
    }

    void close(@Nullable RelaySocket socket) {
        if (socket != null) {
            socket.allocation = null;
            socket.close();
            ports.release(socket.port());
        }
    }

    void close(@Nullable TcpRelayListenSocket socket) {
        if (socket != null) {
            socket.allocation = null;
            socket.close();
            ports.release(socket.port());
        }
    }

    private boolean bind(AddressFamily family, int port) {
        opened = sockets.bind(family, port);
        return opened != null;
    }

    private boolean bindBoth(AddressFamily family, int port) {
        opened = sockets.bind(family, port);
        second = opened == null ? null : sockets.bind(family, port + 1);
        if (opened != null && second == null) {
            opened.close();
            opened = null;
        }
        return second != null;
    }
}
