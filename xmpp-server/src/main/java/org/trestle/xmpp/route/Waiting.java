package org.trestle.xmpp.route;

import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.NodeBus;
import org.trestle.xmpp.session.SessionMemory;

/**
 * What is for a session between two nodes: the first was lost, and its client has not come to another one yet. Each event loop keeps
 * what it would have sent, and goes on in the same order, so that nothing is lost or overtaken. A moment later the heir of the lost
 * node takes the session, and then everything that waits.
 */
final class Waiting implements Directory.Listener {
    /** Bytes that one event loop keeps. */
    private static final long MOST = 16 << 20;

    /** Bytes that one event loop keeps for one session. */
    private static final long MAX_SESSION_BYTES = 8 << 20;

    /** Says where a stanza goes now. */
    interface Then {
        void deliver(Binding to, Recipient recipient, Transit transit);

        void ended(String session, Recipient recipient, Transit transit);
    }

    private record Held(Recipient recipient, Transit transit) {}

    /** The stanzas for one session. */
    private static final class HeldQueue {
        final Queue<Held> all = new ArrayDeque<>();
        long bytes;
    }

    /** Of one event loop, and changed only there. */
    private static final class Lane {
        final Map<String, HeldQueue> bySession = new ConcurrentHashMap<>();
        long bytes;
    }

    private final Directory directory;
    private final NodeBus bus;
    private final SessionMemory memory;
    private final Predicate<String> isComing;
    private final Then then;
    private final Map<EventExecutor, Lane> lanes = new ConcurrentHashMap<>();

    /** {@code isComing}: whether a session is about to be on this node. */
    Waiting(Directory directory, NodeBus bus, SessionMemory memory, Predicate<String> isComing, Then then) {
        this.memory = memory;
        this.directory = directory;
        this.bus = bus;
        this.isComing = isComing;
        this.then = then;
    }

    /**
     * Keeps a stanza for a session that waits; false when it can be delivered now, behind all that was kept for it here.
     *
     * @param missing whether the session should be on this node and is not
     */
    boolean keeps(Binding to, Recipient recipient, Transit transit, boolean missing) {
        if (bus.owes()) {
            bus.giveBackNow(); // older ones, which have to be first
        }
        boolean waits = to.waiting() || (missing && isComing.test(to.session()));
        if (!waits && lanes.isEmpty()) {
            return false;
        }
        EventExecutor loop = bus.loop();
        if (!loop.inEventLoop()) {
            if (waits) {
                loop.execute(() -> again(to, recipient, transit));
            }
            return waits;
        }
        Lane held = lanes.get(loop);
        if (!waits) {
            if (held != null) {
                release(loop, to);
            }
            return false;
        }
        if (held == null || !held.bySession.containsKey(to.session())) {
            bus.giveBackNow(); // older ones, which have to be first
        }
        Lane lane = lanes.getOrDefault(loop, new Lane());
        HeldQueue queue = lane.bySession.getOrDefault(to.session(), new HeldQueue());
        int size = transit.stanza().footprint();
        long maxLaneBytes = transit.priority().shareOf(MOST);
        if (lane.bytes + size > maxLaneBytes
                || !memory.tryAcquireRouting(size, transit.priority(), queue.bytes, MAX_SESSION_BYTES)) {
            return false;
        }
        lane.bytes += size;
        queue.bytes += size;
        queue.all.add(new Held(recipient, transit));
        lane.bySession.put(to.session(), queue);
        lanes.put(loop, lane);
        if (!stillWaits(to)) {
            loop.execute(() -> release(loop, to));
        }
        return true;
    }

    /** What was read of the directory a moment ago may have changed before there was something to release. */
    private boolean stillWaits(Binding read) {
        Binding now = directory.binding(read.account(), read.resource());
        return now != null && now.session().equals(read.session()) && (now.waiting() || isComing.test(read.session()));
    }

    /** On that loop. */
    private void release(EventExecutor loop, Binding of) {
        Lane lane = lanes.get(loop);
        HeldQueue held = lane == null ? null : lane.bySession.remove(of.session());
        if (lane == null || held == null) {
            return;
        }
        if (lane.bySession.isEmpty()) {
            lanes.remove(loop); // while nobody waits, nobody asks
        }
        lane.bytes -= held.bytes;
        memory.routing().release(held.bytes);
        for (Held each : held.all) {
            again(of, each.recipient, each.transit);
        }
    }

    private void again(Binding of, Recipient recipient, Transit transit) {
        Binding now = directory.binding(of.account(), of.resource());
        if (now != null && now.session().equals(of.session())) {
            then.deliver(now, recipient, transit);
        } else {
            then.ended(of.session(), recipient, transit);
        }
    }

    private void releaseAll(Binding of) {
        lanes.forEach((loop, lane) -> {
            if (lane.bySession.containsKey(of.session())) {
                loop.execute(() -> release(loop, of));
            }
        });
    }

    /** The session is here: what waited because it was coming goes on. Any thread. */
    void arrived(Binding here) {
        releaseAll(here);
    }

    @Override
    public void moved(Binding before, Binding after) {
        releaseAll(after);
    }

    @Override
    public void unbound(Binding binding, Directory.@Nullable Cause cause) {
        releaseAll(binding);
    }
}
