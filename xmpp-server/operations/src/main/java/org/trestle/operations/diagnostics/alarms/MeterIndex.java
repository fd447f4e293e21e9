package org.trestle.operations.diagnostics.alarms;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The meters that a registry has now, by name. Each search of the registry itself would copy and scan all of them. */
final class MeterIndex {
    private final Map<String, List<Meter>> byName;

    MeterIndex(MeterRegistry registry) {
        byName = registry.getMeters().stream()
                .collect(Collectors.groupingBy(meter -> meter.getId().getName()));
    }

    /** Returns the sum of the counters or gauges with this name whose {@code tag} has the {@code value}. */
    long sum(String name, String tag, String value) {
        double total = 0;
        for (Meter meter : byName.getOrDefault(name, List.of())) {
            if (value.equals(meter.getId().getTag(tag))) {
                total += meter.measure().iterator().next().getValue();
            }
        }
        return (long) total;
    }
}
