package org.trestle.store.replica;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.trestle.store.StoreException;

/** The metrics of the store. */
final class StoreMeters {
    private final Timer reads;
    private final Counter forwarded;
    private final Counter overQuota;
    private final Counter full;

    StoreMeters(StoreWorker worker, MeterRegistry registry) {
        Gauge.builder("store.complete", () -> worker.health().isComplete() ? 1 : 0)
                .register(registry);
        Gauge.builder("store.missing", () -> worker.health().missing()).register(registry);
        Gauge.builder("store.used.bytes", () -> worker.health().usedBytes()).register(registry);
        Gauge.builder("store.free.bytes", () -> worker.health().freeBytes()).register(registry);
        Gauge.builder("store.queued.bytes", worker::queuedBytes).register(registry);
        FunctionCounter.builder("store.operations", worker, StoreWorker::operations)
                .register(registry);
        reads = registry.timer("store.reads");
        forwarded = registry.counter("store.reads.forwarded");
        overQuota = registry.counter("store.refused", "reason", "quota");
        full = registry.counter("store.refused", "reason", "full");
    }

    <T> CompletionStage<T> timeRead(CompletionStage<T> read) {
        long started = System.nanoTime();
        return read.whenComplete((result, failure) -> reads.record(System.nanoTime() - started, TimeUnit.NANOSECONDS));
    }

    void forwarded() {
        forwarded.increment();
    }

    void refused(StoreException.Reason reason) {
        (reason == StoreException.Reason.FULL ? full : overQuota).increment();
    }
}
