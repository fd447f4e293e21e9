package org.trestle.cluster.raft;

import io.atomix.utils.concurrent.AbstractThreadContext;
import io.atomix.utils.concurrent.Scheduled;
import io.atomix.utils.concurrent.ThreadContext;
import io.atomix.utils.concurrent.ThreadContextFactory;
import java.time.Duration;
import java.util.concurrent.ThreadFactory;
import org.trestle.deploy.simulation.runtime.World;

/** Replaces the threads that Atomix creates with the apply thread of the calling simulated process. */
public final class HostedThreadContext extends AbstractThreadContext {
    private final ThreadContext thread =
            new EventLoopThreadContext(World.current().loop().host().applier());

    public HostedThreadContext(ThreadFactory replaced) {}

    public static ThreadContextFactory factory() {
        return () -> new HostedThreadContext(null);
    }

    @Override
    public boolean isCurrentContext() {
        return thread.isCurrentContext();
    }

    @Override
    public void checkThread() {
        thread.checkThread();
    }

    @Override
    public void execute(Runnable task) {
        thread.execute(task);
    }

    @Override
    public Scheduled schedule(Duration delay, Runnable task) {
        return thread.schedule(delay, task);
    }

    @Override
    public Scheduled schedule(Duration delay, Duration interval, Runnable task) {
        return thread.schedule(delay, interval, task);
    }

    @Override
    public void close() {
        thread.close();
    }
}
