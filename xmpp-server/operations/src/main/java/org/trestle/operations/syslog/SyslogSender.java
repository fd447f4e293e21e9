package org.trestle.operations.syslog;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.log.LogOutputs;
import org.trestle.base.time.Backoff;
import org.trestle.runtime.settings.LocalSyslogSettings.Server;

/**
 * Forwards log lines to one syslog server on a dedicated thread. Logging never blocks: lines that do not fit in the
 * queue are counted and dropped. While the server is unreachable, the sender retries, and logs the outage only after it
 * ends.
 */
final class SyslogSender implements LogOutputs.Output, AutoCloseable {
    static final int MAX_QUEUED_LINES = 1000;

    private static final Logger log = LoggerFactory.getLogger(SyslogSender.class);
    private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(30));
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private final Server server;
    private final BlockingQueue<byte[]> queued = new ArrayBlockingQueue<>(MAX_QUEUED_LINES);
    private final AtomicLong lost = new AtomicLong();
    /** The lines that are queued or being sent. */
    private final AtomicLong pending = new AtomicLong();

    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread thread;
    private volatile boolean closing;
    private volatile @Nullable String failure;
    private @Nullable SyslogConnection connection;

    SyslogSender(Server server) {
        this.server = server;
        thread = Thread.ofPlatform().name("syslog " + server).daemon().unstarted(this::run);
        LogOutputs.register(this);
        thread.start();
    }

    Server server() {
        return server;
    }

    /** Queues a line. Thread-safe and non-blocking. */
    void enqueue(byte[] line) {
        pending.incrementAndGet();
        if (!queued.offer(line)) {
            pending.decrementAndGet();
            lost.incrementAndGet();
            LogOutputs.countDroppedLine();
        }
    }

    /** An exit does not wait for a server that is known to be unreachable. */
    @Override
    public boolean hasPendingLines() {
        return failure == null && pending.get() > 0;
    }

    /** Returns why the server is unreachable, or null if no failure is known. */
    @Nullable
    String failure() {
        return failure;
    }

    long lost() {
        return lost.get();
    }

    private void run() {
        try {
            while (!closing || !queued.isEmpty()) {
                byte[] line = queued.poll(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
                if (line != null) {
                    deliver(line);
                    pending.decrementAndGet();
                }
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } finally {
            LogOutputs.unregister(this);
            disconnect();
        }
    }

    private void deliver(byte[] line) throws InterruptedException {
        for (Duration pause = BACKOFF.first(); ; pause = BACKOFF.after(pause)) {
            try {
                send(line);
                if (failure != null) {
                    failure = null;
                    log.info("the syslog server {} is reachable again; lines lost: {}", server, lost.getAndSet(0));
                } else if (lost.get() > 0 && queued.isEmpty()) {
                    log.warn(
                            "the syslog server {} did not read fast enough; lines lost: {}", server, lost.getAndSet(0));
                }
                return;
            } catch (IOException failed) {
                disconnect();
                failure = FailureCauses.describe(failed);
            }
            if (closed.await(pause.toSeconds(), TimeUnit.SECONDS)) {
                return;
            }
        }
    }

    private void send(byte[] line) throws IOException {
        SyslogConnection open = connection;
        if (open == null) {
            open = SyslogConnection.open(server);
            connection = open;
        } else if (queued.isEmpty()) {
            open.check();
        }
        open.send(line);
    }

    private void disconnect() {
        try (SyslogConnection done = connection) {
            connection = null;
        } catch (IOException exception) {
            log.debug("closing the connection to {}: {}", server, exception.getMessage());
        }
    }

    /** Blocks briefly to send the queued lines. */
    @Override
    public void close() {
        closing = true;
        try {
            if (failure == null) {
                thread.join(LogOutputs.FLUSH_TIMEOUT.toMillis());
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
        closed.countDown();
        thread.interrupt();
    }
}
