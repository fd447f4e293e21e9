package org.trestle.feature.calls.live;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.task.ClusterTask;

/** Ends the stays and then the calls that no bridge looks after. While a bridge exists, its heartbeats do this sooner. */
public final class SilentCallCleaner implements AutoCloseable {
    private final LiveCallStore calls;
    private final ClusterTask task;

    /** A call must be overdue in two runs, so that its bridge has time to reconnect after an outage of the cluster. */
    private Set<LiveCall> previouslyOverdue = Set.of();

    public SilentCallCleaner(Cluster cluster, LiveCallStore calls, Timers timers, MeterRegistry metrics) {
        this.calls = calls;
        task = new ClusterTask(
                cluster,
                timers,
                new BackgroundTaskHealth("silent-calls", metrics),
                () -> cluster.serving() && !overdue().isEmpty(),
                this::clean);
        task.repeatEvery(LiveCallStore.CONFIRM_INTERVAL);
    }

    private Set<LiveCall> overdue() {
        return calls.list().stream()
                .filter(call -> calls.isSilent(call) || calls.isIdle(call))
                .collect(Collectors.toSet());
    }

    private CompletionStage<Boolean> clean() {
        Set<LiveCall> earlier = previouslyOverdue;
        previouslyOverdue = overdue();
        return CompletableFuture.allOf(previouslyOverdue.stream()
                        .filter(earlier::contains)
                        .map(call ->
                                call.isEmpty() ? calls.endIfIdle(call) : calls.update(call, calls::interruptedIfSilent))
                        .map(CompletionStage::toCompletableFuture)
                        .toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> false);
    }

    @Override
    public void close() {
        task.close();
    }
}
