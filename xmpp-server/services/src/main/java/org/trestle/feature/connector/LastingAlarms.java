package org.trestle.feature.connector;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.trestle.admin.alarm.Alarm;
import org.trestle.base.time.Timers;

/** Raises the alarms of a source once their conditions have lasted for some time, and ends them with those. Thread-safe. */
final class LastingAlarms {
    private final Duration delay;
    private final Timers timers;
    private final Map<String, Long> sinceNanos = new HashMap<>();

    LastingAlarms(Duration delay, Timers timers) {
        this.delay = delay;
        this.timers = timers;
    }

    /** @param current the alarms of one type whose conditions hold now */
    List<Alarm> filter(List<Alarm> current) {
        synchronized (sinceNanos) {
            long now = timers.nanos();
            sinceNanos.keySet().retainAll(current.stream().map(Alarm::about).collect(Collectors.toSet()));
            return current.stream()
                    .filter(each -> now - sinceNanos.computeIfAbsent(each.about(), first -> now) >= delay.toNanos())
                    .toList();
        }
    }
}
