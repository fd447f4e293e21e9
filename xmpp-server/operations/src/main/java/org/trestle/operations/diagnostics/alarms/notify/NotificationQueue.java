package org.trestle.operations.diagnostics.alarms.notify;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.base.time.Timers;
import org.trestle.net.outbound.ReceiverBackoff;

/**
 * The undelivered notifications of one channel, oldest first. A notification is retried until it is delivered, and the
 * hourly limit only delays it. A later one about the same alarm may replace it, so the last one to arrive is always the
 * newest. Thread-safe.
 */
final class NotificationQueue {
    private static final Logger log = LoggerFactory.getLogger(NotificationQueue.class);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final int MAX_NOTIFICATIONS = 256;

    /** @param remainder the recipients who still lack a mail that others have, or null if nobody has it */
    private record Entry(AlarmNotification notice, @Nullable NotificationChannel remainder) {}

    private final Object lock = new Object();
    private final NotificationChannel channel;
    private final int perHour;
    private final Timers timers;
    private final Executor threads;
    private final Predicate<AlarmNotification> maySend;
    private final ReceiverBackoff backoff;
    private final List<Entry> entries = new ArrayList<>();
    private final Deque<Long> sentNanos = new ArrayDeque<>();
    private int suppressed;
    private boolean sending;

    /** @param maySend whether a notification may be sent now; it must give the same answer for all about one alarm */
    NotificationQueue(
            NotificationChannel channel,
            int perHour,
            Timers timers,
            Executor threads,
            Predicate<AlarmNotification> maySend) {
        this.channel = channel;
        this.perHour = perHour;
        this.timers = timers;
        this.threads = threads;
        this.maySend = maySend;
        this.backoff = new ReceiverBackoff(timers);
    }

    /** Appends a notification. At most one earlier one about its alarm stays, and none while the limit is reached. */
    void add(AlarmNotification notice) {
        synchronized (lock) {
            List<Entry> earlier = about(notice.id());
            earlier.stream()
                    .limit(Math.max(0, earlier.size() - (isLimited() ? 0 : 1)))
                    .forEach(this::suppress);
            if (entries.size() == MAX_NOTIFICATIONS) {
                suppress(entries.get(0));
            }
            entries.add(new Entry(notice, null));
        }
    }

    private void suppress(Entry entry) {
        entries.remove(entry);
        suppressed++;
        log.info(
                "alarm notification suppressed ({}): {}",
                channel.name(),
                entry.notice().subject());
    }

    private List<Entry> about(String alarmId) {
        return entries.stream()
                .filter(entry -> entry.notice().id().equals(alarmId))
                .toList();
    }

    boolean contains(String alarmId) {
        synchronized (lock) {
            return !about(alarmId).isEmpty();
        }
    }

    /** Discards the notifications about an alarm that another node now reports. */
    void remove(String alarmId) {
        synchronized (lock) {
            entries.removeAll(about(alarmId));
        }
    }

    private boolean isLimited() {
        sentNanos.removeIf(sent -> timers.nanos() - sent >= HOUR.toNanos());
        return sentNanos.size() >= perHour;
    }

    /** Starts to send what is due. The owner calls this periodically, which ends the pauses. */
    void flush() {
        synchronized (lock) {
            if (!sending && !entries.isEmpty()) {
                sending = true;
                threads.execute(() -> {
                    for (Entry entry = next(); entry != null; entry = next()) {
                        deliver(entry);
                    }
                });
            }
        }
    }

    /** Takes remainders last, so that one full mailbox does not keep new notifications from the other recipients. */
    private @Nullable Entry next() {
        synchronized (lock) {
            Entry next = backoff.cause() != null || isLimited()
                    ? null
                    : entries.stream()
                            .filter(entry -> maySend.test(entry.notice()))
                            .min(Comparator.comparing(entry -> entry.remainder() != null))
                            .orElse(null);
            sending = next != null;
            return next;
        }
    }

    private AlarmNotification withCount(Entry entry) {
        synchronized (lock) {
            return entry.remainder() == null ? entry.notice().withSuppressed(suppressed) : entry.notice();
        }
    }

    private void deliver(Entry entry) {
        AlarmNotification notice = withCount(entry);
        try {
            String answer =
                    Objects.requireNonNullElse(entry.remainder(), channel).send(notice);
            log.info("sent by {}: {} ({})", channel.name(), notice.subject(), TerminalEscaper.of(answer));
            delivered(entry, notice, null);
        } catch (PartialDeliveryException partial) {
            delivered(entry, notice, partial.remainder());
            failed(partial);
        } catch (IOException | RuntimeException failure) {
            failed(failure);
        }
    }

    private void failed(Exception failure) {
        log.warn(
                "alarm notification failed ({}): {}",
                channel.name(),
                TerminalEscaper.of(FailureCauses.describe(failure)));
        backoff.failed(failure);
    }

    private void delivered(Entry entry, AlarmNotification notice, @Nullable NotificationChannel remainder) {
        synchronized (lock) {
            backoff.reset();
            if (entry.remainder() == null) {
                sentNanos.add(timers.nanos());
                suppressed -= notice.suppressed();
            }
            boolean isCurrent = entries.remove(entry);
            // The remainder of an earlier notification must not follow this one.
            entries.removeIf(
                    other -> other.remainder() != null && other.notice().id().equals(notice.id()));
            if (remainder != null && isCurrent) {
                entries.add(0, new Entry(notice, remainder));
            }
        }
    }
}
