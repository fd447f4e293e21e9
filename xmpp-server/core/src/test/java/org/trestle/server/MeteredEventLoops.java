package org.trestle.server;

import com.sun.management.ThreadMXBean;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.local.LocalIoHandler;
import io.netty.util.concurrent.EventExecutor;
import java.lang.management.ManagementFactory;

/** Event loops that count the bytes that they allocate. */
final class MeteredEventLoops extends MultiThreadIoEventLoopGroup {
    MeteredEventLoops(int threads) {
        super(threads, LocalIoHandler.newFactory());
    }

    long allocatedBytes() {
        long sum = 0;
        for (EventExecutor loop : this) {
            sum += ((ThreadMXBean) ManagementFactory.getThreadMXBean())
                    .getThreadAllocatedBytes(
                            ((SingleThreadIoEventLoop) loop).threadProperties().id());
        }
        return sum;
    }
}
