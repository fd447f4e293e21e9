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
 * What this node has sent to components on others, until those say that it was given to the component's socket. When the connection
 * is lost before, the rest goes to the next one, in order, and what is sent meanwhile waits behind it.
 */
final class ComponentWays {
    /** After so many seconds without a word nobody will ever say what has become of it. */
    private static final int PATIENCE = 10;

    /** The limit of the unconfirmed stanzas of one event loop for one connection. */
    private static final long MAX_OPEN_BYTES = 32 << 20;

    /** Says where a stanza goes now, if not to this connection. */
    interface Then {
        void take(String domain, Transit transit, @Nullable String without);
    }

    /** What one event loop has sent to one connection; confined to that loop, but for what other nodes say of it. */
    private static final class Way {
        final long id;
        final EventExecutor loop;
        final Attachment to;
        final Budget budget;
        /** Those that are not known to be written, oldest first. */
        final Deque<Transit> open = new ArrayDeque<>();

        long openBytes;

        /** How many were, as far as they are taken out. */
        int settled;

        volatile int written;
        /** Whether others wait for the end of this. */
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
    /** A former process of this node had another one. */
    private final int run = ThreadLocalRandom.current().nextInt();

    private final AtomicInteger last = new AtomicInteger();
    private volatile boolean fenced;

    /** The way that is in use, by the component's domain; each event loop has its own. */
    private final FastThreadLocal<Map<String, Way>> present = new FastThreadLocal<>() {
        @Override
        protected Map<String, Way> initialValue() {
            return new HashMap<>();
        }
    };

    /** {@code unknown}: takes what may have been written or not, and nobody can say. */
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

    /** Whether this process has sent it, and cares for it. */
    boolean isOwn(long way) {
        return (int) (way >> Integer.SIZE) == run;
    }

    /** Whether older stanzas of this loop may still have to go to this connection, having been sent to another one: new ones wait. */
    boolean isOpen(String domain, @Nullable Attachment active) {
        Way way = present.get().get(domain);
        return way != null && (active == null || !active.connection().equals(way.to.connection())) && !way.isSettled();
    }

    /** Others wait until {@link #isOpen} is false. */
    void await(String domain) {
        Way way = present.get().get(domain);
        if (way != null) {
            way.awaited = true;
            seeWhetherSettled(way); // the word may have come before anybody waited for it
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

    /** Another node has written so much. Any thread. */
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

    /** What has waited for the end of this is decided anew. */
    private void goOn(Way way) {
        way.awaited = false;
        present.get().remove(way.to.domain(), way);
        moving.drain(way.to.domain()).forEach(each -> then.take(way.to.domain(), each, null));
    }

    /** Nothing more is written to this connection, and all that was is known here. Any thread. */
    void over(String connection) {
        over(way -> way.to.connection().equals(connection));
    }

    /** Nothing more comes from this node, which was lost with its connections. Any thread. */
    void lost(NodeId node) {
        over(way -> {
            boolean isLost = way.to.node().equals(node) && !isAttached(way);
            if (isLost && directory.active(way.to.domain()) == null) {
                moving.away(way.to.domain()); // what comes back must not be there before this is known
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

    /** Called about once a second: nobody waits for ever for a word that does not come. */
    void tick() {
        for (Way way : ways.values()) {
            way.loop.execute(() -> releaseConfirmed(way));
            boolean isThere = isAttached(way);
            way.seconds = isThere && !way.awaited ? 0 : way.seconds + 1;
            if (way.seconds > PATIENCE) {
                way.seconds = 0;
                // A connection that is there may still take what it has: only the others do not wait for it any more.
                way.loop.execute(isThere ? () -> goOn(way) : () -> end(way, unknown));
            }
        }
    }

    /** A way that is idle would otherwise keep its confirmed stanzas until the next one is sent. */
    private void releaseConfirmed(Way way) {
        if (ways.containsKey(way.id)) {
            way.isSettled();
        }
    }

    /** While this node is out of touch nobody can say what has become of anything. Any thread. */
    void serving(boolean now) {
        if (now && fenced) {
            ways.values().forEach(way -> way.loop.execute(() -> end(way, unknown)));
        }
        fenced = !now;
    }
}
