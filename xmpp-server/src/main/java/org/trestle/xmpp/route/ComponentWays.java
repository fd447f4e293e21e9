package org.trestle.xmpp.route;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Attachment;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.budget.Budget;
import org.trestle.xmpp.session.SessionMemory;

/**
 * Keeps the stanzas sent to component connections on other nodes until those nodes confirm the write to the component's
 * socket. If a connection is lost first, its unconfirmed stanzas are resent in order to the next connection, and newer
 * stanzas wait behind them.
 */
final class ComponentWays {
    /** After this many seconds without a receipt, the outcome of a stanza is considered unknown. */
    private static final int PATIENCE = 10;

    /** The limit of the unconfirmed stanzas of one event loop for one connection. */
    private static final long MAX_OPEN_BYTES = 32 << 20;

    /** Routes a stanza again, avoiding the connection {@code without}. */
    interface Then {
        void take(String domain, Transit transit, @Nullable String without);
    }

    /**
     * The stanzas that one event loop has sent to one connection. Confined to that loop, except for the fields that
     * receipts and the timer update.
     */
    private static final class Way {
        final long id;
        final EventExecutor loop;
        final Attachment to;
        final Budget budget;
        /** The stanzas without a receipt, oldest first. */
        final Deque<Transit> open = new ArrayDeque<>();

        long openBytes;

        /** The number of confirmed stanzas that were removed from the queue. */
        int settled;

        volatile int written;
        /** Whether newer stanzas are blocked until this queue is empty. */
        volatile boolean awaited;

        int seconds;

        Way(long id, EventExecutor loop, Attachment to, Budget budget) {
            this.budget = budget;
            this.id = id;
            this.loop = loop;
            this.to = to;
        }

        boolean isSettled() {
            for (int last = written; settled - last < 0; settled++) {
                release(open.remove().stanza().footprint());
            }
            return open.isEmpty();
        }

        void release(long bytes) {
            openBytes -= bytes;
            budget.release(bytes);
        }
    }

    private final Directory directory;
    private final BusLink link;
    private final MovingComponents moving;
    private final SessionMemory memory;
    private final Then then;
    private final Consumer<Transit> unknown;
    private final Map<Long, Way> ways = new ConcurrentHashMap<>();
    /** A random value that distinguishes this process's queue IDs from those of earlier processes on this node. */
    private final int run = ThreadLocalRandom.current().nextInt();

    private final AtomicInteger last = new AtomicInteger();
    private volatile boolean fenced;

    /** The current queue for each component domain, per event loop. */
    private final FastThreadLocal<Map<String, Way>> present = new FastThreadLocal<>() {
        @Override
        protected Map<String, Way> initialValue() {
            return new HashMap<>();
        }
    };

    /** @param unknown handles a stanza whose delivery outcome cannot be determined */
    ComponentWays(
            Directory directory,
            BusLink link,
            MovingComponents moving,
            SessionMemory memory,
            Then then,
            Consumer<Transit> unknown) {
        this.memory = memory;
        this.moving = moving;
        this.directory = directory;
        this.link = link;
        this.then = then;
        this.unknown = unknown;
    }

    /** Returns whether this process created the queue, and is therefore responsible for its stanzas. */
    boolean isOwn(long way) {
        return (int) (way >> Integer.SIZE) == run;
    }

    /**
     * Returns whether this event loop has unconfirmed stanzas for a connection other than the active one. They may have
     * to be resent, so newer stanzas must wait.
     */
    boolean isOpen(String domain, @Nullable Attachment active) {
        Way way = present.get().get(domain);
        return way != null && (active == null || !active.connection().equals(way.to.connection())) && !way.isSettled();
    }

    /** Releases the blocked stanzas as soon as {@link #isOpen} is false. */
    void await(String domain) {
        Way way = present.get().get(domain);
        if (way != null) {
            way.awaited = true;
            seeWhetherSettled(way); // The receipt may already have arrived.
        }
    }

    /** The outcome of {@link #send}. */
    enum Outcome {
        SENT,
        /** The sender's priority has no room. Another connection of the component must not get the stanza instead. */
        REFUSED,
        /** The bus has not accepted the stanza. */
        UNREACHABLE
    }

