package org.trestle.cluster.state;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.LatencyHistogram;

/**
 * Records how long this node's commands take to be committed and applied. Recording begins when the metric is
 * registered. Thread-safe.
 */
final class CommitLatency {
    private volatile @Nullable Timer histogram;

    void publish(MeterRegistry registry) {
        histogram = LatencyHistogram.timer("cluster.commit.duration", registry);
    }

    void record(long nanos) {
        Timer timer = histogram;
        if (timer != null) {
            timer.record(nanos, TimeUnit.NANOSECONDS);
        }
    }
}
