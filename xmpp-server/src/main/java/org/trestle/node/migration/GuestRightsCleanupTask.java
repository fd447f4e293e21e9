package org.trestle.node.migration;

import io.micrometer.core.instrument.MeterRegistry;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.trestle.auth.accounts.Account;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.ExpiringAccounts;
import org.trestle.auth.accounts.GuestAccounts;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.ClusterTask;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.live.LiveCallStore;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.feature.groups.GroupStore;
import org.trestle.feature.roster.SubscriptionCleaner;

/**
 * Removes the rights of registered accounts that version 1.1.0 and earlier have let guests gain. It runs when the node
 * serves, and whenever a restored backup brings such a right back. Guests keep their calls, unless they are in one as its
 * owner. Thread-safe.
 */
public final class GuestRightsCleanupTask implements AutoCloseable {

    private final Cluster cluster;
    private final Tables tables;
    private final Accounts accounts;
    private final Executor executor;
    private final MeetingSpaceStore spaces;
    private final LiveCallStore calls;
    private final ClusterTask task;
    private final List<ListenerRegistration> subscriptions;

    /** @param executor reads all guests, spaces and rosters, so it must not be an event loop */
    public GuestRightsCleanupTask(
            Cluster cluster, Accounts accounts, Timers timers, Executor executor, MeterRegistry registry) {
        this.cluster = cluster;
        this.tables = cluster.tables();
        this.accounts = accounts;
        this.executor = executor;
        SecureRandom random = new SecureRandom();
        this.spaces = new MeetingSpaceStore(tables, random);
        this.calls = new LiveCallStore(cluster, timers::now, random);
        this.task = new ClusterTask(
                cluster, timers, new BackgroundTaskHealth("guest-rights-cleanup", registry), () -> true, this::run);
        this.subscriptions = List.of(
                GroupStore.onMemberWritten(tables, this::check),
                spaces.onAccountWritten(this::check),
                GuestAccounts.onAdministrator(tables, this::check),
                cluster.onServing(serving -> task.request(Duration.ZERO)));
        task.request(Duration.ZERO);
    }

    private void check(String holder) {
        if (isGuest(holder)) {
            task.request(Duration.ZERO);
        }
    }

    private boolean isGuest(String jid) {
        return GuestAccounts.contains(tables, jid);
    }

    private CompletionStage<Boolean> run() {
        return BoundedExecutors.supply(executor, this::clean)
                .thenCompose(steps -> steps)
                .thenApply(done -> false);
    }

    private CompletionStage<?> clean() {
        List<Account> guests = GuestAccounts.list(tables);
        if (guests.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        List<String> names = guests.stream().map(Account::jid).toList();
        // A call bridge cannot take the owner's role back, so such a guest must join again with its link.
        Stream<CompletionStage<?>> owners = calls.list().stream()
                .flatMap(call -> call.members().stream())
                .filter(LiveCall.Member::owner)
                .map(member -> ExpiringAccounts.expireGuest(tables, member.account()));
        Stream<CompletionStage<?>> administrators =
                guests.stream().filter(Account::admin).map(guest -> accounts.admin(guest.jid(), false));
        return CompletableFuture.allOf(Stream.concat(owners, administrators)
                        .map(CompletionStage::toCompletableFuture)
                        .toArray(CompletableFuture<?>[]::new))
                .thenComposeAsync(done -> new GroupStore(cluster).removeFromAllGroups(names), executor)
                .thenComposeAsync(done -> spaces.removeOwners(this::isGuest), executor)
                .thenComposeAsync(
                        done -> new SubscriptionCleaner(tables, executor).removeDeleted(names, this::isGuest),
                        executor);
    }

    @Override
    public void close() {
        task.close();
        subscriptions.forEach(ListenerRegistration::close);
    }
}
