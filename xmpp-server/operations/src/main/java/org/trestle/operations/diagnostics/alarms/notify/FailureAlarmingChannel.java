package org.trestle.operations.diagnostics.alarms.notify;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import org.trestle.base.budget.BackgroundTaskHealth;

/** Raises an alarm while notifications cannot be delivered by mail or by webhook. */
final class FailureAlarmingChannel implements NotificationChannel {
    private final NotificationChannel delegate;
    private final BackgroundTaskHealth monitor;

    FailureAlarmingChannel(NotificationChannel delegate, MeterRegistry registry) {
        this(
                delegate,
                new BackgroundTaskHealth(delegate instanceof MailChannel ? "alarm-mail" : "alarm-webhook", registry));
    }

    private FailureAlarmingChannel(NotificationChannel delegate, BackgroundTaskHealth monitor) {
        this.delegate = delegate;
        this.monitor = monitor;
    }

    @Override
    public String name() {
        return delegate.name();
    }

    @Override
    public String send(AlarmNotification notice) throws IOException {
        try {
            String answer = delegate.send(notice);
            monitor.succeeded();
            return answer;
        } catch (PartialDeliveryException partial) {
            monitor.failed(partial);
            NotificationChannel remainder = partial.remainder();
            throw new PartialDeliveryException(
                    String.valueOf(partial.getMessage()),
                    remainder == null ? null : new FailureAlarmingChannel(remainder, monitor),
                    partial);
        } catch (IOException failed) {
            monitor.failed(failed);
            throw failed;
        }
    }
}
