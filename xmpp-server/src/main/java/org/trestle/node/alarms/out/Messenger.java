package org.trestle.node.alarms.out;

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
import org.trestle.cluster.time.Timers;
import org.trestle.turn.journal.Printable;

/** Sends notifications sequentially, with retries and an hourly rate limit. Thread-safe. */
final class Messenger {
    private static final Logger log = LoggerFactory.getLogger(Messenger.class);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final List<Duration> AGAIN =
            List.of(Duration.ofSeconds(10), Duration.ofMinutes(1), Duration.ofMinutes(5), Duration.ofMinutes(20));

    private final List<Way> ways;
    private final int perHour;
    private final Timers timers;
    private final Executor thread;
    private final Deque<Instant> sent = new ArrayDeque<>();
    private int held;

    /** @param thread runs one task at a time and rejects tasks when its queue is full */
    Messenger(List<Way> ways, int perHour, Timers timers, Executor thread) {
        this.ways = List.copyOf(ways);
        this.perHour = perHour;
        this.timers = timers;
        this.thread = thread;
    }

    void send(Notice notice) {
        int before;
        synchronized (sent) {
            Instant now = timers.now();
            while (!sent.isEmpty() && sent.getFirst().isBefore(now.minus(HOUR))) {
                sent.removeFirst();
            }
            if (sent.size() >= perHour) {
                held++;
                log.info("alarm notification suppressed by the limit of {} per hour: {}", perHour, notice.subject());
                return;
            }
            sent.addLast(now);
            before = held;
            held = 0;
        }
        Notice whole = new Notice(notice.event(), notice.id(), notice.alarm(), notice.node(), notice.at(), before);
        ways.forEach(way -> later(way, whole, 0));
    }

    private void later(Way way, Notice notice, int tries) {
        try {
            thread.execute(() -> tryNow(way, notice, tries));
        } catch (RejectedExecutionException full) {
            log.warn("alarm notification dropped because the queue is full: {}", notice.subject());
        }
    }

    private void tryNow(Way way, Notice notice, int tries) {
        try {
            String answer = way.send(notice);
            log.info("sent by {}: {} ({})", way.name(), notice.subject(), Printable.of(answer));
        } catch (IOException failed) {
            boolean last = tries == AGAIN.size();
            log.warn(
                    "alarm notification failed ({}): {}; {}",
                    way.name(),
                    Printable.of(String.valueOf(failed.getMessage())),
                    last ? "giving up on: " + notice.subject() : "will retry");
            if (!last) {
                timers.after(AGAIN.get(tries), () -> later(way, notice, tries + 1));
            }
        }
    }
}
