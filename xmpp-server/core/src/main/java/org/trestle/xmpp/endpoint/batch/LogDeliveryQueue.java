package org.trestle.xmpp.endpoint.batch;

import io.netty.channel.EventLoop;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;

/**
 * Passes the deliveries of room stanzas and archived messages from the thread that applies the log to the event loops
 * of their recipients. The tasks of one loop run in the order of the log. A task may be delayed, so that several
 * stanzas share one system call per recipient. Confined to the thread that applies the log, unless a method says
 * otherwise.
 */
public final class LogDeliveryQueue {
    /** The deliveries of a loop run without further delay once they have this many events. */
    public static final int FULL_BATCH_EVENTS = 8;

    /**
     * The interval in milliseconds at which batched stanzas are written to their recipients. It is slightly shorter
     * than the interval at which a large room commits its messages.
     */
    private static final int BATCH_PERIOD_MILLIS = 15;

    /** A task that collects consecutive events until another task is queued behind it. */
    public interface OpenBatch extends Runnable {
        /** Returns the number of events. */
        int size();
    }

    private final LoopBatcher batcher;
    private final Map<EventLoop, OpenBatch> open = new LinkedHashMap<>();
    /** The loops that have closed batches whose run has not been scheduled yet. */
    private final Set<EventLoop> waiting = new LinkedHashSet<>();
    /** The loops that must run their tasks as soon as no further log entry is ready to be applied. */
    private final Set<EventLoop> due = new LinkedHashSet<>();

    private volatile boolean closeRequested;

    public LogDeliveryQueue(Timers timers) {
        batcher = new LoopBatcher(timers, FULL_BATCH_EVENTS, Runnable::run);
    }

    /** Appends a task, and runs all tasks of the loop without delay. */
    public void now(EventLoop loop, Runnable task) {
        close(loop);
        batcher.now(loop, task);
    }

    /** Appends a task that may be delayed by up to {@code millis}. */
    public void within(EventLoop loop, int millis, Runnable task) {
        close(loop);
        batcher.within(loop, millis, task);
    }

    /**
     * Appends a task that runs after {@link #settled}. The stanzas of one log entry then share one write per recipient,
     * and one replication frame to the standby node.
     */
    public void withEntry(EventLoop loop, Runnable task) {
        close(loop);
        batcher.add(loop, task, 0);
        due.add(loop);
    }

    /** Returns the loop's last task if it still accepts events. */
    public @Nullable OpenBatch openBatch(EventLoop loop) {
        if (closeRequested) {
            closeRequested = false;
            closeAll();
        }
        return open.get(loop);
    }

    /** Keeps later events out of the batches that are open now, because a direct stanza waits for them. Thread-safe. */
    public void requestClose() {
        closeRequested = true;
    }

    /** Appends a batch, to which the caller may add events for as long as {@link #openBatch} returns it. */
    public void open(EventLoop loop, OpenBatch batch) {
        close(loop);
        open.put(loop, batch);
    }

    /** Ends the open batch of a loop, if it has one. */
    public void close(EventLoop loop) {
        OpenBatch batch = open.remove(loop);
        if (batch != null) {
            batcher.add(loop, batch, batch.size());
            waiting.add(loop);
        }
    }

    /** Ends the open batches of all loops. */
    public void closeAll() {
        List.copyOf(open.keySet()).forEach(this::close);
    }

    /** Schedules the queued tasks. Called when no further log entry is ready to be applied. */
    public void settled() {
        closeAll();
        waiting.forEach(loop -> batcher.schedule(loop, BATCH_PERIOD_MILLIS));
        waiting.clear();
        due.forEach(batcher::runNow);
        due.clear();
    }

    /** Returns whether {@link #afterQueued} would wait for a delivery that has not begun. Thread-safe. */
    public boolean hasQueued(EventLoop loop) {
        return batcher.hasQueued(loop);
    }

    /** Runs a task on the loop after the deliveries that it has received so far, within {@code millis}. Thread-safe. */
    public void afterQueued(EventLoop loop, int millis, Runnable task) {
        batcher.within(loop, millis, task);
    }
}
