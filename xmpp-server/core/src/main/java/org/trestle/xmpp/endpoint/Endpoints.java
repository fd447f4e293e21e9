package org.trestle.xmpp.endpoint;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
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
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.jid.FullJid;

/**
 * This node's endpoints (client sessions and component connections), indexed by the ID that they have in the cluster's
 * session directory. Thread-safe.
 */
public final class Endpoints {

    private final Map<String, Endpoint> byId = new ConcurrentHashMap<>();
    // The endpoints of each event loop. Only that loop accesses its set, so visiting all endpoints takes one task per
    // loop.
    private final Map<EventLoop, Set<Endpoint>> byLoop = new ConcurrentHashMap<>();
    private final Map<EventLoop, EndpointChecks> checks = new ConcurrentHashMap<>();
    private final Set<Endpoint> components = ConcurrentHashMap.newKeySet();
    private final Set<String> expected = ConcurrentHashMap.newKeySet(2);
    private final Multiset<String> beingBound = ConcurrentHashMultiset.create();
    private final AtomicLong modificationCount = new AtomicLong();
    private final Consumer<Endpoint> removed;
    private final StanzaTap tap = new StanzaTap();

    /** @param removed is called for each removed endpoint, on that endpoint's event loop */
    public Endpoints(Consumer<Endpoint> removed) {
        this.removed = removed;
    }

    public StanzaTap tap() {
        return tap;
    }

    /** Registers an endpoint. Must be called before its ID appears in the directory. */
    public void add(Endpoint endpoint) {
        // Stanzas can be queued on the loop from now on, so barriers must cover it even if it is stuck.
        addLoop(endpoint.loop());
        byId.put(endpoint.id(), endpoint);
        if (endpoint.audience().startsWith(Endpoint.COMPONENT_AUDIENCE)) {
            components.add(endpoint);
        }
        invalidateLookups();
        endpoint.onLoop(() -> {
            byLoop.computeIfAbsent(endpoint.loop(), loop -> new HashSet<>()).add(endpoint);
            checks.computeIfAbsent(endpoint.loop(), loop -> new EndpointChecks())
                    .add(endpoint);
            endpoint.watchStream();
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

    /** Adds an event loop to {@link #loops}. Federation's loop has no endpoints, but sends stanzas to other nodes too. */
    public void addLoop(EventLoop loop) {
        byLoop.computeIfAbsent(loop, first -> new HashSet<>());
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

    /** Records that this node has submitted a binding for a full JID, or has learned the outcome. */
    public void setBeingBound(FullJid jid, boolean on) {
        if (on) {
            beingBound.add(jid.toString());
        } else {
            beingBound.remove(jid.toString());
        }
    }

    /** Returns whether a login on this node may have replaced a session in a log entry that this node has not applied. */
    public boolean isBeingReplaced(Binding session) {
        return beingBound.contains(session.account() + '/' + session.resource());
    }

    /** Unregisters an endpoint. Runs on the endpoint's event loop. */
    public void remove(Endpoint endpoint) {
        byId.remove(endpoint.id(), endpoint);
        components.remove(endpoint);
        invalidateLookups();
        Set<Endpoint> onLoop = byLoop.get(endpoint.loop());
        if (onLoop != null) {
            onLoop.remove(endpoint);
        }
        EndpointChecks ofLoop = checks.get(endpoint.loop());
        if (ofLoop != null) {
            ofLoop.remove(endpoint);
        }
        removed.accept(endpoint);
    }

    /**
     * Increments {@link #modificationCount}, so that callers discard the endpoint lookups that they have cached. Called
     * when an endpoint is added or removed, and when a {@linkplain SessionReplicas replica} is added.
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

    Stream<Endpoint> components() {
        return components.stream();
    }

    public Collection<Endpoint> all() {
        return List.copyOf(byId.values());
    }

    /** Passes on each backlog that had reached {@link Backlog#RECOVERED_AGE} at the latest periodic check. */
    public void forEachBacklog(BiConsumer<Endpoint, Backlog> consumer) {
        checks.values().forEach(ofLoop -> ofLoop.backlogs().forEach(consumer));
    }

    public int size() {
        return byId.size();
    }

    /**
     * Runs the periodic checks that are due, on the event loops of their endpoints.
     *
     * @param includesIdle whether to check the idle endpoints too, so that they give up memory
     */
    public void tick(LongSupplier nanos, boolean includesIdle) {
        checks.forEach((loop, ofLoop) -> {
            try {
                loop.execute(() -> ofLoop.run(nanos.getAsLong(), includesIdle));
            } catch (RejectedExecutionException stopped) {
                checks.remove(loop);
                byLoop.remove(loop);
            }
        });
    }
}
