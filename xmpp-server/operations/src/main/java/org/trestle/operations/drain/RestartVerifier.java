package org.trestle.operations.drain;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.operations.drain.IncompleteRestarts.Restart;
import org.trestle.runtime.console.ServiceState;

/**
 * Completes this member's restart when every service that worked before it works again, or has been disabled. Until
 * then, it tells the other members what has failed. One check runs at a time.
 */
final class RestartVerifier {
    /** Services have this long to start before their failure is reported. It is also the interval of later checks. */
    static final Duration GRACE_PERIOD = Duration.ofSeconds(10);

    private static final Logger log = LoggerFactory.getLogger(RestartVerifier.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private final Cluster cluster;
    private final Timers timers;
    private final RestartSlot slot;
    private final IncompleteRestarts restarts;
    private final Supplier<List<ServiceState>> services;
    private final Executor executor;
    private volatile long lastIdleNanos;
    private volatile boolean closed;

    /** @param executor runs {@code services}, which blocks */
    RestartVerifier(
            Cluster cluster,
            Timers timers,
            RestartSlot slot,
            Supplier<List<ServiceState>> services,
            Executor executor) {
        this.cluster = cluster;
        this.timers = timers;
        this.slot = slot;
        this.restarts = new IncompleteRestarts(cluster);
        this.services = services;
        this.executor = executor;
    }

    /** Returns the names of the services that work now. Blocks. */
    Set<String> workingServices() {
        return services.get().stream()
                .filter(ServiceState::works)
                .map(ServiceState::name)
                .collect(Collectors.toSet());
    }

    void start() {
        lastIdleNanos = timers.nanos();
        schedule();
    }

    /** The next check repeats a commit that has failed. */
    private void schedule() {
        timers.after(isOverdue() ? GRACE_PERIOD : CHECK_INTERVAL, () -> {
            if (!closed) {
                check().whenComplete((done, failure) -> schedule());
            }
        });
    }

    private boolean isOverdue() {
        return timers.nanos() - lastIdleNanos >= GRACE_PERIOD.toNanos();
    }

    private CompletionStage<?> check() {
        Restart own = cluster.serving() ? restarts.own() : null;
        if (own != null && !slot.isHeldByThisProcess()) {
            return BoundedExecutors.supply(executor, () -> failures(own))
                    .exceptionally(
                            failure -> "the check has failed: " + FailureCauses.describe(FailureCauses.cause(failure)))
                    .thenCompose(failures -> conclude(own, failures));
        }
        lastIdleNanos = timers.nanos();
        List<Restart> orphaned = cluster.serving() ? restarts.orphaned() : List.of();
        return orphaned.isEmpty() ? CompletableFuture.completedFuture(null) : restarts.delete(orphaned);
    }

    private String failures(Restart restart) {
        return services.get().stream()
                .filter(service -> !service.works() && restart.services().contains(service.name()))
                .map(service -> service.name() + ": " + service.failure())
                .collect(Collectors.joining("; "));
    }

    private CompletionStage<Void> conclude(Restart restart, String failures) {
        if (failures.isEmpty()) {
            return restarts.delete(List.of(restart)).thenAccept(deleted -> {
                if (deleted) {
                    log.info("no service was lost in the restart; checked {}", restart.services());
                }
            });
        }
        if (closed || !isOverdue()) {
            return CompletableFuture.completedFuture(null);
        }
        return restarts.recordFailure(restart, failures).thenAccept(changed -> {
            if (changed) {
                log.warn(
                        "this node has lost a service in its restart, so no other node gets the restart slot: {}",
                        failures);
            }
        });
    }

    void close() {
        closed = true;
    }
}
