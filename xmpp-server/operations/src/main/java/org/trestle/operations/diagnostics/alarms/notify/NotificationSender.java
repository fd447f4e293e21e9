package org.trestle.operations.diagnostics.alarms.notify;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.base.time.Timers;

/** Sends notifications sequentially, with retries and an hourly rate limit. Thread-safe. */
final class NotificationSender {
    private static final Logger log = LoggerFactory.getLogger(NotificationSender.class);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final List<Duration> RETRY_DELAYS =
            List.of(Duration.ofSeconds(10), Duration.ofMinutes(1), Duration.ofMinutes(5), Duration.ofMinutes(20));

    private final List<NotificationChannel> channels;
    private final int perHour;
    private final Timers timers;
    private final Executor thread;
    private final Deque<Instant> sent = new ArrayDeque<>();
    private int suppressed;

    /** @param thread runs one task at a time and rejects tasks when its queue is full */
    NotificationSender(List<NotificationChannel> channels, int perHour, Timers timers, Executor thread) {
        this.channels = List.copyOf(channels);
        this.perHour = perHour;
        this.timers = timers;
        this.thread = thread;
    }

    void send(AlarmNotification notice) {
        int before;
        synchronized (sent) {
            Instant now = timers.now();
            while (!sent.isEmpty() && sent.getFirst().isBefore(now.minus(HOUR))) {
                sent.removeFirst();
            }
            if (sent.size() >= perHour) {
                suppressed++;
                log.info("alarm notification suppressed by the limit of {} per hour: {}", perHour, notice.subject());
                return;
            }
            sent.addLast(now);
            before = suppressed;
            suppressed = 0;
        }
        AlarmNotification whole =
                new AlarmNotification(notice.event(), notice.id(), notice.alarm(), notice.node(), notice.at(), before);
        channels.forEach(channel -> enqueue(channel, whole, 0));
    }

    private void enqueue(NotificationChannel channel, AlarmNotification notice, int retries) {
        try {
            thread.execute(() -> deliver(channel, notice, retries));
        } catch (RejectedExecutionException full) {
            log.warn("alarm notification dropped because the queue is full: {}", notice.subject());
        }
    }

    private void deliver(NotificationChannel channel, AlarmNotification notice, int retries) {
        try {
            String answer = channel.send(notice);
            log.info("sent by {}: {} ({})", channel.name(), notice.subject(), TerminalEscaper.of(answer));
        } catch (IOException failed) {
            NotificationChannel retry =
                    failed instanceof PartialDeliveryException partial ? partial.remainder() : channel;
            boolean last = retry == null || retries == RETRY_DELAYS.size();
            log.warn(
                    "alarm notification failed ({}): {}; {}",
                    channel.name(),
                    TerminalEscaper.of(String.valueOf(failed.getMessage())),
                    last ? "giving up on: " + notice.subject() : "will retry");
            if (retry != null && !last) {
                timers.after(RETRY_DELAYS.get(retries), () -> enqueue(retry, notice, retries + 1));
            }
        }
    }
}
