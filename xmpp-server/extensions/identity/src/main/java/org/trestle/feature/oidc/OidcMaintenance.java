package org.trestle.feature.oidc;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import org.trestle.auth.accounts.DevicePasswordStore;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.task.ClusterTask;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Runs the periodic work. Every node watches whether it can reach the provider. One node confirms people, and deletes the
 * expired passwords of browsers. Thread-safe.
 */
final class OidcMaintenance implements AutoCloseable {
    private static final Duration INTERVAL = Duration.ofMinutes(1);
    private static final int CONFIRMATION_THREADS = 4;

    /** The number of people who are confirmed before the provider's availability is checked again. */
    private static final int BATCH_ACCOUNTS = PersonConfirmer.SAMPLE_ACCOUNTS;

    private final OidcSettingsStore settings;
    private final ProviderMonitor monitor;
    private final PersonConfirmer confirmer;
    private final Timers timers;
    private final BackgroundTaskHealth confirmationHealth;
    private final ClusterTask confirmations;
    private final ClusterTask expiries;
    private final ExecutorService background = BoundedExecutors.create("oidc-maintenance", 3, 16);
    private final ExecutorService workers =
            BoundedExecutors.create("oidc-confirmation", CONFIRMATION_THREADS, BATCH_ACCOUNTS);
    private volatile boolean closed;

    /** Until then, the people of the latest failed confirmations are not due again, so the alarm must stay. */
    private volatile Instant failingUntil = Instant.EPOCH;

    OidcMaintenance(
            Cluster cluster,
            Timers timers,
            MeterRegistry metrics,
            ProviderMonitor monitor,
            PersonConfirmer confirmer,
            DevicePasswordStore passwords) {
        this.settings = new OidcSettingsStore(cluster.tables());
        this.monitor = monitor;
        this.confirmer = confirmer;
        this.timers = timers;
        this.confirmationHealth = new BackgroundTaskHealth("oidc-confirmation", metrics);
        // The provider's failures have their own health, because the task would retry them every few seconds.
        this.confirmations = new ClusterTask(
                cluster,
                timers,
                new BackgroundTaskHealth("oidc-suspension", metrics),
                () -> settings.get() != null,
                () -> BoundedExecutors.supply(background, this::confirmBatch).thenCompose(more -> more));
        this.expiries = new ClusterTask(
                cluster,
                timers,
                new BackgroundTaskHealth("device-password-expiry", metrics),
                () -> !passwords.isEmpty(),
                () -> BoundedExecutors.supply(background, () -> passwords.deleteExpired(timers.confirmedNow()))
                        .thenCompose(more -> more));
    }

    void start() {
        confirmations.repeatEvery(INTERVAL);
        expiries.repeatEvery(INTERVAL);
        timers.after(INTERVAL, this::watchProvider);
    }

    private void watchProvider() {
        if (closed) {
            return;
        }
        timers.after(INTERVAL, this::watchProvider);
        BoundedExecutors.supply(background, () -> confirmer.countHeld(settings.get()));
        if (settings.get() == null) {
            confirmationHealth.succeeded();
        } else {
            BoundedExecutors.supply(background, this::reachableProvider);
        }
    }

    /** Returns nothing during an outage, for which the monitor raises the alarm. */
    private Optional<OidcProvider> reachableProvider() {
        try {
            return Optional.of(monitor.current());
        } catch (SignInFailure outage) {
            return Optional.empty();
        }
    }

    /** Completes with true if more people are due. */
    private CompletionStage<Boolean> confirmBatch() {
        OidcSettings configured = settings.get();
        if (configured == null) {
            return CompletableFuture.completedFuture(false);
        }
        try {
            confirmer.applyGrants(configured);
        } catch (ConsoleException failure) {
            return CompletableFuture.failedFuture(failure);
        }
        List<String> due = confirmer.due(configured);
        OidcProvider provider = due.isEmpty() ? null : reachableProvider().orElse(null);
        if (provider == null) {
            if (due.isEmpty() && timers.now().isAfter(failingUntil)) {
                confirmationHealth.succeeded();
            }
            return CompletableFuture.completedFuture(false);
        }
        List<String> failed;
        try {
            failed = confirmer
                    .confirm(
                            provider,
                            due.subList(0, Math.min(due.size(), BATCH_ACCOUNTS)),
                            PersonConfirmer.Mode.SCHEDULED,
                            workers)
                    .stream()
                    .map(PersonConfirmer.Result::problem)
                    .filter(problem -> !problem.isEmpty())
                    .toList();
        } catch (ConsoleException failure) {
            return CompletableFuture.failedFuture(failure);
        }
        if (!failed.isEmpty()) {
            failingUntil = timers.now().plus(PersonConfirmer.INTERVAL).plus(INTERVAL);
            confirmationHealth.failed(new ConsoleException(failed.get(0)));
        } else if (timers.now().isAfter(failingUntil)) {
            confirmationHealth.succeeded();
        }
        return CompletableFuture.completedFuture(due.size() > BATCH_ACCOUNTS && failed.size() < BATCH_ACCOUNTS);
    }

    @Override
    public void close() {
        closed = true;
        confirmations.close();
        expiries.close();
        background.shutdownNow();
        workers.shutdownNow();
    }
}
