package org.trestle.cluster.raft;

import io.atomix.utils.concurrent.AbstractThreadContext;
import io.atomix.utils.concurrent.Scheduled;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs Atomix's Raft thread on the event loop that reads the links of the log, so that an entry passes between the network and
 * the disk without waking another thread. The loop belongs to the transport, and outlives this context.
 */
final class EventLoopThreadContext extends AbstractThreadContext {
    private static final Logger LOG = LoggerFactory.getLogger(EventLoopThreadContext.class);

    private final EventExecutor loop;
    private final Set<Future<?>> timers = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    EventLoopThreadContext(EventExecutor loop) {
        this.loop = loop;
    }

    @Override
    public boolean isCurrentContext() {
        return loop.inEventLoop();
    }

    @Override
    public void checkThread() {
        if (!loop.inEventLoop()) {
            throw new IllegalStateException("not on the Raft thread");
        }
    }

    @Override
    public void execute(Runnable task) {
        try {
            loop.execute(() -> run(task));
        } catch (RejectedExecutionException stopped) {
            LOG.debug("A Raft task was dropped, because the node is stopping");
        }
    }

    @Override
    public Scheduled schedule(Duration delay, Runnable task) {
        return track(loop.schedule(() -> run(task), delay.toMillis(), TimeUnit.MILLISECONDS));
    }

    @Override
    public Scheduled schedule(Duration delay, Duration interval, Runnable task) {
        return track(loop.scheduleAtFixedRate(
                () -> run(task), delay.toMillis(), interval.toMillis(), TimeUnit.MILLISECONDS));
    }

    private Scheduled track(Future<?> timer) {
        timers.add(timer);
        timer.addListener(ended -> timers.remove(timer));
        return () -> timer.cancel(false);
    }

    private void run(Runnable task) {
        try {
            if (!closed) {
                task.run();
            }
        } catch (RuntimeException failure) {
            LOG.error("A task of the Raft thread failed", failure);
        }
    }

    @Override
    public void close() {
        closed = true;
        timers.forEach(timer -> timer.cancel(false));
    }
}
