package org.trestle.xmpp.session;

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

/** The endpoints of this node, by their identity in the directory. Any thread. */
public final class Endpoints {
    private static final Absent NOBODY = new Absent() {
        @Override
        public boolean keeps(String session) {
            return false;
        }

        @Override
        public void tell(String session, Stanza stanza, long entry, int place) {}
    };

    private final Map<String, Endpoint> byId = new ConcurrentHashMap<>();
    // The sets are confined to their loops, so that a round over all endpoints costs one task a loop.
    private final Map<EventLoop, Set<Endpoint>> byLoop = new ConcurrentHashMap<>();
    private final Set<String> expected = ConcurrentHashMap.newKeySet(2);
    private final AtomicLong changes = new AtomicLong();
    private volatile Absent absent = NOBODY;
    private volatile ToIntFunction<String> lastCommitted = session -> 0;
    private volatile BiConsumer<EventLoop, Runnable> logOrder = EventLoop::execute;
    private volatile Consumer<Endpoint> removed = endpoint -> {};

    /** Tells of each endpoint that has gone, on its loop. Set before the first one is added. */
    public void onRemoved(Consumer<Endpoint> listener) {
        removed = listener;
    }

    /** Called before the identity of the endpoint is in the directory. Any thread. */
    public void add(Endpoint endpoint) {
        byId.put(endpoint.id(), endpoint);
        changed();
        endpoint.onLoop(() -> {
            byLoop.computeIfAbsent(endpoint.loop(), loop -> new HashSet<>()).add(endpoint);
            endpoint.watchStream();
        });
    }

    /** Runs {@code task} on each loop that has endpoints, with those of that loop. */
    public void each(BiConsumer<EventLoop, Collection<Endpoint>> task) {
        byLoop.forEach((loop, endpoints) -> {
            try {
                loop.execute(() -> task.accept(loop, List.copyOf(endpoints)));
            } catch (RejectedExecutionException stopped) {
                byLoop.remove(loop, endpoints);
            }
        });
    }

    /** The loops that have, or had, endpoints. */
    public Set<EventLoop> loops() {
        return Set.copyOf(byLoop.keySet());
    }

    /** Those of a loop; on that loop. */
    public void on(EventLoop loop, Consumer<Endpoint> task) {
        Set<Endpoint> endpoints = byLoop.get(loop);
        if (endpoints != null) {
            List.copyOf(endpoints).forEach(task);
        }
    }

    /** What the log says to endpoints waits in {@code queue} on its way to their loops. */
    public void logOrder(BiConsumer<EventLoop, Runnable> queue) {
        logOrder = queue;
    }

    /** Runs {@code task} on the endpoint's loop, behind what the log has said to it so far. On the thread that applies the log. */
    public void inLogOrder(Endpoint endpoint, Runnable task) {
        logOrder.accept(endpoint.loop(), task);
    }

    /** Registers the source of {@link #lastCommitted}. */
    public void trackCommits(ToIntFunction<String> source) {
        lastCommitted = source;
    }

    /** The sequence number of the session's last room message in the log, or 0 if none is known. On the thread that applies the log. */
    public int lastCommitted(String session) {
        return lastCommitted.applyAsInt(session);
    }

    /** Sessions of other nodes with which this one goes on when those die. */
    public interface Absent {
        boolean keeps(String session);

        /** The log says this to the session, at this place; its own node does so, too, while it lives. */
        void tell(String session, Stanza stanza, long entry, int place);
    }

    public void absent(Absent listener) {
        absent = listener;
    }

    public Absent absent() {
        return absent;
    }

    /** A session is about to go on with this node, or is not any more: what is for it waits until it is here. Any thread. */
    void expect(String id, boolean on) {
        if (on) {
            expected.add(id);
        } else {
            expected.remove(id);
        }
    }

    /** Whether it is expected, and not here yet. */
    public boolean isExpected(String id) {
        return expected.contains(id) && !byId.containsKey(id);
    }

    /** Called on the endpoint's loop. */
    public void remove(Endpoint endpoint) {
        byId.remove(endpoint.id(), endpoint);
        changed();
        Set<Endpoint> onLoop = byLoop.get(endpoint.loop());
        if (onLoop != null) {
            onLoop.remove(endpoint);
        }
        removed.accept(endpoint);
    }

    /** An endpoint has come or gone, or one more session is {@linkplain Absent kept}. */
    public void changed() {
        changes.incrementAndGet();
    }

    /** What was looked up here holds while this is the same. */
    public long changes() {
        return changes.get();
    }

    public @Nullable Endpoint get(String id) {
        return byId.get(id);
    }

    /** One that takes what is for this audience; null when there is none. */
    public @Nullable Endpoint ofAudience(String audience) {
        for (Endpoint endpoint : byId.values()) {
            if (!endpoint.isParting() && endpoint.audience().equals(audience)) {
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

    /** Ticks every endpoint on its loop. */
    public void tick() {
        each((loop, endpoints) -> endpoints.forEach(Endpoint::tick));
    }
}
