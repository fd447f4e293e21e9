package org.trestle.base.budget;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.stream.LongStream;

/** Creates timers with the same few buckets, from one millisecond to ten seconds. */
public final class LatencyHistogram {
    private LatencyHistogram() {}

    public static Timer timer(String name, MeterRegistry registry) {
        return timer(name, Tags.empty(), registry);
    }

    public static Timer timer(String name, Tags tags, MeterRegistry registry) {
        Duration[] buckets = LongStream.of(1, 2, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000)
                .mapToObj(Duration::ofMillis)
                .toArray(Duration[]::new);
        return Timer.builder(name).tags(tags).serviceLevelObjectives(buckets).register(registry);
    }
}
