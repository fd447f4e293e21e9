package org.trestle.xmpp.route;

import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Attachment;
import org.trestle.cluster.api.Directory;
import org.trestle.xmpp.session.DrainingNodes;
import org.trestle.xmpp.session.SessionMemory;

/**
 * Buffers stanzas for a component that has no connection but is expected to reconnect shortly, because a draining node
 * has redirected it or it has lost its last connection unexpectedly. Each event loop has its own queue per component,
 * which preserves the order.
 */
final class MovingComponents implements Directory.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(MovingComponents.class);
    private static final int SECONDS = 10;
    /** The buffer limit per event loop and component. Further stanzas are bounced. */
    private static final long MOST = 8 << 20;

    private final Directory directory;
    private final DrainingNodes draining;
    private final Supplier<EventExecutor> loop;
    private final Consumer<Transit> router;
    private final SessionMemory memory;
    private final RouteMeters meters;
    /** The components that are expected to reconnect, with the seconds left to do so. */
    private final Map<String, Integer> moving = new ConcurrentHashMap<>();

    private final Map<Lane, Queued> kept = new ConcurrentHashMap<>();
    /** For each component, the number of stanzas bounced since the last log message. */
    private final Map<String, Integer> givenUp = new ConcurrentHashMap<>();

    private record Lane(String domain, EventExecutor loop) {}

    private static final class Queued {
        final List<Transit> all = new ArrayList<>();
        long bytes;
        /** Whether the queue waits for older unconfirmed stanzas, even if the component is connected. */
        boolean isBlocked;
    }

    /**
     * @param loop returns the event loop of the calling thread
     * @param router routes a released stanza again
     */
    MovingComponents(
            Directory directory,
            DrainingNodes draining,
            Supplier<EventExecutor> loop,
            Consumer<Transit> router,
            SessionMemory memory,
            RouteMeters meters) {
        this.memory = memory;
        this.directory = directory;
        this.draining = draining;
        this.loop = loop;
        this.router = router;
        this.meters = meters;
    }

    boolean isMoving(String domain) {
        return !moving.isEmpty() && moving.containsKey(domain);
    }

    /** Starts waiting for a component that has lost a connection. Thread-safe. */
    void away(String domain) {
        moving.put(domain, SECONDS);
    }

    /** Queues a stanza behind already buffered ones. Returns false if there are none, or there is no room. */
    boolean isBehind(String domain, Transit transit) {
        return !kept.isEmpty() && kept.containsKey(new Lane(domain, loop.get())) && keep(domain, transit);
    }

    /**
     * Buffers a stanza for a disconnected component. Returns false if the component is not expected to reconnect, or
     * there is no room.
     */
    boolean keep(String domain, Transit transit) {
        EventExecutor here = loop.get();
        Lane lane = new Lane(domain, here);
        if (!here.inEventLoop() || !(isMoving(domain) || kept.containsKey(lane))) {
            return false;
        }
        Queued waiting = kept.computeIfAbsent(lane, known -> new Queued());
        if (!add(domain, waiting, transit)) {
            return false;
        }
        if (!isMoving(domain) && !waiting.isBlocked) {
            goOn(lane, false); // The component reconnected after the check above.
        }
        return true;
    }

    /**
     * Buffers a stanza until it is {@linkplain #drain drained}, and returns false if there is no room. Must be called
     * on an event loop.
     */
    boolean block(String domain, Transit transit) {
        Queued waiting = kept.computeIfAbsent(new Lane(domain, loop.get()), known -> new Queued());
        waiting.isBlocked = true;
        return add(domain, waiting, transit);
    }

    /** Removes and returns the stanzas that this event loop has buffered for the component. */
    List<Transit> drain(String domain) {
        Queued waiting = kept.isEmpty() ? null : remove(new Lane(domain, loop.get()));
        return waiting == null ? List.of() : waiting.all;
    }

    private @Nullable Queued remove(Lane lane) {
        Queued waiting = kept.remove(lane);
        if (waiting != null) {
            memory.routing().release(waiting.bytes);
        }
        return waiting;
    }

    private boolean add(String domain, Queued waiting, Transit transit) {
        int size = transit.stanza().footprint();
        if (!memory.tryAcquireRouting(size, transit.priority(), waiting.bytes, MOST)) {
            gaveUp(domain, 1);
            return false;
        }
        waiting.bytes += size;
        waiting.all.add(transit);
        return true;
    }

    @Override
    public void detached(Attachment attachment, Directory.Cause cause) {
        boolean isExpected = cause != Directory.Cause.CLOSED || draining.contains(attachment.node());
        if (isExpected && directory.active(attachment.domain()) == null) {
            away(attachment.domain());
        }
    }

    @Override
    public void attached(Attachment attachment) {
        if (!moving.isEmpty() && moving.remove(attachment.domain()) != null) {
            goOn(attachment.domain(), false);
        }
    }

    /** Stops waiting for components that have not reconnected in time. Called about once a second. */
    void tick() {
        for (String domain : List.copyOf(givenUp.keySet())) {
            Integer count = givenUp.remove(domain);
            if (count != null) {
                LOG.warn(
                        "component={} has had no connection for {} s: {} stanzas for it were returned to "
                                + "their senders; a second connection to another node would prevent this",
                        domain,
                        SECONDS,
                        count);
            }
        }
        for (String domain : moving.keySet()) {
            if (moving.computeIfPresent(domain, (one, left) -> left > 1 ? left - 1 : null) == null) {
                goOn(domain, true);
            }
        }
    }

    private void gaveUp(String domain, int count) {
        givenUp.merge(domain, count, Integer::sum);
        meters.noComponent(count);
    }

    private void goOn(String domain, boolean late) {
        for (Lane lane : kept.keySet()) {
            if (lane.domain().equals(domain)) {
                goOn(lane, late);
            }
        }
    }

    private void goOn(Lane lane, boolean late) {
        try {
            lane.loop().execute(() -> {
                Queued waiting = remove(lane);
                if (waiting != null) {
                    if (late && directory.active(lane.domain()) == null) {
                        gaveUp(lane.domain(), waiting.all.size());
                    }
                    waiting.all.forEach(router);
                }
            });
        } catch (RejectedExecutionException stopped) {
            remove(lane);
        }
    }
}
