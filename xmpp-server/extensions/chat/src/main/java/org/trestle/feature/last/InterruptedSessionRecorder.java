package org.trestle.feature.last;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.LastSeen;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.ClusterTask;

/**
 * Records the logouts of the accounts that were online when this node's previous process ended. If other nodes kept running, their
 * {@link LastActivityRecorder} has done that. A single node, or a cluster that failed as a whole, learns of those logouts only at its
 * next start, which can be days later.
 */
public final class InterruptedSessionRecorder implements AutoCloseable {
    private final Cluster cluster;
    private final Accounts accounts;
    private final Supplier<Set<String>> interrupted;
    private final Instant ended;
    private final Instant started;
    private final ClusterTask writer;

    /** The accounts that remain to be written; null until this node serves. */
    private volatile @Nullable List<String> remaining;

    /**
     * @param interrupted supplies the accounts, once this node is serving
     * @param ended the last time at which the previous process is known to have run
     */
    public InterruptedSessionRecorder(
            Cluster cluster,
            Accounts accounts,
            Supplier<Set<String>> interrupted,
            Instant ended,
            Timers timers,
            MeterRegistry registry) {
        this.cluster = cluster;
        this.accounts = accounts;
        this.interrupted = interrupted;
        this.ended = ended;
        this.started = timers.now();
        this.writer = new ClusterTask(
                cluster,
                timers,
                new BackgroundTaskHealth("interrupted-sessions", registry),
                () -> true,
                this::writeBatch);
        writer.request(Duration.ZERO);
    }

    private CompletionStage<Boolean> writeBatch() {
        List<String> known = remaining;
        List<String> all = known == null ? List.copyOf(interrupted.get()) : known;
        remaining = all;
        int size = Math.min(all.size(), LastActivityRecorder.MAX_BATCH_ACCOUNTS);
        Change.Builder change = Change.of();
        ReadSet reads = new ReadSet();
        for (String account : all.subList(0, size)) {
            LastSeen stored = reads.track(() -> LastSeen.of(cluster.tables(), account));
            Instant logout = logout(stored);
            if (logout != null && accounts.exists(account)) {
                stored.merge(new LastSeen(null, logout)).write(change, account);
            }
        }
        Change built = change.build();
        CompletionStage<Boolean> written = built.ops().isEmpty()
                ? CompletableFuture.completedFuture(true)
                : cluster.tables().commit(reads.guard(built)).thenApply(Tables.Outcome::applied);
        return written.thenApply(applied -> {
            if (applied) {
                remaining = all.subList(size, all.size());
            }
            return !applied || size < all.size();
        });
    }

    /** Returns the logout to store, or null if the stored times are more recent than the interrupted session. */
    private @Nullable Instant logout(LastSeen stored) {
        Instant login = stored.login();
        Instant logout = stored.logout();
        if (login != null && login.isAfter(started)) {
            return null;
        }
        Instant end = login != null && login.isAfter(ended) ? login : ended;
        // A logout after this node's start is the time at which a node that was down too has learned of the loss.
        return logout != null && logout.isAfter(end) && logout.isBefore(started) ? null : end;
    }

    @Override
    public void close() {
        writer.close();
    }
}
