package org.trestle.net;

import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.attempts.AddressKey;
import org.trestle.net.admission.HandshakeGate;
import org.trestle.net.admission.PendingConnections;

/** Limits the connections of one listener: all of them, and the unauthenticated ones of each address. Thread-safe. */
public final class Admission {
    /** What is counted for arriving connections. */
    public enum Event {
        /** A connection was accepted. */
        CONNECTED,
        /** A connection could not be accepted, for example because the process has no file descriptor left. */
        ACCEPT_FAILED,
        /** A connection was closed at once, because a limit is reached and no other connection could be displaced. */
        REFUSED_FULL,
        /** An idle or stalled connection without a session was closed to make room. */
        DISPLACED
    }

    private final int maxConnections;
    private final EventCounters<Event> counters;
    private final PendingConnections.Listener pending;
    private final Predicate<InetSocketAddress> reserved;
    private final AtomicInteger connections = new AtomicInteger();
    private final CompletableFuture<Void> empty = new CompletableFuture<>();
    private volatile boolean closed;

    /** Creates the limits of a listener that does not share the node-wide limit on pending connections. */
    public Admission(int maxConnections, int maxUnauthenticated, EventCounters<Event> counters) {
        this(maxConnections, maxUnauthenticated, counters, HandshakeGate.unlimited());
    }

    /**
     * @param maxConnections connections at once
     * @param maxUnauthenticated unauthenticated connections for each IPv4 address or IPv6 /64 network
     */
    public Admission(int maxConnections, int maxUnauthenticated, EventCounters<Event> counters, HandshakeGate gate) {
        this.maxConnections = maxConnections;
        this.counters = counters;
        this.pending = gate.pending().listener(maxUnauthenticated);
        this.reserved = gate::isReserved;
    }

    /** An admitted connection. Confined to its event loop. */
    public final class Ticket {
        private final PendingConnections.Connection connection;
        private boolean held = true;

        private Ticket(PendingConnections.Connection connection) {
            this.connection = connection;
        }

        /** The connection's handshake was queued or admitted, which protects it from displacement for a while. */
        public void progress() {
            connection.progress();
        }

        /** The peer has authenticated and no longer counts against its address. */
        public void authenticated() {
            connection.authenticated();
        }

        /** The connection has a session and can no longer be displaced. */
        public void established() {
            connection.remove();
        }

        /** The connection is closed. */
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
    public @Nullable Ticket admit(InetSocketAddress peer, Runnable close) {
        int open = connections.incrementAndGet();
        if (closed) {
            connectionClosed();
            return null;
        }
        PendingConnections.Connection connection =
                pending.add(AddressKey.of(peer), open > maxConnections, reserved.test(peer), () -> {
                    counters.count(Event.DISPLACED);
                    close.run();
                });
        if (connection == null) {
            connectionClosed();
            counters.count(Event.REFUSED_FULL);
            return null;
        }
        counters.count(Event.CONNECTED);
        return new Ticket(connection);
    }

    public int connections() {
        return connections.get();
    }

    /** Admits no further connections. Completes when the last connection is closed and its stream has been notified. */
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
