package org.trestle.node.diagnostics.alarms.notify;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import org.trestle.cluster.budget.TaskMonitor;

/** Raises an alarm while notifications cannot be delivered by mail or by webhook. */
final class MonitoredChannel implements NotificationChannel {
    private final NotificationChannel delegate;
    private final TaskMonitor monitor;

    MonitoredChannel(NotificationChannel delegate, MeterRegistry registry) {
        this(delegate, new TaskMonitor(delegate instanceof MailChannel ? "alarm-mail" : "alarm-webhook", registry));
    }

    private MonitoredChannel(NotificationChannel delegate, TaskMonitor monitor) {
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
                    remainder == null ? null : new MonitoredChannel(remainder, monitor),
                    partial);
        } catch (IOException failed) {
            monitor.failed(failed);
            throw failed;
        }
    }
}
