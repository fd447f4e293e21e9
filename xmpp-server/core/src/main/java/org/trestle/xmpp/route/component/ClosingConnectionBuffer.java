package org.trestle.xmpp.route.component;

import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.endpoint.RoutingCharge;
import org.trestle.xmpp.endpoint.SessionMemoryBudgets;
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
     * The maximum time for which stanzas are held back while a component connection closes. They are normally routed as
     * soon as the connection has been removed from the directory, but that removal needs a quorum.
     */
    static final int TIMEOUT_SECONDS = 5;

    /** The limit per event loop and component. Further stanzas are bounced. */
    private static final long MAX_HELD_BYTES = 32 << 20;

    /**
     * How close a stanza had come to being written when the component connection closed. Stanzas that had come closer
     * are older, so held-back stanzas are routed in the order of these constants.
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

    /**
     * The stanzas for a component that one event loop holds back while a connection of that component closes. Confined
     * to that event loop.
     */
    private static final class HeldStanzas {
        final Map<Stage, List<Envelope>> byStage = new EnumMap<>(Stage.class);
        final List<RoutingCharge> charges = new ArrayList<>();
        final Set<String> sequenceIds = new HashSet<>();
        long bytes;
        boolean released;
    }

    private final Supplier<EventExecutor> currentLoop;
    private final SessionMemoryBudgets memory;
    private final StanzaBouncer bounces;
    private final ComponentResendQueue.Rerouter next;
    private final Map<String, Closing> byDomain = new ConcurrentHashMap<>();

    /**
     * Creates an empty buffer.
     *
     * @param next continues the routing of a stanza that need not be held back; called on the current event loop
     */
    ClosingConnectionBuffer(
            Supplier<EventExecutor> currentLoop,
            SessionMemoryBudgets memory,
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

    /**
     * Reports that a component connection has finished closing, so that the stanzas that were held back for it are
     * routed. Thread-safe.
     */
    void closed(String connection) {
        for (Closing closing : byDomain.values()) {
            if (closing.connection.equals(connection)) {
                closing.closed.complete(null);
            }
        }
    }

    /**
     * Routes a stanza to a component, or holds it back if one of the component's connections is closing. Runs on the
     * sender's event loop.
     */
    void route(String domain, Envelope envelope, @Nullable String excludedConnection) {
        route(domain, envelope, excludedConnection, excludedConnection == null ? Stage.NEW : Stage.IN_FLIGHT);
    }

    /**
     * Routes or holds back a stanza that a closing component connection had accepted but not written; see
     * {@link #route}.
     */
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
        RoutingCharge charge = envelope.tryCharge(memory, held.bytes, MAX_HELD_BYTES);
        if (charge != null) {
            held.bytes += charge.bytes();
            held.charges.add(charge);
            held.sequenceIds.add(envelope.sequenceId());
            held.byStage.computeIfAbsent(stage, first -> new ArrayList<>()).add(envelope);
        } else {
            bounces.bounce(envelope.asSent(), StanzaBouncer.QUEUE_FULL);
        }
    }

    /** Returns whether this event loop holds back a stanza of the sender. */
    boolean holds(String sequenceId) {
        for (Closing closing : byDomain.values()) {
            EventExecutor here = currentLoop.get();
            HeldStanzas held = here.inEventLoop() ? closing.bySenderLoop.get(here) : null;
            if (held != null && !held.released && held.sequenceIds.contains(sequenceId)) {
                return true;
            }
        }
        return false;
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
        // Once the connection has closed, route the held-back stanzas. The task passes through the connection's event
        // loop first and then through this one. Any stanza that is still queued on either loop is therefore handled
        // before it.
        closing.closed.thenRunAsync(() -> {}, closing.loop).thenRunAsync(() -> release(domain, closing, held), here);
        return held;
    }

    private void release(String domain, Closing closing, HeldStanzas held) {
        held.released = true;
        held.charges.forEach(RoutingCharge::release);
        held.charges.clear();
        held.byStage.values().forEach(stanzas -> stanzas.forEach(each -> next.route(domain, each, closing.connection)));
        held.byStage.clear();
    }

    /**
     * Applies the timeout: if a connection has been closing for too long, the stanzas that were held back for it are
     * routed. Also forgets connections that closed a few seconds ago. They are remembered that long because a busy
     * event loop may still be waiting for its unwritten stanzas to come back, and must hold back newer ones until then.
     * Called about once a second.
     */
    void tick() {
        byDomain.forEach((domain, closing) -> {
            if (++closing.ageSeconds > TIMEOUT_SECONDS && !closing.closed.complete(null)) {
                byDomain.remove(domain, closing);
            }
        });
    }
}
