package org.trestle.operations.diagnostics.alarms.notify;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;

/** Provides fake notification channels that accept every message. */
public final class FakeAlarmNotifier {
    private FakeAlarmNotifier() {}

    private static NotificationChannel way(String name, String answer) {
        return new NotificationChannel() {
            @Override
            public String name() {
                return name;
            }

            @Override
            public String send(AlarmNotification notice) {
                return answer;
            }
        };
    }

    public static AlarmNotifier of(Cluster cluster, AlarmTracker alarms, Timers timers) {
        return new AlarmNotifier(
                new NotificationConfig(Duration.ofSeconds(30), 20, null, null),
                "xmpp1",
                Path.of("target"),
                cluster,
                alarms,
                timers,
                List.of(
                        way("mail by mail.example.com:587", "250 2.0.0 Ok: queued as 4F1"),
                        way("webhook chat.example.com", "status 204")),
                Runnable::run,
                new SimpleMeterRegistry());
    }
}
