package org.trestle.operations.diagnostics.starvation;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.time.Timers;
import org.trestle.xmpp.endpoint.admission.OverloadReporter;

/** Samples the {@link HostUsage} on its own thread, and raises an alarm for a {@link Starvation} that lasts or slows down senders. */
public final class StarvationMonitor implements AlarmTracker.Source, AutoCloseable {
    public static final String HOST_STARVED = "hostStarved";

    /** A whole sample fits into the five seconds after which the {@link OverloadReporter} names a cause. */
    private static final Duration INTERVAL = Duration.ofMillis(2500);

    static final int SAMPLES_FOR_ALARM = 6;

    private static final Logger LOG = LoggerFactory.getLogger(StarvationMonitor.class);
    private static final String TASK = "host-monitor";

    private final String node;
    private final HostUsageReader reader;
    private final MeterRegistry registry;
    private final BackgroundTaskHealth health;
    private final Executor thread = BoundedExecutors.create(TASK, 1, 1);

    /** Rises with each starved sample, and falls with each other one. */
    private int level;

    /** The latest cause, until the level has returned to zero. */
    private volatile @Nullable Starvation starvation;

    private volatile boolean hasLasted;
    private volatile double waitingThreads;
    private volatile boolean open = true;

    StarvationMonitor(String node, Path root, MeterRegistry registry) {
        this.node = node;
        this.registry = registry;
        reader = new HostUsageReader(root);
        health = new BackgroundTaskHealth(TASK, registry);
        Gauge.builder(OverloadReporter.STARVED_METER, () -> starvation == null ? 0 : 1)
                .register(registry);
        Gauge.builder("process.waiting.threads", () -> waitingThreads).register(registry);
    }

    /** @param node the name of this node */
    public static StarvationMonitor start(String node, Timers timers, MeterRegistry registry) {
        StarvationMonitor monitor = new StarvationMonitor(node, Path.of("/"), registry);
        monitor.scheduleSample(timers);
        return monitor;
    }

    private void scheduleSample(Timers timers) {
        if (open) {
            Runnable sample = () -> sample(timers.nanos(), Runtime.getRuntime().availableProcessors());
            timers.after(
                    INTERVAL,
                    () -> health.watch(CompletableFuture.runAsync(sample, thread))
                            .whenComplete((done, failure) -> scheduleSample(timers)));
        }
    }

    void sample(long nanos, int processors) {
        HostUsage usage = reader.read(nanos, processors);
        waitingThreads = usage.waiting();
        Starvation found = Starvation.find(usage);
        if (found != null) {
            starvation = found;
            level = Math.min(SAMPLES_FOR_ALARM, level + 1);
            if (level == SAMPLES_FOR_ALARM && !hasLasted) {
                hasLasted = true;
                LOG.warn("this node is starved by its host: {}; {}", found.description(), found.remedy());
            }
        } else if (level > 0 && --level == 0) {
            starvation = null;
            if (hasLasted) {
                hasLasted = false;
                LOG.info("this node is no longer starved by its host");
            }
        }
    }

    @Override
    public List<Alarm> now() {
        Starvation cause = starvation;
        if (cause == null || !(hasLasted || OverloadReporter.isOverloaded(registry))) {
            return List.of();
        }
        return List.of(new Alarm(
                HOST_STARVED, node, "error", node + " is starved by its host: " + cause.description(), cause.remedy()));
    }

    @Override
    public void close() {
        open = false;
    }
}
