package org.trestle.runtime.shell;

import java.io.IOException;
import java.nio.channels.Channel;
import java.util.concurrent.TimeUnit;

/** Closes a channel at a deadline, which ends a blocked read. A Unix socket has no timeout of its own. */
final class ChannelDeadline extends Thread {
    private final Channel channel;
    private final long deadlineNanos;

    ChannelDeadline(Channel channel, long deadlineNanos) {
        super("deadline");
        this.channel = channel;
        this.deadlineNanos = deadlineNanos;
        setDaemon(true);
    }

    @Override
    public void run() {
        try (channel) {
            TimeUnit.NANOSECONDS.sleep(deadlineNanos - System.nanoTime());
        } catch (IOException | InterruptedException closedAnyway) {
            return;
        }
    }
}
