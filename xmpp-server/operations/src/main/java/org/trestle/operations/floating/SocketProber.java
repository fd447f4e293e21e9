package org.trestle.operations.floating;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.BindException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.net.ServerSockets;

/**
 * Resets half-open connections with ordinary sockets, which need no privilege. A probe is a SYN from the old server endpoint. The peer
 * answers it with an acknowledgement, for which this host's kernel sends a reset with the exact sequence number (RFC 9293, section
 * 3.5.1, and RFC 5961, section 4). The kernel needs no socket for that, so the probe's socket is closed at once, and does not
 * occupy the endpoints when the peer connects again. Confined to one thread, which never waits.
 */
final class SocketProber implements ProbeScheduler.Prober {
    private static final Logger log = LoggerFactory.getLogger(SocketProber.class);

    private final ServerSockets sockets;
    private final Predicate<InetAddress> hostHas;
    private final MeterRegistry metrics;

    /** The listeners that allow the probes to bind to their ports, or are about to. */
    private final Map<Channel, CompletableFuture<Void>> reusable = new HashMap<>();

    private boolean hasWarned;

    /** @param hostHas whether this host has an address now */
    SocketProber(ServerSockets sockets, Predicate<InetAddress> hostHas, MeterRegistry metrics) {
        this.sockets = sockets;
        this.hostHas = hostHas;
        this.metrics = metrics;
    }

    @Override
    public boolean acquire(InetSocketAddress server) {
        // Nodes that share a host share its addresses, but only one of them can listen at an endpoint.
        List<Channel> listeners = sockets.listenersAt(server);
        if (listeners.isEmpty() || !hostHas.test(server.getAddress())) {
            return false;
        }
        return listeners.stream().allMatch(listener -> allowReuse(listener).isDone());
    }

    private CompletableFuture<Void> allowReuse(Channel listener) {
        return reusable.computeIfAbsent(
                listener, first -> ServerSockets.allowPortReuse(listener, true).toCompletableFuture());
    }

    @Override
    public boolean probe(TcpEndpoints connection) {
        boolean ipv4 = connection.server().getAddress() instanceof Inet4Address;
        try (SocketChannel socket =
                SocketChannel.open(ipv4 ? StandardProtocolFamily.INET : StandardProtocolFamily.INET6)) {
            socket.configureBlocking(false);
            socket.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            socket.setOption(StandardSocketOptions.SO_REUSEPORT, true);
            socket.setOption(StandardSocketOptions.SO_LINGER, 0);
            socket.bind(connection.server());
            try {
                socket.connect(connection.peer());
            } catch (BindException inUse) {
                // The kernel sends nothing for endpoints that one of its connections has.
                count("reused");
                return false;
            }
            count("sent");
        } catch (IOException failure) {
            count("failed");
            if (!hasWarned) {
                hasWarned = true;
                log.warn(
                        "cannot probe the half-open connection from {} to {}: {}; such peers wait for their own timeouts",
                        connection.peer(),
                        connection.server(),
                        failure.getMessage());
            }
        }
        return true;
    }

    private void count(String result) {
        metrics.counter("floating.probes", "result", result).increment();
    }

    /** Returns the listeners to their normal state when no probe is left. */
    void release() {
        reusable.keySet().forEach(listener -> ServerSockets.allowPortReuse(listener, false));
        reusable.clear();
        hasWarned = false;
    }
}
