package org.trestle.operations.diagnostics.metrics;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.config.MeterFilter;
import java.util.Map;
import java.util.TreeMap;

/** Gives every meter its help text from the declaration of its capability. */
public final class MetricDescriptions implements MeterFilter {
    private final Map<String, String> descriptions;

    public MetricDescriptions(Map<String, String> declared) {
        descriptions = new TreeMap<>(declared);
    }

    /** Returns the help texts by meter name, in alphabetical order. */
    public Map<String, String> all() {
        return descriptions;
    }

    @Override
    public Meter.Id map(Meter.Id id) {
        String description = descriptions.getOrDefault(id.getName(), id.getDescription());
        return new Meter.Id(id.getName(), Tags.of(id.getTagsAsIterable()), id.getBaseUnit(), description, id.getType());
    }
}
