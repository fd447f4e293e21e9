package org.trestle.feature.last;

import io.micrometer.core.instrument.Counter;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.LastSeen;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.ClusterTask;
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
     * A logout that every node has observed, because the session's node was lost.
     *
     * @param stored the logout that was stored at that moment. If it changes, another node has recorded this logout or a
     *     later one.
     */
    private record LostLogout(Instant time, @Nullable Instant stored) {}

    private final FeatureServices services;
    private final Map<String, LastSeen> waiting = new ConcurrentHashMap<>();

    private final Map<String, LostLogout> lostLogouts = new ConcurrentHashMap<>();
    private final ClusterTask lostLogoutWriter;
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
        this.lostLogoutWriter = new ClusterTask(
                services.cluster(), services.timers(), monitor, () -> !lostLogouts.isEmpty(), this::writeLostLogouts);
        arm();
    }

    @Override
    public void bound(Binding binding) {
        if (binding.node().equals(services.cluster().self())) {
            enqueue(binding.account(), new LastSeen(now(), null));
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
        if (last && binding.node().equals(services.cluster().self())) {
            enqueue(binding.account(), new LastSeen(null, now()));
        } else if (last && lost && hasRoom(lostLogouts, binding.account())) {
            lostLogouts.put(
                    binding.account(),
                    new LostLogout(now(), stored(binding.account()).logout()));
            lostLogoutWriter.request(PERIOD);
        }
    }

    private Instant now() {
        return services.timers().now();
    }

    private void enqueue(String account, LastSeen update) {
        if (hasRoom(waiting, account)) {
            waiting.merge(account, update, LastSeen::merge);
        }
    }

    private boolean hasRoom(Map<String, ?> updates, String account) {
        if (updates.size() >= MAX_PENDING_ACCOUNTS && !updates.containsKey(account)) {
            dropped.increment();
            return false;
        }
        return true;
    }

    private LastSeen stored(String account) {
        return LastSeen.of(services.cluster().tables(), account);
    }

    private CompletionStage<Boolean> writeLostLogouts() {
        Map<String, LostLogout> batch = new HashMap<>();
        lostLogouts.entrySet().stream()
                .limit(MAX_BATCH_ACCOUNTS)
                .forEach(each -> batch.put(each.getKey(), each.getValue()));
        Change.Builder change = Change.of();
        ReadSet reads = new ReadSet();
        batch.forEach((account, logout) -> {
            LastSeen stored = reads.track(() -> stored(account));
            if (Objects.equals(stored.logout(), logout.stored)
                    && services.accounts().exists(account)) {
                stored.merge(new LastSeen(null, logout.time)).write(change, account);
            }
        });
        Change built = change.build();
        CompletionStage<Boolean> written = built.ops().isEmpty()
                ? CompletableFuture.completedFuture(true)
                : services.cluster().tables().commit(reads.guard(built)).thenApply(Tables.Outcome::applied);
        return written.thenApply(applied -> {
            if (applied) {
                batch.forEach(lostLogouts::remove);
            }
            return !lostLogouts.isEmpty();
        });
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
        Map<String, LastSeen> batch = new ConcurrentHashMap<>();
        Change.Builder change = Change.of();
        ReadSet reads = new ReadSet();
        for (String account : List.copyOf(waiting.keySet())) {
            LastSeen update = waiting.remove(account);
            if (update == null || !services.accounts().exists(account)) {

                continue;
            }
            reads.track(() -> stored(account)).merge(update).write(change, account);
            batch.put(account, update);
            if (batch.size() == MAX_BATCH_ACCOUNTS) {
                break;
            }
        }
        if (batch.isEmpty()) {
            monitor.succeeded();
        } else {
            monitor.watch(services.cluster().tables().commit(reads.guard(change.build())))
                    .whenComplete((outcome, failed) -> {
                        if (failed != null || !outcome.applied()) {
                            batch.forEach((account, old) -> waiting.merge(account, old, (now, same) -> old.merge(now)));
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
        return seen == null ? stored(account).logout() : seen;
    }

    void close() {
        open = false;
        lostLogoutWriter.close();
        Timers.Timer armed = timer;
        if (armed != null) {
            armed.cancel();
        }
    }
}
