package org.trestle.node.shell;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Backs off when the console cannot accept a connection, usually because the process has no file descriptor left. The
 * connection is still pending, so an immediate retry would fail too. The delay grows with each failure, and only the
 * first failure is logged.
 */
final class ConsoleAcceptBackoff {
    /** The first delay. Each further delay is twice as long. */
    static final Duration MIN_DELAY = Duration.ofMillis(50);

    /** The longest delay, which lets commands work again soon after descriptors become available. */
    static final Duration MAX_DELAY = Duration.ofSeconds(2);

    private static final Logger log = LoggerFactory.getLogger(ConsoleAcceptBackoff.class);

    private final CountDownLatch closed = new CountDownLatch(1);
    private Duration next = MIN_DELAY;
    private boolean failing;

    /** Records that a connection was accepted. */
    void accepted() {
        if (failing) {
            failing = false;
            next = MIN_DELAY;
            log.info("the console is accepting commands again");
        }
    }

    /**
     * Records a failure to accept a connection, and returns how long to wait before the next attempt. Only the first of
     * several consecutive failures is logged.
     */
    Duration failed(IOException cause) {
        if (!failing) {
            failing = true;
            log.warn(
                    "the console cannot accept commands: {}; retrying. If the cause is too many open "
                            + "files, raise the limit of the process (LimitNOFILE, ulimit -n)",
                    cause.getMessage());
        }
        Duration pause = next;
        Duration doubled = next.multipliedBy(2);
        next = doubled.compareTo(MAX_DELAY) > 0 ? MAX_DELAY : doubled;
        return pause;
    }

    /** Waits for the given time, or until {@link #close} is called. */
    void pause(Duration time) {
        try {
            boolean over = closed.await(time.toMillis(), TimeUnit.MILLISECONDS);
            log.trace("backoff ended, closed={}", over);
        } catch (InterruptedException failure) {
            Thread.currentThread().interrupt();
        }
    }

    void close() {
        closed.countDown();
    }
}
