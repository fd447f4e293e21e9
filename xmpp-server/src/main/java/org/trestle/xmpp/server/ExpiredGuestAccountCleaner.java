package org.trestle.xmpp.server;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.ExpiringAccounts;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.budget.BackgroundTaskHealth;
import org.trestle.cluster.budget.BoundedExecutors;
import org.trestle.cluster.time.Timers;

/**
 * Deletes guest accounts when they expire, which ends their sessions on every node. The leader deletes them
 * immediately. The other nodes do so after a delay, in case the leader has failed or does not run XMPP. A guest that
 * expired while the cluster was down cannot log in, and is deleted when a node serves again.
 */
final class ExpiredGuestAccountCleaner implements AutoCloseable {
    private static final Executor SWEEPER = BoundedExecutors.create("guest-cleanup", 1, 64);

    private static final Logger LOG = LoggerFactory.getLogger(ExpiredGuestAccountCleaner.class);

    /** How long after a guest's expiry a follower deletes the account itself, if the leader has not done so. */
    static final Duration FOLLOWER_DELAY = Duration.ofSeconds(3);

    /** How often the leader removes orphaned rows, which were written while their account was being deleted. */
    static final Duration SWEEP_INTERVAL = Duration.ofMinutes(10);

    private final Cluster cluster;
    private final ExpiringAccounts guests;
    private final Timers timers;
    private final BackgroundTaskHealth monitor;
    private final Counter removed;
    private final MeterRegistry registry;
    private final Gauge gauge;
    private final AtomicBoolean sweeping = new AtomicBoolean();
    private volatile long sweptAtNanos;

    ExpiredGuestAccountCleaner(Cluster cluster, Timers timers, MeterRegistry registry) {
        this.cluster = cluster;
        this.guests = new ExpiringAccounts(cluster.tables());
        this.timers = timers;
        this.registry = registry;
        this.monitor = new BackgroundTaskHealth("guest-expiry", registry);
        this.sweptAtNanos = timers.nanos();
        this.removed = registry.counter("xmpp.guests.removed");
        this.gauge =
                Gauge.builder("xmpp.guests", guests, ExpiringAccounts::size).register(registry);
    }

    /**
     * Deletes expired guest accounts, and periodically removes the orphaned rows of deleted accounts. Called about once
     * a second.
     */
    void tick() {
        removeExpired();
        if (timers.nanos() - sweptAtNanos >= SWEEP_INTERVAL.toNanos()) {
            sweptAtNanos = timers.nanos();
            sweep();
        }
    }

    /**
     * Removes the orphaned rows of deleted accounts, if this node is the leader. The work runs outside the event loops,
     * because it scans every row.
     */
    private void sweep() {
        if (cluster.serving() && cluster.status().role() == NodeRole.LEADER && sweeping.compareAndSet(false, true)) {
            BoundedExecutors.supply(SWEEPER, guests::sweep)
                    .thenCompose(rows -> rows)
                    .whenComplete((rows, failed) -> {
                        sweeping.set(false);
                        if (failed == null && rows > 0) {
                            LOG.debug("removed {} orphaned rows of deleted accounts", rows);
                        }
                    });
        }
    }

    private void removeExpired() {
        Instant next = guests.next();
        Instant now = timers.now();
        if (next == null || now.isBefore(next)) {
            monitor.succeeded();
            return;
        }
        if (!cluster.serving()) {
            return;
        }
        if (!now.isBefore(next.plus(FOLLOWER_DELAY)) || cluster.status().role() == NodeRole.LEADER) {
            monitor.watch(guests.removeExpired(now)).whenComplete((count, failed) -> {
                // A failed deletion needs no handling here, because the next tick retries it.
                if (failed == null) {
                    removed.increment(count);
                }
            });
        }
    }

    @Override
    public void close() {
        guests.close();
        registry.remove(gauge);
    }
}
