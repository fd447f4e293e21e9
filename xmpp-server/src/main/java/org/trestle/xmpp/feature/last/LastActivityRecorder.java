package org.trestle.xmpp.feature.last;

import io.micrometer.core.instrument.Counter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.LastSeen;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.budget.BackgroundTaskHealth;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.feature.FeatureServices;

/**
 * Records the last activity of accounts in the replicated table: logins on this node, the end of an account's last
 * session on this node, and the logouts that a failed node could not record. Updates are committed in batches, at most
 * one batch of {@link #MAX_BATCH_ACCOUNTS} accounts per {@link #PERIOD}, regardless of the login rate.
 */
final class LastActivityRecorder implements ClusterSessionDirectory.Listener {
    static final Duration PERIOD = Duration.ofSeconds(5);

    /**
     * How long each node remembers a logout in memory. This is much longer than the delay until the logout is committed
     * to the replicated table.
     */
    static final Duration LOCAL_RETENTION = Duration.ofMinutes(2);

    /** The maximum number of accounts in one change. */
    static final int MAX_BATCH_ACCOUNTS = 500;

    /** The maximum number of accounts that wait to be committed. Further updates are dropped and counted. */
    static final int MAX_PENDING_ACCOUNTS = 20_000;

    /**
     * An update of an account's last activity that has not been committed yet. {@code lost} is true if the session
     * ended because its node failed. In that case every surviving node queues the update, but only the Raft leader
     * commits it.
     */
    private record Update(LastSeen seen, boolean lost) {}

    private final FeatureServices services;
    private final Map<String, Update> waiting = new ConcurrentHashMap<>();
    /**
     * The time at which each account's last session ended, for recent logouts on any node. It answers queries until the
     * logout has been committed to the replicated table.
     */
    private final Map<String, Instant> recentLogouts = new ConcurrentHashMap<>();

    private final Counter dropped;
    private final BackgroundTaskHealth monitor;
    private volatile boolean open = true;
    private volatile Timers.@Nullable Timer timer;

    LastActivityRecorder(FeatureServices services) {
        this.services = services;
        this.dropped = services.registry().counter("xmpp.last.dropped");
        this.monitor = new BackgroundTaskHealth("last-activity", services.registry());
        arm();
    }

    @Override
    public void bound(Binding binding) {
        if (binding.node().equals(services.cluster().self())) {
            enqueue(binding.account(), new Update(new LastSeen(now(), null), false));
        }
    }

    @Override
    public void unbound(Binding binding, ClusterSessionDirectory.Cause cause) {
        boolean lost = cause == ClusterSessionDirectory.Cause.NODE_LOST;
        boolean last =
                services.cluster().directory().bindings(binding.account()).isEmpty();
        if (last && (recentLogouts.size() < MAX_PENDING_ACCOUNTS || recentLogouts.containsKey(binding.account()))) {
            recentLogouts.put(binding.account(), now());
        }
        if (last && (lost || binding.node().equals(services.cluster().self()))) {
            enqueue(binding.account(), new Update(new LastSeen(null, now()), lost));
        }
    }

    private Instant now() {
        return services.timers().now();
    }

    private void enqueue(String account, Update update) {
        if (waiting.size() >= MAX_PENDING_ACCOUNTS && !waiting.containsKey(account)) {
            dropped.increment();
            return;
        }
        waiting.merge(account, update, (old, now) -> new Update(old.seen.merge(now.seen), old.lost && now.lost));
    }

    private void arm() {
        timer = services.timers().after(PERIOD, () -> {
            if (open) {
                write();
                Instant old = now().minus(LOCAL_RETENTION);
                recentLogouts.values().removeIf(old::isAfter);
                arm();
            }
        });
    }

    private void write() {
        if (waiting.isEmpty() || !services.cluster().serving()) {
            return;
        }
        boolean leads = services.cluster().status().role() == NodeRole.LEADER;
        Map<String, Update> batch = new ConcurrentHashMap<>();
        Change.Builder change = Change.of();
        for (String account : List.copyOf(waiting.keySet())) {
            Update update = waiting.remove(account);
            if (update == null
                    || (update.lost && !leads)
                    || !services.accounts().exists(account)) {
                continue;
            }
            LastSeen.of(services.cluster().tables(), account).merge(update.seen).write(change, account);
            batch.put(account, update);
            if (batch.size() == MAX_BATCH_ACCOUNTS) {
                break;
            }
        }
        if (batch.isEmpty()) {
            monitor.succeeded();
        } else {
            monitor.watch(services.cluster().tables().commit(change.build())).whenComplete((done, failed) -> {
                if (failed != null) {
                    batch.forEach((account, old) ->
                            waiting.merge(account, old, (now, same) -> new Update(old.seen.merge(now.seen), now.lost)));
                }
            });
        }
    }

    /**
     * Returns when the last session of the account ended, from local observation or from the table, or null if it is
     * unknown.
     */
    @Nullable
    Instant logout(String account) {
        Instant seen = recentLogouts.get(account);
        return seen == null ? LastSeen.of(services.cluster().tables(), account).logout() : seen;
    }

    /** Returns the number of accounts that wait to be committed. */
    int size() {
        return waiting.size();
    }

    void close() {
        open = false;
        Timers.Timer armed = timer;
        if (armed != null) {
            armed.cancel();
        }
    }
}
