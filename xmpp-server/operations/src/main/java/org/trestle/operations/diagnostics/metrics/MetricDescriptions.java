package org.trestle.operations.diagnostics.metrics;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.config.MeterFilter;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.TreeMap;

/** Gives every meter its help text from {@code metrics.properties} or from its capability. */
public final class MetricDescriptions implements MeterFilter {
    private final Map<String, String> descriptions = new TreeMap<>();

    public MetricDescriptions(Map<String, String> ofCapabilities) throws IOException {
        descriptions.putAll(ofCapabilities);
        Properties file = new Properties();
        try (InputStream in =
                Objects.requireNonNull(MetricDescriptions.class.getResourceAsStream("/metrics.properties"))) {
            file.load(in);
        }
        file.forEach((name, description) -> descriptions.put(name.toString(), description.toString()));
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
