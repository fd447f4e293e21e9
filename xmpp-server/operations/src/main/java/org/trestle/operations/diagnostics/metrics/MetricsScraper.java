package org.trestle.operations.diagnostics.metrics;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedExecutors;

/**
 * Renders the metrics on a dedicated thread, because some of them are read from files. All requests that arrive while a
 * scrape is queued receive the result of that scrape, so at most one is queued. Thread-safe.
 */
public final class MetricsScraper implements AutoCloseable {

    /** The beginnings of the names of the gauges that describe the replicated state, whose zeros would claim that it is empty. */
    private static final List<String> STATE_METRICS = List.of(
            "backup_age",
            "calls_",
            "cluster_state_",
            "store_complete",
            "store_missing",
            "store_used_bytes",
            "upload_files",
            "upload_underreplicated",
            "xmpp_guests ",
            "xmpp_offline_bytes",
            "xmpp_offline_messages");

    private final PrometheusMeterRegistry registry;
    private final BooleanSupplier isLoaded;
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

    /** @param isLoaded whether this node has loaded the replicated state */
    public MetricsScraper(PrometheusMeterRegistry registry, BooleanSupplier isLoaded, List<Source> sources) {
        this.isLoaded = isLoaded;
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
        boolean wasLoaded = isLoaded.getAsBoolean();
        sources.forEach(Source::update);
        String text = registry.scrape();
        return wasLoaded && isLoaded.getAsBoolean()
                ? text
                : text.lines()
                        .filter(line -> STATE_METRICS.stream().noneMatch(line::startsWith))
                        .collect(Collectors.joining("\n", "", "\n"));
    }

    @Override
    public void close() {
        thread.shutdown();
    }
}
