package org.trestle.operations.diagnostics.metrics;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedExecutors;

/**
 * Renders the metrics on a dedicated thread, because some of them are read from files. All requests that arrive while a
 * scrape is queued receive the result of that scrape, so at most one is queued. Thread-safe.
 */
public final class MetricsScraper implements AutoCloseable {

    private final PrometheusMeterRegistry registry;
    private final List<Source> sources;
    private final ExecutorService thread = BoundedExecutors.create("metrics", 1, 1);
    private final Object lock = new Object();
    private @Nullable CompletableFuture<String> queued;

    /**
     * A source of metrics that are computed only when they are scraped, so that they cost nothing on a node that is not
     * monitored.
     */
    @FunctionalInterface
    public interface Source {
        /** Registers or updates the meters. Runs on the scraper's thread before each scrape, and may block. */
        void update();
    }

    public MetricsScraper(PrometheusMeterRegistry registry, List<Source> sources) {
        this.registry = registry;
        this.sources = List.copyOf(sources);
    }

    /** Returns all metrics in the Prometheus text format. */
    public CompletionStage<String> scrape() {
        synchronized (lock) {
            if (queued == null) {
                queued = CompletableFuture.supplyAsync(this::render, thread);
            }
            return queued.minimalCompletionStage();
        }
    }

    private String render() {
        synchronized (lock) {
            queued = null;
        }
        sources.forEach(Source::update);
        return registry.scrape();
    }

    @Override
    public void close() {
        thread.shutdown();
    }
}
