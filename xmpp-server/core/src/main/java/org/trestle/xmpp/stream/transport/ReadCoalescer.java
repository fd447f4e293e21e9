package org.trestle.xmpp.stream.transport;

import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.unix.IntegerUnixChannelOption;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lets the kernel collect a socket's input for a short time, so that a sender whose stanzas wait anyway does not cause a read for each
 * of them. The kernel still reports a batch and the end of the connection at once. Has no effect on other channels than Linux sockets.
 * Confined to the channel's event loop.
 */
final class ReadCoalescer {
    static final Duration MAX_DELAY = Duration.ofMillis(250);
    static final int BATCH_BYTES = 4096;

    private static final IntegerUnixChannelOption SO_RCVLOWAT = new IntegerUnixChannelOption("SO_RCVLOWAT", 1, 18);

    private final Channel channel;
    private final Duration maxDelay;
    private @Nullable Future<?> timer;

    ReadCoalescer(Channel channel, Duration maxDelay) {
        this.maxDelay = maxDelay;
        this.channel = channel;
    }

    /** Delays small input. Call this only after a read, so that the delays do not add up. */
    void start() {
        if (timer == null && channel instanceof EpollSocketChannel) {
            setThreshold(BATCH_BYTES);
            timer = channel.eventLoop().schedule(this::stop, maxDelay.toNanos(), TimeUnit.NANOSECONDS);
        }
    }

    /** Makes the kernel report the input that it has collected, and all further input at once. */
    void stop() {
        if (timer != null) {
            timer.cancel(false);
            timer = null;
            setThreshold(1);
        }
    }

    private void setThreshold(int bytes) {
        if (channel.isOpen()) {
            channel.config().setOption(SO_RCVLOWAT, bytes);
        }
    }
}
