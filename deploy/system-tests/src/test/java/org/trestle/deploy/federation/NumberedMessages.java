package org.trestle.deploy.federation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.trestle.deploy.support.client.RawClient;

/** Sends numbered messages at a steady rate across a fault, and verifies that each arrives and that none overtakes another. */
final class NumberedMessages {
    static final int BEFORE_FAULT = 200;
    private static final int TOTAL = 600;
    private static final int INTERVAL_MILLIS = 5;

    private final RawClient sender;
    private final RawClient recipient;
    private int duplicates;
    private long longestGapNanos;

    NumberedMessages(RawClient sender, RawClient recipient) {
        this.sender = sender;
        this.recipient = recipient;
    }

    /** Returns when the last message has arrived. {@code fault} runs when {@link #BEFORE_FAULT} messages have. */
    void send(Runnable fault) throws IOException {
        ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();
        AtomicInteger next = new AtomicInteger();
        try {
            clock.scheduleWithFixedDelay(
                    () -> write(next.getAndIncrement()), 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
            receive(fault);
        } finally {
            clock.shutdownNow();
        }
    }

    private void write(int number) {
        try {
            if (number < TOTAL) {
                sender.write(FederationSite.chat(recipient.jid(), number));
            }
        } catch (IOException broken) {
            throw new UncheckedIOException(broken);
        }
    }

    private void receive(Runnable fault) throws IOException {
        long lastNanos = System.nanoTime();
        int expected = 0;
        while (expected < TOTAL) {
            int number = Integer.parseInt(recipient.await("(?<=<body>)\\d+(?=</body>)"));
            if (number < expected) {
                duplicates++;
                continue;
            }
            assertEquals(expected, number, "a message was lost or overtaken");
            long now = System.nanoTime();
            longestGapNanos = expected < BEFORE_FAULT ? 0 : Math.max(longestGapNanos, now - lastNanos);
            lastNanos = now;
            if (++expected == BEFORE_FAULT) {
                fault.run();
            }
        }
    }

    int duplicates() {
        return duplicates;
    }

    /** Returns the longest time without a new message after the fault. */
    Duration longestGap() {
        return Duration.ofNanos(longestGapNanos);
    }
}
