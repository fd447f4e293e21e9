package org.trestle.operations.diagnostics.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.trestle.admin.alarm.AlarmTracker;

/** Publishes the number of active alarms of each type. A type without alarms is 0, so that its series has no gaps. */
public final class AlarmMetrics implements MetricsScraper.Source {
    private final AlarmTracker alarms;
    private final List<String> types;
    private final MultiGauge gauge;

    /** @param types all types of alarms, which are reported even while they are not active */
    public AlarmMetrics(AlarmTracker alarms, List<String> types, MeterRegistry registry) {
        this.types = List.copyOf(types);
        this.alarms = alarms;
        this.gauge = MultiGauge.builder("alarms.active").register(registry);
    }

    @Override
    public void update() {
        Map<String, Integer> counts = new TreeMap<>();
        types.forEach(type -> counts.put(type, 0));
        alarms.active().forEach(active -> counts.merge(active.alarm().type(), 1, Integer::sum));
        gauge.register(
                counts.entrySet().stream()
                        .map(count -> MultiGauge.Row.of(Tags.of("type", count.getKey()), count.getValue()))
                        .toList(),
                true);
    }
}
