package org.trestle.base.io;

import java.io.IOException;
import java.time.Duration;
import org.slf4j.Logger;
import org.trestle.base.time.Backoff;

/**
 * Computes the pauses of a listening socket that cannot accept, usually because the process has no file descriptor left.
 * The connection is still pending, so an immediate retry would fail in a busy loop. The failure and the recovery are each
 * logged once. Not thread-safe.
 */
public final class AcceptBackoff {
    /** The first pause. Each further pause is twice as long. */
    public static final Duration MIN_PAUSE = Duration.ofMillis(50);

    /** The longest pause, which lets the socket recover soon after descriptors become available. */
    public static final Duration MAX_PAUSE = Duration.ofSeconds(2);

    private static final Backoff BACKOFF = new Backoff(MIN_PAUSE, MAX_PAUSE);

    private final Logger log;
    private final String subject;
    private Duration next = MIN_PAUSE;
    private boolean failing;

    /** @param subject what the socket accepts, such as "cluster connections" */
    public AcceptBackoff(Logger log, String subject) {
        this.log = log;
        this.subject = subject;
    }

    /** Records that a connection was accepted on this address. */
    public void accepted(Object address) {
        if (failing) {
            failing = false;
            next = MIN_PAUSE;
            log.info("accepting {} again on {}", subject, address);
        }
    }

    /** Records a failure to accept on this address, and returns the pause before the next attempt. */
    public Duration failed(Object address, IOException cause) {
        if (!failing) {
            failing = true;
            log.warn(
                    "cannot accept {} on {}: {}; open connections are still served. If there are too many open files, "
                            + "raise the limit of the process (LimitNOFILE, ulimit -n)",
                    subject,
                    address,
                    cause.getMessage());
        }
        Duration pause = next;
        next = BACKOFF.after(pause);
        return pause;
    }
}
