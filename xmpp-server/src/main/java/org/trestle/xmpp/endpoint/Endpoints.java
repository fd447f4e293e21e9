package org.trestle.xmpp.endpoint;

import io.netty.channel.EventLoop;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.stanza.Stanza;

/**
 * This node's endpoints (client sessions and component connections), indexed by the ID that they have in the cluster's
 * session directory. Thread-safe.
 */
public final class Endpoints {
    private static final Replicas NO_REPLICAS = new Replicas() {
        @Override
        public boolean hasReplica(String session) {
            return false;
        }

        @Override
        public void appendFromLog(String session, Stanza stanza, long logIndex, int indexInEntry, boolean copy) {}
    };

    private final Map<String, Endpoint> byId = new ConcurrentHashMap<>();
    // The endpoints of each event loop. Only that loop accesses its set, so visiting all endpoints takes one task per
    // loop.
    private final Map<EventLoop, Set<Endpoint>> byLoop = new ConcurrentHashMap<>();
    private final Set<String> expected = ConcurrentHashMap.newKeySet(2);
    private final AtomicLong modificationCount = new AtomicLong();
    private volatile Replicas replicas = NO_REPLICAS;
    private volatile FederationGateway remoteDomains = FederationGateway.NONE;
    private volatile ToIntFunction<String> lastCommitted = session -> 0;
    private volatile BiConsumer<EventLoop, Runnable> logOrder = EventLoop::execute;
    private volatile Consumer<Endpoint> removed = endpoint -> {};

    /**
     * Sets the listener that is called for each removed endpoint, on that endpoint's event loop. Must be called before
     * any endpoint is added.
     */
    public void onRemoved(Consumer<Endpoint> listener) {
        removed = listener;
    }

    /** Registers an endpoint. Must be called before its ID appears in the directory. */
    public void add(Endpoint endpoint) {
        byId.put(endpoint.id(), endpoint);
        invalidateLookups();
        endpoint.onLoop(() -> {
            byLoop.computeIfAbsent(endpoint.loop(), loop -> new HashSet<>()).add(endpoint);
            endpoint.watchStream();
        });
    }

    /** Runs {@code task} on each event loop that has endpoints, and passes it the endpoints of that loop. */
    public void forEachLoop(BiConsumer<EventLoop, Collection<Endpoint>> task) {
        byLoop.forEach((loop, endpoints) -> {
            try {
                loop.execute(() -> task.accept(loop, List.copyOf(endpoints)));
            } catch (RejectedExecutionException stopped) {
                byLoop.remove(loop, endpoints);
            }
        });
    }

    /** Returns the event loops that have or have had endpoints. */
    public Set<EventLoop> loops() {
        return Set.copyOf(byLoop.keySet());
    }

    /** Runs {@code task} for each endpoint of an event loop. Must be called on that loop. */
    public void on(EventLoop loop, Consumer<Endpoint> task) {
        Set<Endpoint> endpoints = byLoop.get(loop);
        if (endpoints != null) {
            List.copyOf(endpoints).forEach(task);
        }
    }

    /** Sets the queue through which stanzas from the replicated log reach the event loops of their recipients. */
    public void logOrder(BiConsumer<EventLoop, Runnable> queue) {
        logOrder = queue;
    }

    /**
     * Runs {@code task} on the endpoint's event loop, after the stanzas from earlier entries of the replicated log have
     * been delivered to the endpoint. Must be called on the thread that applies the log.
     */
    public void inLogOrder(Endpoint endpoint, Runnable task) {
        logOrder.accept(endpoint.loop(), task);
    }

    /**
     * Sets the function that {@link #lastCommitted} uses to look up the sequence number of a session's last committed
     * room message.
     */
    public void trackCommits(ToIntFunction<String> source) {
        lastCommitted = source;
    }

    /**
     * Returns the sequence number of the session's last room message in the log, or 0 if none is known. Runs on the thread that
     * applies the log.
     */
    public int lastCommitted(String session) {
        return lastCommitted.applyAsInt(session);
    }

    /** The replicas that this node holds as the standby for sessions of other nodes. */
    public interface Replicas {
        boolean hasReplica(String session);

        /**
         * Adds a stanza from the replicated log to this node's replica of a session. The node that hosts the session
         * delivers the same stanza to the client, unless that node has failed.
         *
         * @param copy whether other sessions also receive the stanza
         */
        void appendFromLog(String session, Stanza stanza, long logIndex, int indexInEntry, boolean copy);

        /**
         * Adds a room stanza from the replicated log to this node's replica of a session. The stanza is marked as a
         * copy, because the room's other occupants also receive it.
         */
        default void appendFromLog(String session, Stanza stanza, long logIndex, int indexInEntry) {
            appendFromLog(session, stanza, logIndex, indexInEntry, true);
        }
    }

    public void replicas(Replicas listener) {
        replicas = listener;
    }

    public Replicas replicas() {
        return replicas;
    }

    /**
     * Sets the gateway through which stanzas reach other XMPP servers. The gateway's event loop is added to
     * {@link #loops}, because it sends stanzas to other cluster nodes just as the endpoints' loops do.
     */
    public void remoteDomains(FederationGateway federation, EventLoop loop) {
        byLoop.computeIfAbsent(loop, first -> new HashSet<>());
        remoteDomains = federation;
    }

    /** Returns the interface through which stanzas are sent to other XMPP servers. */
    public FederationGateway remoteDomains() {
        return remoteDomains;
    }

    /** Marks or unmarks a session as migrating to this node. Stanzas for it are buffered until it is registered. */
    public void setExpected(String id, boolean on) {
        if (on) {
            expected.add(id);
        } else {
            expected.remove(id);
        }
    }

    /** Returns whether the session is migrating here and has not been registered yet. */
    public boolean isExpected(String id) {
        return expected.contains(id) && !byId.containsKey(id);
    }

    /** Unregisters an endpoint. Runs on the endpoint's event loop. */
    public void remove(Endpoint endpoint) {
        byId.remove(endpoint.id(), endpoint);
        invalidateLookups();
        Set<Endpoint> onLoop = byLoop.get(endpoint.loop());
        if (onLoop != null) {
            onLoop.remove(endpoint);
        }
        removed.accept(endpoint);
    }

    /**
     * Increments {@link #modificationCount}, so that callers discard the endpoint lookups that they have cached. Called
     * when an endpoint is added or removed, and when a {@linkplain Replicas replica} is added.
     */
    public void invalidateLookups() {
        modificationCount.incrementAndGet();
    }

    /** Returns a modification count. A cached lookup is valid while this count is unchanged. */
    public long modificationCount() {
        return modificationCount.get();
    }

    public @Nullable Endpoint get(String id) {
        return byId.get(id);
    }

    /**
     * Returns an open endpoint whose {@link Endpoint#audience} equals the given key, or null if there is none. The
     * server tracks the presence that it has delivered to an endpoint under this key. All connections of one component
     * share one key.
     */
    public @Nullable Endpoint ofAudience(String audience) {
        for (Endpoint endpoint : byId.values()) {
            if (endpoint.isOpen() && endpoint.audience().equals(audience)) {
                return endpoint;
            }
        }
        return null;
    }

    public Collection<Endpoint> all() {
        return List.copyOf(byId.values());
    }

    public int size() {
        return byId.size();
    }

    /** Runs the periodic checks of every endpoint on its event loop. */
    public void tick() {
        forEachLoop((loop, endpoints) -> endpoints.forEach(Endpoint::tick));
    }
}
