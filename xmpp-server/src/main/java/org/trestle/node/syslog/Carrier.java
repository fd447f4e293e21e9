package org.trestle.node.syslog;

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
import org.trestle.cluster.api.Failures;
import org.trestle.node.settings.SyslogState.Server;

/**
 * Forwards log lines to one syslog server on a dedicated thread. Logging never blocks: lines that do not fit in the
 * queue are counted and dropped. While the server is unreachable, the sender retries, and logs the outage only after it
 * ends.
 */
final class Carrier implements AutoCloseable {
    static final int WAITING = 1000;

    private static final Logger log = LoggerFactory.getLogger(Carrier.class);
    private static final long MOST_SECONDS = 30;
    /** How long a stopping node waits for its last lines to be sent. */
    private static final Duration LAST = Duration.ofSeconds(2);

    private final Server server;
    private final BlockingQueue<byte[]> waiting = new ArrayBlockingQueue<>(WAITING);
    private final AtomicLong lost = new AtomicLong();
    private final CountDownLatch over = new CountDownLatch(1);
    private final Thread thread;
    private volatile boolean ending;
    private volatile @Nullable String trouble;
    private @Nullable Wire wire;

    Carrier(Server server) {
        this.server = server;
        thread = new Thread(this::run, "syslog " + server);
        thread.setDaemon(true);
        thread.start();
    }

    Server server() {
        return server;
    }

    /** Queues a line. Thread-safe and non-blocking. */
    void take(byte[] line) {
        if (!waiting.offer(line)) {
            lost.incrementAndGet();
        }
    }

    /** Returns why the server is unreachable, or null if no failure is known. */
    @Nullable
    String trouble() {
        return trouble;
    }

    int waiting() {
        return waiting.size();
    }

    long lost() {
        return lost.get();
    }

    private void run() {
        try {
            while (!ending || !waiting.isEmpty()) {
                byte[] line = waiting.poll(LAST.toMillis() / 10, TimeUnit.MILLISECONDS);
                if (line != null) {
                    deliver(line);
                }
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } finally {
            hangUp();
        }
    }

    private void deliver(byte[] line) throws InterruptedException {
        for (long pause = 1; ; pause = Math.min(2 * pause, MOST_SECONDS)) {
            try {
                send(line);
                if (trouble != null) {
                    trouble = null;
                    log.info("the syslog server {} is reachable again; lines lost: {}", server, lost.getAndSet(0));
                }
                return;
            } catch (IOException failed) {
                hangUp();
                trouble = Failures.words(failed);
            }
            if (over.await(pause, TimeUnit.SECONDS)) {
                return;
            }
        }
    }

    private void send(byte[] line) throws IOException {
        Wire open = wire;
        if (open == null) {
            open = Wire.open(server);
            wire = open;
        } else if (waiting.isEmpty()) {
            open.check();
        }
        open.send(line);
    }

    private void hangUp() {
        try (Wire done = wire) {
            wire = null;
        } catch (IOException gone) {
            log.debug("closing the connection to {}: {}", server, gone.getMessage());
        }
    }

    /** Blocks briefly to send the queued lines. */
    @Override
    public void close() {
        ending = true;
        try {
            if (trouble == null) {
                thread.join(LAST.toMillis());
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
        over.countDown();
        thread.interrupt();
    }
}
