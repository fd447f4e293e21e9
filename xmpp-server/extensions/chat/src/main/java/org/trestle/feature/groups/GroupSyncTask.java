package org.trestle.feature.groups;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.auth.accounts.RegisteredAccount;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.ClusterTask;
import org.trestle.runtime.shell.ConsoleException;

/** Updates rosters and rooms in the background after each change of a group, whether or not XMPP is enabled. Thread-safe. */
public final class GroupSyncTask implements AlarmTracker.Source, AutoCloseable {
    static final String GROUP_SYNC_INCOMPLETE = "groupSyncIncomplete";

    /** The interval at which a shared contact or an affiliation that a user has removed is restored. */
    private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);

    /** How long one run may occupy the executor or delay a command. */
    private static final Duration RUN_TIME_LIMIT = Duration.ofSeconds(2);

    private final Timers timers;
    private final Executor executor;
    private final SharedRosterSync rosters;
    private final RoomGroupSync rooms;
    private final AllAccountsSync allAccounts;
    private final ClusterTask task;
    private final List<ListenerRegistration> subscriptions;

    /** @param executor does the work, which blocks */
    public GroupSyncTask(
            Cluster cluster, SharedRosterSync rosters, Timers timers, Executor executor, MeterRegistry registry) {
        Tables tables = cluster.tables();
        this.timers = timers;
        this.executor = executor;
        this.rosters = rosters;
        this.allAccounts = new AllAccountsSync(tables);
        this.rooms = new RoomGroupSync(tables, executor);
        this.task = new ClusterTask(
                cluster,
                timers,
                new BackgroundTaskHealth("group-sync", registry),
                () -> tables.size(GroupStore.TABLE) > 0
                        || tables.size(Membership.TABLE) > 0
                        || tables.size(RoomGroups.TABLE) > 0,
                this::run);
        this.subscriptions = List.of(
                tables.watch(GroupStore.TABLE, (before, after) -> task.request(Duration.ZERO)),
                tables.watch(Membership.TABLE, (before, after) -> task.request(Duration.ZERO)),
                RegisteredAccount.onAdded(tables, account -> {
                    if (allAccounts.isNeeded()) {
                        task.request(Duration.ZERO);
                    }
                }),
                cluster.onServing(serving -> task.request(Duration.ZERO)));
        task.repeatEvery(CHECK_INTERVAL);
    }

    RoomGroupSync rooms() {
        return rooms;
    }

    /** Does a bounded part of the work on this node, and completes with true if more remains. Rights are updated first. */
    CompletionStage<Boolean> run() {
        return CompletableFuture.supplyAsync(this::updateMembers, executor)
                .thenCompose(mustRepeat -> updateRoomsAndRosters().thenApply(more -> more || mustRepeat));
    }

    private boolean updateMembers() {
        try {
            return allAccounts.run();
        } catch (ConsoleException failure) {
            throw new CompletionException(failure);
        }
    }

    private CompletionStage<Boolean> updateRoomsAndRosters() {
        return CompletableFuture.completedFuture(null)
                .thenComposeAsync(start -> rooms.run(), executor)
                .handleAsync(
                        (done, roomFailure) -> {
                            boolean more = updateRosters();
                            if (roomFailure != null) {
                                throw new CompletionException(FailureCauses.cause(roomFailure));
                            }
                            return more;
                        },
                        executor);
    }

    private boolean updateRosters() {
        long start = timers.nanos();
        try {
            return rosters.run(() -> timers.nanos() - start > RUN_TIME_LIMIT.toNanos()) > 0;
        } catch (ConsoleException failure) {
            throw new CompletionException(failure);
        }
    }

    /** Describes the rosters and rooms that could not be updated. */
    List<String> problems() {
        return Stream.of(allAccounts.problem(), rosters.problem(), rooms.problem())
                .filter(Objects::nonNull)
                .toList();
    }

    @Override
    public List<Alarm> now() {
        List<String> problems = problems();
        return problems.isEmpty()
                ? List.of()
                : List.of(
                        new Alarm(
                                GROUP_SYNC_INCOMPLETE,
                                "groups",
                                "error",
                                String.join("; ", problems),
                                "remove members from the groups, or turn a shared roster off with \"xmpp group set <group> --roster off\""));
    }

    @Override
    public void close() {
        task.close();
        subscriptions.forEach(ListenerRegistration::close);
    }
}
