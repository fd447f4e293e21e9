package org.trestle.server;

import com.sun.management.ThreadMXBean;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.local.LocalIoHandler;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.lang.management.ManagementFactory;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/** Event loops that count the tasks that they receive from other event loops, and the bytes that they allocate. */
final class MeteredEventLoops extends MultiThreadIoEventLoopGroup {
    MeteredEventLoops(int threads) {
        super(threads, LocalIoHandler.newFactory());
    }

    @Override
    protected IoEventLoop newChild(Executor executor, IoHandlerFactory handlers, Object... arguments) {
        return new Loop(this, executor, handlers);
    }

    long handOffs() {
        long sum = 0;
        for (EventExecutor loop : this) {
            sum += ((Loop) loop).handOffs.get();
        }
        return sum;
    }

    long allocatedBytes() {
        long sum = 0;
        for (EventExecutor loop : this) {
            sum += ((ThreadMXBean) ManagementFactory.getThreadMXBean())
                    .getThreadAllocatedBytes(((Loop) loop).threadProperties().id());
        }
        return sum;
    }

    private static final class Loop extends SingleThreadIoEventLoop {
        final AtomicLong handOffs = new AtomicLong();

        Loop(IoEventLoopGroup parent, Executor executor, IoHandlerFactory handlers) {
            super(parent, executor, handlers);
        }

        @Override
        public void execute(Runnable task) {
            if (!inEventLoop() && Thread.currentThread() instanceof FastThreadLocalThread) {
                handOffs.incrementAndGet();
            }
            super.execute(task);
        }
    }
}