    /** Sends a stanza to a connection on another node. */
    Outcome send(Attachment to, Transit transit) {
        Way way = present.get().get(to.domain());
        if (way == null || !way.to.connection().equals(to.connection())) {
            way = new Way((long) run << Integer.SIZE | last.incrementAndGet(), link.loop(), to, memory.routing());
            present.get().put(to.domain(), way);
            ways.put(way.id, way);
        }
        way.isSettled();
        int size = transit.stanza().footprint();
        if (!link.admits(to.node(), transit)
                || !memory.tryAcquireRouting(size, transit.priority(), way.openBytes, MAX_OPEN_BYTES)) {
            return Outcome.REFUSED;
        }
        way.openBytes += size;
        if (!link.send(to, transit, way.id, way.settled + way.open.size() + 1)) {
            way.release(size);
            return Outcome.UNREACHABLE;
        }
        way.open.add(transit);
        return Outcome.SENT;
    }

    /** Applies the receipts from another node. Thread-safe. */
    void written(Frame.Written words) {
        words.ways().forEach((id, number) -> {
            Way way = ways.get(id);
            if (way != null) {
                way.written = number;
                if (way.awaited) {
                    way.loop.execute(() -> seeWhetherSettled(way));
                }
            }
        });
    }

    private void seeWhetherSettled(Way way) {
        if (way.awaited && way.isSettled()) {
            goOn(way);
        }
    }

    /** Routes the stanzas that were blocked behind this queue. */
    private void goOn(Way way) {
        way.awaited = false;
        present.get().remove(way.to.domain(), way);
        moving.drain(way.to.domain()).forEach(each -> then.take(way.to.domain(), each, null));
    }

    /** Resends the unconfirmed stanzas of a closed connection, whose receipts have all arrived. Thread-safe. */
    void over(String connection) {
        over(way -> way.to.connection().equals(connection));
    }

    /**
     * Resends the unconfirmed stanzas for the connections of a lost node, from which no more receipts will arrive.
     * Thread-safe.
     */
    void lost(NodeId node) {
        over(way -> {
            boolean isLost = way.to.node().equals(node) && !isAttached(way);
            if (isLost && directory.active(way.to.domain()) == null) {
                moving.away(way.to.domain()); // Buffering must start before the resent stanzas are routed.
            }
            return isLost;
        });
    }

    private void over(Predicate<Way> which) {
        for (Way way : ways.values()) {
            if (which.test(way)) {
                way.loop.execute(() -> end(way, each -> then.take(way.to.domain(), each, way.to.connection())));
            }
        }
    }

    private boolean isAttached(Way way) {
        return directory.attachments(way.to.domain()).contains(way.to);
    }

    private void end(Way way, Consumer<Transit> rest) {
        if (ways.remove(way.id, way)) {
            way.isSettled();
            List<Transit> left = List.copyOf(way.open);
            way.open.clear();
            way.release(way.openBytes);
            way.written = way.settled;
            present.get().remove(way.to.domain(), way);
            List<Transit> newer = moving.drain(way.to.domain());
            left.forEach(rest);
            newer.forEach(each -> then.take(way.to.domain(), each, null));
        }
    }

    /** Times out the queues whose receipts do not arrive. Called about once a second. */
    void tick() {
        for (Way way : ways.values()) {
            way.loop.execute(() -> releaseConfirmed(way));
            boolean isThere = isAttached(way);
            way.seconds = isThere && !way.awaited ? 0 : way.seconds + 1;
            if (way.seconds > PATIENCE) {
                way.seconds = 0;
                // A connection that still exists may yet write its stanzas, so only the newer stanzas are unblocked.
                way.loop.execute(isThere ? () -> goOn(way) : () -> end(way, unknown));
            }
        }
    }

    /** An idle queue would otherwise keep its confirmed stanzas until the next one is sent. */
    private void releaseConfirmed(Way way) {
        if (ways.containsKey(way.id)) {
            way.isSettled();
        }
    }

    /** When this node recovers from fencing, the outcome of all unconfirmed stanzas is unknown. Thread-safe. */
    void serving(boolean now) {
        if (now && fenced) {
            ways.values().forEach(way -> way.loop.execute(() -> end(way, unknown)));
        }
        fenced = !now;
    }
}
