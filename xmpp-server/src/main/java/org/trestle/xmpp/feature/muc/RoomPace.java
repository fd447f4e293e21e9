package org.trestle.xmpp.feature.muc;

import io.netty.channel.EventLoop;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tasks of event loops that cost less together: what is said goes into one entry of the log, and to each reader with one system call.
 * One queue for each loop, in the order in which they came. What comes after a pause does not wait, nor does what is enough
 * for a turn.
 */
final class RoomPace {
    private static final Logger LOG = LoggerFactory.getLogger(RoomPace.class);

    private static final long LONG_AGO = TimeUnit.HOURS.toNanos(1);

    /** After this time the remaining tasks are scheduled again, so that the loop reads and writes its connections in between. */
    private static final long SLICE = TimeUnit.MILLISECONDS.toNanos(20);

    /** So many share what a turn costs: to wait for more would save little, and slow down who waits for his own words. */
    static final int ENOUGH = 8;

    private final LongSupplier nanos;
    private final Consumer<Runnable> together;
    private final Map<EventLoop, Turn> turns = new ConcurrentHashMap<>();

    /** @param together runs each turn */
    RoomPace(LongSupplier nanos, Consumer<Runnable> together) {
        this.nanos = nanos;
        this.together = together;
    }

    /** Behind all that was added for this loop before, when its turn comes: somebody has to plan it. */
    void add(EventLoop loop, Runnable task) {
        add(loop, task, 1);
    }

    /** The same for one that does the work of {@code count}. */
    void add(EventLoop loop, Runnable task, int count) {
        Turn turn = turn(loop);
        turn.waiting.add(task);
        turn.added.addAndGet(count);
    }

    /**
     * Gives the loop a turn: now, unless it has just had one and little waits.
     *
     * @param period milliseconds from one turn to the next
     */
    void plan(EventLoop loop, int period) {
        turn(loop).plan(TimeUnit.MILLISECONDS.toNanos(period));
    }

    /** The same when it does not matter whether that is so many milliseconds later; whatever comes behind it may bring it out before. */
    void within(EventLoop loop, int millis, Runnable task) {
        Turn turn = turn(loop);
        turn.waiting.add(task);
        turn.planWithin(millis);
    }

    /** The same without waiting for others. */
    void now(EventLoop loop, Runnable task) {
        Turn turn = turn(loop);
        turn.waiting.add(task);
        turn.after(0, turn);
    }

    /** Does all that waits for this loop, on which it is called. */
    void finish(EventLoop loop) {
        Turn turn = turn(loop);
        if (!turn.waiting.isEmpty()) {
            together.accept(turn::finish);
        }
    }

    private Turn turn(EventLoop loop) {
        return turns.computeIfAbsent(loop, Turn::new);
    }

    private final class Turn implements Runnable {
        private final EventLoop loop;
        private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
        private final AtomicInteger added = new AtomicInteger();
        private final AtomicBoolean planned = new AtomicBoolean();
        private final AtomicBoolean plannedWithin = new AtomicBoolean();
        private volatile long last = nanos.getAsLong() - LONG_AGO;

        Turn(EventLoop loop) {
            this.loop = loop;
        }

        void plan(long period) {
            if (added.get() >= ENOUGH) {
                added.set(0);
                after(0, this::begin);
            } else if (planned.compareAndSet(false, true)) {
                after(last + period - nanos.getAsLong(), this::planned);
            }
        }

        void planWithin(int millis) {
            if (plannedWithin.compareAndSet(false, true)) {
                after(TimeUnit.MILLISECONDS.toNanos(millis), () -> {
                    plannedWithin.set(false);
                    run();
                });
            }
        }

        private void after(long pause, Runnable task) {
            try {
                if (pause > 0) {
                    loop.schedule(task, pause, TimeUnit.NANOSECONDS);
                } else {
                    loop.execute(task);
                }
            } catch (RejectedExecutionException stopped) {
                // The node is ending, and so are these streams.
            }
        }

        /** Who adds something from now on plans anew. */
        private void planned() {
            planned.set(false);
            begin();
        }

        private void begin() {
            added.set(0);
            last = nanos.getAsLong();
            run();
        }

        @Override
        public void run() {
            if (!waiting.isEmpty()) {
                together.accept(this::all);
            }
        }

        private void all() {
            long until = nanos.getAsLong() + SLICE;
            while (once()) {
                if (nanos.getAsLong() - until > 0 && !waiting.isEmpty()) {
                    loop.schedule(this, 0, TimeUnit.NANOSECONDS);
                    return;
                }
            }
        }

        void finish() {
            while (once()) {
                // one after the other
            }
        }

        /** False when nothing waits any more. */
        private boolean once() {
            Runnable task = waiting.poll();
            if (task == null) {
                return false;
            }
            try {
                task.run();
            } catch (RuntimeException mistake) {
                LOG.error("something in a room was not done because of a mistake of ours", mistake);
            }
            return true;
        }
    }
}
