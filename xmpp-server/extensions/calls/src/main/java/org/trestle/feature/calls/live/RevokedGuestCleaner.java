package org.trestle.feature.calls.live;

import io.micrometer.core.instrument.MeterRegistry;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.ClusterTask;
import org.trestle.feature.calls.space.GuestPolicy;
import org.trestle.feature.calls.space.GuestPolicyStore;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceStore;

/**
 * Expires the guest accounts whose link, passcode or policy has been revoked, or whose space is suspended, which
 * also ends their sessions. Thread-safe.
 */
public final class RevokedGuestCleaner implements AutoCloseable {
    /** Gives the call bridge the time to tell the guests why their call ends. */
    public static final Duration DELAY = Duration.ofSeconds(2);

    private static final int MAX_ACCOUNTS_PER_RUN = 500;

    private final Accounts accounts;
    private final Timers timers;
    private final MeetingSpaceStore spaces;
    private final GuestPolicyStore policy;
    private final GuestAdmissionStore guests;
    private final LiveCallStore calls;
    private final ClusterTask task;
    private final List<ListenerRegistration> subscriptions;

    /** @param executor reads the rows of all guests, so it must not be an event loop */
    public RevokedGuestCleaner(
            Cluster cluster, Accounts accounts, Timers timers, Executor executor, MeterRegistry registry) {
        this.accounts = accounts;
        this.timers = timers;
        Tables tables = cluster.tables();
        this.spaces = new MeetingSpaceStore(tables, new SecureRandom());
        this.policy = new GuestPolicyStore(tables);
        this.guests = new GuestAdmissionStore(tables);
        this.calls = new LiveCallStore(cluster, timers::now, new SecureRandom());
        this.task = new ClusterTask(
                cluster,
                timers,
                new BackgroundTaskHealth("revoked-guest-cleanup", registry),
                () -> !guests.isEmpty(),
                () -> CompletableFuture.completedFuture(null).thenComposeAsync(start -> expireRevoked(), executor));
        this.subscriptions = List.of(
                spaces.onChanged(this::schedule),
                policy.onChanged(this::schedule),
                calls.onEnded(call -> {
                    if (!call.seating().kept().equals(KeptGrants.NONE)) {
                        schedule();
                    }
                }),
                accounts.revocations().watch(account -> {
                    if (accounts.revocations().isBarred(account)) {
                        schedule();
                    }
                }),
                // A guest's row may be committed just after the change that revokes its grant.
                guests.onAdded(origin -> {
                    if (isRevoked(origin, policy.get())) {
                        schedule();
                    }
                }),
                cluster.onServing(serving -> schedule()));
    }

    private void schedule() {
        task.request(DELAY);
    }

    /** Completes with true if more accounts may have to be expired. */
    private CompletionStage<Boolean> expireRevoked() {
        GuestPolicy rules = policy.get();
        Map<GuestAdmissionStore.Origin, Boolean> revoked = new HashMap<>();
        List<CompletableFuture<Void>> changes = new ArrayList<>();
        guests.forEach((guest, origin) -> {
            if (changes.size() < MAX_ACCOUNTS_PER_RUN
                    && revoked.computeIfAbsent(origin, key -> isRevoked(key, rules))
                    && accounts.status(guest).expiry() != null) {
                // Another node may delete the account first, which is no failure.
                changes.add(accounts.expireAt(guest, timers.confirmedNow())
                        .exceptionallyCompose(failure -> accounts.exists(guest)
                                ? CompletableFuture.failedFuture(failure)
                                : CompletableFuture.completedFuture(null))
                        .toCompletableFuture());
            }
        });
        return CompletableFuture.allOf(changes.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> changes.size() == MAX_ACCOUNTS_PER_RUN);
    }

    private boolean isRevoked(GuestAdmissionStore.Origin origin, GuestPolicy rules) {
        MeetingSpace space = spaces.find(origin.space());
        List<String> grants = space == null
                ? List.of()
                : AdmissionGrants.of(spaces, space, rules).all();
        if (grants.contains(origin.grant())) {
            return false;
        }
        LiveCall call = calls.inSpace(origin.space());
        return call == null || !call.seating().kept().validWith(grants).contains(origin.grant());
    }

    @Override
    public void close() {
        task.close();
        subscriptions.forEach(ListenerRegistration::close);
    }
}
