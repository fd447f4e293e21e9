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
 * Keeps what is for a component that is nowhere and is expected: a node that is being emptied has asked it to go, or it has lost its
 * last connection without a word. Usually that takes a moment. What is sent on one event loop waits in one queue, which is confined to
 * that loop, so the order stays.
 */
final class MovingComponents implements Directory.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(MovingComponents.class);
    private static final int SECONDS = 10;
    /** Bytes of one loop for one component; more are answered with an error, as without this. */
    private static final long MOST = 8 << 20;

    private final Directory directory;
    private final DrainingNodes draining;
    private final Supplier<EventExecutor> loop;
    private final Consumer<Transit> router;
    private final SessionMemory memory;
    private final RouteMeters meters;
    /** With the seconds that are left. */
    private final Map<String, Integer> moving = new ConcurrentHashMap<>();

    private final Map<Lane, Queued> kept = new ConcurrentHashMap<>();
    /** How much was given up since this was said last. */
    private final Map<String, Integer> givenUp = new ConcurrentHashMap<>();

    private record Lane(String domain, EventExecutor loop) {}

    private static final class Queued {
        final List<Transit> all = new ArrayList<>();
        long bytes;
        /** Older ones may have to go first, wherever the component is. */
        boolean isBlocked;
    }

    /** {@code loop}: of this thread; {@code router} decides again. */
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

    /** It has lost a connection, and may come back. Any thread. */
    void away(String domain) {
        moving.put(domain, SECONDS);
    }

    /** Takes a stanza behind others that wait; false when none do. */
    boolean isBehind(String domain, Transit transit) {
        return !kept.isEmpty() && kept.containsKey(new Lane(domain, loop.get())) && keep(domain, transit);
    }

    /** Takes a stanza for a component that is nowhere; false when nobody knows that it is on its way. */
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
            goOn(lane, false); // it came between the question and the answer
        }
        return true;
    }

    /** Keeps a stanza until it is {@linkplain #drain taken out}; false when there are too many. On an event loop. */
    boolean block(String domain, Transit transit) {
        Queued waiting = kept.computeIfAbsent(new Lane(domain, loop.get()), known -> new Queued());
        waiting.isBlocked = true;
        return add(domain, waiting, transit);
    }

    /** Takes out what waits on this loop. */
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

    /** Called about once a second: who does not come in time has gone. */
    void tick() {
        for (String domain : List.copyOf(givenUp.keySet())) {
            Integer count = givenUp.remove(domain);
            if (count != null) {
                LOG.warn(
                        "component={} has had no connection for {} s: {} stanzas for it went back to their senders; with a"
                                + " second connection, to another node, none would have",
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
