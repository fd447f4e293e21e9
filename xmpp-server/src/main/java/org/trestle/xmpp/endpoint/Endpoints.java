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

/** The endpoints of this node, by their ID in the directory. Thread-safe. */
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
    // Each set is confined to its event loop, so visiting all endpoints costs one task per loop.
    private final Map<EventLoop, Set<Endpoint>> byLoop = new ConcurrentHashMap<>();
    private final Set<String> expected = ConcurrentHashMap.newKeySet(2);
    private final AtomicLong modificationCount = new AtomicLong();
    private volatile Replicas replicas = NO_REPLICAS;
    private volatile RemoteDomains remoteDomains = RemoteDomains.NONE;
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
     * Runs {@code task} on the endpoint's event loop, after all stanzas that the log has produced for it so far. Must
     * be called on the thread that applies the log.
     */
    public void inLogOrder(Endpoint endpoint, Runnable task) {
        logOrder.accept(endpoint.loop(), task);
    }

    /** Registers the source of {@link #lastCommitted}. */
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
         * Adds a stanza from the replicated log to the session's replica. The session's own node also delivers it, as
         * long as that node is alive.
         *
         * @param copy whether other sessions get the stanza too
         */
        void appendFromLog(String session, Stanza stanza, long logIndex, int indexInEntry, boolean copy);

        /** Adds a room stanza, which all occupants get. */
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

    /** Installs federation. Its event loop counts among the {@link #loops}, because it sends stanzas to other nodes. */
    public void remoteDomains(RemoteDomains federation, EventLoop loop) {
        byLoop.computeIfAbsent(loop, first -> new HashSet<>());
        remoteDomains = federation;
    }

    /** Returns the path to recipients on other servers. */
    public RemoteDomains remoteDomains() {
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
     * Invalidates cached lookups, because an endpoint was added or removed, or a {@linkplain Replicas replica} was added.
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

    /** Returns an endpoint with this {@link Endpoint#audience} that is not closing, or null if there is none. */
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
