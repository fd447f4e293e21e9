package org.trestle.base.budget;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether a background task is failing. An alarm is active from the task's first failure until its next success,
 * so a task must also report success when it finds that nothing is left to do. Thread-safe.
 */
public final class BackgroundTaskHealth {
    public static final String FAILING_METER = "task.failing";
    public static final String FAILURES_METER = "task.failures";
    public static final String TAG = "task";

    private static final Logger LOG = LoggerFactory.getLogger(BackgroundTaskHealth.class);

    private final String task;
    private final AtomicBoolean failing = new AtomicBoolean();
    private final Counter failures;

    /**
     * Replaces any earlier monitor of the same task in the registry.
     *
     * @param task a constant name such as {@code room-cleanup}, which appears in metrics, alarms and the log
     */
    public BackgroundTaskHealth(String task, MeterRegistry registry) {
        this.task = task;
        registry.find(FAILING_METER).tag(TAG, task).meters().forEach(registry::remove);
        Gauge.builder(FAILING_METER, () -> failing.get() ? 1 : 0)
                .description("1 if the latest run of a background task failed, otherwise 0")
                .tag(TAG, task)
                .register(registry);
        failures = Counter.builder(FAILURES_METER)
                .description("Failed runs of a background task")
                .tag(TAG, task)
                .register(registry);
    }

    /** Records a failed run. Only the first of consecutive failures is logged. */
    public void failed(Throwable failure) {
        failures.increment();
        if (failing.compareAndSet(false, true)) {
            Throwable cause = failure instanceof CompletionException ? failure.getCause() : null;
            LOG.warn("background task {} failed: {}", task, String.valueOf(cause == null ? failure : cause));
        }
    }

    public void succeeded() {
        if (failing.get() && failing.compareAndSet(true, false)) {
            LOG.info("background task {} has recovered", task);
        }
    }

    /** Records the outcome of an asynchronous run, and returns a stage with the same outcome. */
    public <T> CompletionStage<T> watch(CompletionStage<T> run) {
        return run.whenComplete((result, failure) -> {
            if (failure == null) {
                succeeded();
            } else {
                failed(failure);
            }
        });
    }
}
