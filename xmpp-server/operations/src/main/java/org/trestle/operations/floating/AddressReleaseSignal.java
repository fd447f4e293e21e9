package org.trestle.operations.floating;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the example for keepalived to give up a floating address at once. The signal is a UDP socket at that address, with the number of
 * the component port, which is never read. It needs neither a privilege nor a shared path, and cannot outlast the node. Thread-safe.
 */
public final class AddressReleaseSignal {
    private static final Logger log = LoggerFactory.getLogger(AddressReleaseSignal.class);

    /** A socket that could not be opened is empty, so that the failure is logged once. */
    private final Map<InetSocketAddress, Optional<DatagramChannel>> sockets = new HashMap<>();

    /** Gives the signal for exactly these endpoints. Does not block. */
    public void set(Set<InetSocketAddress> endpoints) {
        synchronized (sockets) {
            sockets.forEach((endpoint, socket) -> {
                if (!endpoints.contains(endpoint)) {
                    socket.ifPresent(AddressReleaseSignal::close);
                }
            });
            sockets.keySet().retainAll(endpoints);
            endpoints.forEach(endpoint -> sockets.computeIfAbsent(endpoint, AddressReleaseSignal::open));
        }
    }

    private static Optional<DatagramChannel> open(InetSocketAddress endpoint) {
        String address = endpoint.getHostString();
        try {
            DatagramChannel socket = DatagramChannel.open();
            try {
                socket.bind(endpoint);
            } catch (IOException unavailable) {
                close(socket);
                throw unavailable;
            }
            log.info("asking keepalived to move {}, because a call bridge may know no other address", address);
            return Optional.of(socket);
        } catch (IOException failure) {
            log.warn("cannot ask keepalived to move {}, unless it has moved: {}", address, failure.getMessage());
            return Optional.empty();
        }
    }

    private static void close(DatagramChannel socket) {
        try {
            socket.close();
        } catch (IOException failure) {
            log.warn("cannot withdraw the request to move a floating address: {}", failure.getMessage());
        }
    }
}
