package org.trestle.server;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Executor;
import org.trestle.auth.accounts.ExpiringAccounts;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.task.ClusterTask;

/**
 * Deletes guest accounts when they expire, which ends their sessions on every node. A guest that
 * expired while the cluster was down cannot log in, and is deleted when a node serves again.
 */
final class ExpiredGuestAccountCleaner implements AutoCloseable {
    private static final Executor SWEEPER = BoundedExecutors.create("guest-cleanup", 1, 64);

    /** How often orphaned rows are removed, which were written while their account was being deleted. */
    static final Duration SWEEP_INTERVAL = Duration.ofMinutes(10);

    private final ExpiringAccounts guests;
    private final Timers timers;
    private final MeterRegistry registry;
    private final Gauge gauge;
    private final ClusterTask expiry;
    private final ClusterTask sweep;

    ExpiredGuestAccountCleaner(Cluster cluster, Timers timers, MeterRegistry registry) {
        this.guests = new ExpiringAccounts(cluster.tables());
        this.timers = timers;
        this.registry = registry;
        this.gauge =
                Gauge.builder("xmpp.guests", guests, ExpiringAccounts::size).register(registry);
        Counter removed = registry.counter("xmpp.guests.removed");
        this.expiry = new ClusterTask(
                cluster,
                timers,
                new BackgroundTaskHealth("guest-expiry", registry),
                this::hasExpired,
                () -> guests.removeExpired(timers.confirmedNow()).thenApply(count -> {
                    removed.increment(count);
                    return false;
                }));
        // The sweep scans every row, so it runs outside the event loops.
        this.sweep = new ClusterTask(
                cluster,
                timers,
                new BackgroundTaskHealth("orphaned-account-data", registry),
                () -> true,
                () -> BoundedExecutors.supply(SWEEPER, guests::sweep)
                        .thenCompose(rows -> rows)
                        .thenApply(rows -> false));
        sweep.repeatEvery(SWEEP_INTERVAL);
    }

    /** Deletes the guest accounts that have expired. Called about once a second. */
    void tick() {
        expiry.request(Duration.ZERO);
    }

    private boolean hasExpired() {
        Instant next = guests.next();
        return next != null && !timers.confirmedNow().isBefore(next);
    }

    @Override
    public void close() {
        expiry.close();
        sweep.close();
        guests.close();
        registry.remove(gauge);
    }
}
