package org.trestle.xmpp.route.component;

import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.endpoint.SessionMemory;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.delivery.StanzaBouncer;

/**
 * Preserves the order of the stanzas for a component while one of its connections to this node closes. Stanzas that the
 * connection has not written go back to their senders' event loops to be rerouted, and newer stanzas could overtake
 * them. Each event loop therefore holds all stanzas for the component until the connection has left the directory and
 * all its unwritten stanzas have come back.
 *
 * <p>{@link ComponentResendQueue} does the same for connections to other nodes.
 */
final class ClosingConnectionBuffer {
    /**
     * The longest time for which stanzas are held. They are normally released when the closing connection leaves the
     * directory, but that cannot happen without a quorum.
     */
    private static final int TIMEOUT_SECONDS = 5;

    /** The limit per event loop and component. Further stanzas are bounced. */
    private static final long MAX_HELD_BYTES = 32 << 20;

    /**
     * How far a stanza had progressed towards the connection when the connection closed. Held stanzas are released in
     * the order of these constants.
     */
    private enum Stage {
        UNWRITTEN,
        IN_FLIGHT,
        NEW
    }

    private static final class Closing {
        final String connection;
        final EventExecutor loop;
        final CompletableFuture<Void> closed = new CompletableFuture<>();
        final Map<EventExecutor, HeldStanzas> bySenderLoop = new ConcurrentHashMap<>();
        /** The seconds since the connection started to close. Accessed only by {@link #tick}. */
        int ageSeconds;

        Closing(String connection, EventExecutor loop) {
            this.connection = connection;
            this.loop = loop;
        }
    }

    /** The stanzas that one sender's event loop holds back for the component. Confined to that event loop. */
    private static final class HeldStanzas {
        final Map<Stage, List<Envelope>> byStage = new EnumMap<>(Stage.class);
        long bytes;
        boolean released;
    }

    private final Supplier<EventExecutor> currentLoop;
    private final SessionMemory memory;
    private final StanzaBouncer bounces;
    private final ComponentResendQueue.Rerouter next;
    private final Map<String, Closing> byDomain = new ConcurrentHashMap<>();

    /** @param next routes a stanza that is not held, on the current event loop */
    ClosingConnectionBuffer(
            Supplier<EventExecutor> currentLoop,
            SessionMemory memory,
            StanzaBouncer bounces,
            ComponentResendQueue.Rerouter next) {
        this.currentLoop = currentLoop;
        this.memory = memory;
        this.bounces = bounces;
        this.next = next;
    }

    /** Starts to hold back all stanzas for the component, because one of its connections is closing. Thread-safe. */
    void closing(String domain, String connection, EventExecutor loop) {
        Closing previous = byDomain.put(domain, new Closing(connection, loop));
        if (previous != null) {
            previous.closed.complete(null);
        }
    }

    /** Releases the stanzas that are held for this connection. Thread-safe. */
    void closed(String connection) {
        for (Closing closing : byDomain.values()) {
            if (closing.connection.equals(connection)) {
                closing.closed.complete(null);
            }
        }
    }

    /** Routes or holds a stanza. Runs on the sender's event loop. */
    void route(String domain, Envelope envelope, @Nullable String excludedConnection) {
        route(domain, envelope, excludedConnection, excludedConnection == null ? Stage.NEW : Stage.IN_FLIGHT);
    }

    /** Like {@link #route}, for a stanza that the connection had accepted but not written. */
    void routeUnwritten(String domain, Envelope envelope, String connection) {
        route(domain, envelope, connection, Stage.UNWRITTEN);
    }

    private void route(String domain, Envelope envelope, @Nullable String excludedConnection, Stage stage) {
        Closing closing = byDomain.isEmpty() ? null : byDomain.get(domain);
        HeldStanzas held = closing == null ? null : heldOnThisLoop(domain, closing);
        if (held == null || held.released) {
            next.route(domain, envelope, excludedConnection);
            return;
        }
        int size = envelope.stanza().footprint();
        if (memory.tryAcquireRouting(size, envelope.priority(), held.bytes, MAX_HELD_BYTES)) {
            held.bytes += size;
            held.byStage.computeIfAbsent(stage, first -> new ArrayList<>()).add(envelope);
        } else {
            bounces.bounce(envelope.asSent(), StanzaBouncer.QUEUE_FULL);
        }
    }

    private @Nullable HeldStanzas heldOnThisLoop(String domain, Closing closing) {
        EventExecutor here = currentLoop.get();
        if (!here.inEventLoop()) {
            return null;
        }
        HeldStanzas known = closing.bySenderLoop.get(here);
        if (known != null) {
            return known;
        }
        HeldStanzas held = new HeldStanzas();
        closing.bySenderLoop.put(here, held);
        // The release is scheduled first on the connection's event loop and then on this one. It therefore runs after
        // every stanza that is still queued on its way to the connection or back from it.
        closing.closed.thenRunAsync(() -> {}, closing.loop).thenRunAsync(() -> release(domain, closing, held), here);
        return held;
    }

    private void release(String domain, Closing closing, HeldStanzas held) {
        held.released = true;
        memory.routing().release(held.bytes);
        held.byStage.values().forEach(stanzas -> stanzas.forEach(each -> next.route(domain, each, closing.connection)));
        held.byStage.clear();
    }

    /**
     * Releases the held stanzas of connections that have been closing for too long, and forgets closed connections. A
     * closed connection is remembered for a few seconds, because a busy event loop may not have received its unwritten
     * stanzas yet and must still hold back newer ones. Called about once a second.
     */
    void tick() {
        byDomain.forEach((domain, closing) -> {
            if (++closing.ageSeconds > TIMEOUT_SECONDS && !closing.closed.complete(null)) {
                byDomain.remove(domain, closing);
            }
        });
    }
}
