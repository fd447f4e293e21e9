package org.trestle.net;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.IpRateLimitKey;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.net.admission.PendingConnections;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.peer.PeerLogLimiter;

/**
 * Limits the total number of connections of one listener, and the number of unauthenticated connections from each
 * address. Thread-safe.
 */
public final class ListenerConnectionLimiter {
    private static final Logger LOG = LoggerFactory.getLogger(ListenerConnectionLimiter.class);

    /** The events that are counted for incoming connections. */
    public enum Event {
        /** A connection was accepted. */
        CONNECTED,
        /** A connection could not be accepted, for example because the process has no file descriptor left. */
        ACCEPT_FAILED,
        /**
         * A new connection was closed at once, because a limit was reached and no existing connection could be closed
         * to make room.
         */
        REFUSED_FULL,
        /** The part of {@link #REFUSED_FULL} that the limit per address has caused. */
        REFUSED_PER_ADDRESS,
        /** An idle or stalled connection without a session was closed to make room. */
        DISPLACED
    }

    private final int maxConnections;
    private final EnumMetricCounters<Event> counters;
    private final PendingConnections.Listener pending;
    private final Predicate<ConnectionPeer> reserved;
    private final PeerLogLimiter warnings = new PeerLogLimiter();
    private final AtomicInteger connections = new AtomicInteger();
    private final CompletableFuture<Void> empty = new CompletableFuture<>();
    private volatile boolean closed;

    /**
     * Creates the limits for a standalone listener. Its connections do not count against the node-wide limit on
     * connections that have no session yet.
     */
    public ListenerConnectionLimiter(int maxConnections, int maxUnauthenticated, EnumMetricCounters<Event> counters) {
        this(maxConnections, maxUnauthenticated, counters, ConcurrentHandshakeLimiter.unlimited());
    }

    /**
     * Creates the connection limits of one listener.
     *
     * @param maxConnections the maximum number of simultaneous connections
     * @param maxUnauthenticated the maximum number of unauthenticated connections from one IPv4 address or IPv6 /64
     *     network; see {@link PendingConnections#shareOfTotal} for its upper bound
     */
    public ListenerConnectionLimiter(
            int maxConnections,
            int maxUnauthenticated,
            EnumMetricCounters<Event> counters,
            ConcurrentHandshakeLimiter gate) {
        this.maxConnections = maxConnections;
        this.counters = counters;
        this.pending = gate.pending().listener(PendingConnections.shareOfTotal(maxUnauthenticated, maxConnections));
        this.reserved = gate::isReserved;
    }

    /**
     * The handle of one admitted connection, through which its owner reports the progress of the login and the close.
     * Confined to the connection's event loop.
     */
    public final class Ticket {
        private final PendingConnections.Connection connection;
        private boolean held = true;

        private Ticket(PendingConnections.Connection connection) {
            this.connection = connection;
        }

        /**
         * Records that the connection's login handshake was queued or allowed to start. This begins a short grace
         * period in which the connection is not closed to make room for a new one.
         */
        public void progress() {
            connection.progress();
        }

        /**
         * Records that the peer has authenticated, so that the connection stops counting against the limit of its
         * address.
         */
        public void authenticated() {
            connection.authenticated();
        }

        /**
         * Counts this connection from an HTTP proxy against the per-address limit of the client whose request it now
         * carries. Returns false if that client has reached its limit.
         */
        public boolean chargeTo(ConnectionPeer client) {
            boolean charged = connection.chargeTo(IpRateLimitKey.of(client.client()));
            if (!charged) {
                refused("refused a request", client, true);
            }
            return charged;
        }

        /**
         * Reverses {@link #chargeTo}: this connection from an HTTP proxy no longer counts against any client's
         * per-address limit.
         */
        public void stopChargingClient() {
            connection.chargeTo(null);
        }

        /**
         * Records that the connection has a session. From now on, it is never closed to make room for a new connection.
         */
        public void established() {
            connection.remove();
        }

        /** Releases the connection's share of the limits, because the connection has closed. */
        public void release() {
            if (held) {
                held = false;
                connection.remove();
                connectionClosed();
            }
        }
    }

    /**
     * Admits a connection, or counts a refusal and returns null. {@link PendingConnections} describes what happens at a limit.
     *
     * @param close closes the connection if it is displaced later; called on any thread
     */
    public @Nullable Ticket admit(ConnectionPeer peer, Runnable close) {
        // If the client arrives through an edge (DMZ proxy), count its address separately for that edge. Edges are not
        // trusted. With one shared count, a compromised edge could lock out a victim by reporting many connections from
        // the victim's address.
        String address = IpRateLimitKey.of(peer.client());
        return admit(peer, peer.edge() == null ? address : peer.edge() + "/" + address, close);
    }

    /**
     * Like {@link #admit}, for a connection from a configured proxy. A proxy carries many clients, so the per-address
     * limit does not apply; the limits of the listener and the node do.
     */
    public @Nullable Ticket admitProxy(ConnectionPeer proxy, Runnable close) {
        return admit(proxy, null, close);
    }

    private @Nullable Ticket admit(ConnectionPeer peer, @Nullable String address, Runnable close) {
        int open = connections.incrementAndGet();
        if (closed) {
            connectionClosed();
            return null;
        }
        PendingConnections.Connection connection =
                pending.add(address, open > maxConnections, reserved.test(peer), () -> {
                    counters.count(Event.DISPLACED);
                    logLimit("displaced an idle connection", peer, address != null && pending.isAtLimit(address));
                    close.run();
                });
        if (connection == null) {
            connectionClosed();
            refused("refused a connection", peer, address != null && pending.isAtLimit(address));
            return null;
        }
        counters.count(Event.CONNECTED);
        return new Ticket(connection);
    }

    private void refused(String action, ConnectionPeer peer, boolean perAddress) {
        counters.count(Event.REFUSED_FULL);
        if (perAddress) {
            counters.count(Event.REFUSED_PER_ADDRESS);
        }
        logLimit(action, peer, perAddress);
    }

    private void logLimit(String action, ConnectionPeer peer, boolean perAddress) {
        if (!warnings.allows(peer)) {
            return;
        }
        if (perAddress) {
            LOG.warn(
                    "{} from {} to port {}: too many unauthenticated connections from this address (limit {}); if it is a"
                            + " proxy, list it in trestle.web.proxies or trestle.proxy-protocol and let it report its clients",
                    action,
                    peer,
                    peer.server().getPort(),
                    pending.limitPerAddress());
        } else {
            LOG.warn(
                    "{} from {} to port {}: too many connections on this port, or too many logins in progress on this node",
                    action,
                    peer,
                    peer.server().getPort());
        }
    }

    public int connections() {
        return connections.get();
    }

    /**
     * Stops admitting connections. The returned stage completes when all admitted connections have closed and have been
     * released ({@link Ticket#release}).
     */
    public CompletionStage<Void> close() {
        closed = true;
        if (connections.get() == 0) {
            empty.complete(null);
        }
        return empty;
    }

    public boolean closed() {
        return closed;
    }

    private void connectionClosed() {
        if (connections.decrementAndGet() == 0 && closed) {
            empty.complete(null);
        }
    }
}
