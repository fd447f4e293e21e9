package org.trestle.operations.certificates.acme;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.time.Backoff;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.net.SubjectAltNames;
import org.trestle.operations.certificates.acme.AcmeStore.Issued;
import org.trestle.operations.certificates.acme.AcmeStore.OrderStatus;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.pki.CertificateProblem;
import org.trestle.runtime.pki.CertificateValidator;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Orders and renews the cluster's certificate. All nodes share one certificate, so that any node can serve any name and
 * the CA's rate limits are not exhausted. The first node to record its order in the replicated state performs it, and
 * the others wait.
 */
public final class AcmeRenewer implements AcmeAdminOperations, AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(AcmeRenewer.class);

    /** The interval between checks, which bounds how long a new domain waits for its order. */
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(20);

    private static final Backoff ORDER_BACKOFF = new Backoff(Duration.ofMinutes(5), Duration.ofHours(24));

    /**
     * The initial backoff after a failed certificate download. It is short, because a download counts against no rate
     * limit of the CA.
     */
    private static final Backoff DOWNLOAD_BACKOFF = new Backoff(Duration.ofSeconds(2), Duration.ofSeconds(1024));

    /** How long {@link #renew} waits for the order. */
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(2);

    private static final String SEE_STATUS = "\"pki acme status\" shows its result";

    private final Dependencies dependencies;
    private final BackgroundTaskHealth monitor;
    private final AcmeOrder order;
    private final RenewalSchedule schedule;
    private final OrderPlanner planner;
    private final AtomicBoolean renewalRequested = new AtomicBoolean();
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("acme").daemon().factory());
    private @Nullable ListenerRegistration issued;

    /** The earliest time of the next check after a local failure, so that the CA is not contacted again immediately. */
    private Instant nextCheck = Instant.EPOCH;

    /** Identifies the certificate that this node last tried to order; see {@link OrderPlan#fingerprint}. */
    private String lastAttempted = "";

    /** The event that started a check of the certificate. */
    private enum Trigger {
        TIMER,
        /** The node has received SIGHUP. The check ignores the backoff. */
        SIGNAL,
        /** An operator has run a command. A certificate is ordered even if none is due. */
        COMMAND
    }

    /**
     * The dependencies of the renewer.
     *
     * @param shared whether this node has a shared port for TLS-ALPN-01
     * @param wanted whether this node needs the ACME certificate, which is the case if no other certificate is
     *     installed or configured
     * @param renewed called on the state machine thread when a new certificate is stored
     */
    public record Dependencies(
            AcmeConfig config,
            Cluster cluster,
            AcmeDnsNameSelector names,
            AcmeStore rows,
            AcmeChallengeStore challenges,
            CertificateValidator preflight,
            boolean shared,
            BooleanSupplier wanted,
            Runnable renewed,
            Supplier<Instant> clock) {}

    public AcmeRenewer(Dependencies dependencies, MeterRegistry registry) {
        this.monitor = new BackgroundTaskHealth("acme", registry);
        this.dependencies = dependencies;
        this.schedule = new RenewalSchedule(dependencies.config(), dependencies.rows());
        this.planner = new OrderPlanner(dependencies.config(), dependencies.names(), schedule);
        this.order = new AcmeOrder(new AcmeOrder.Dependencies(
                dependencies.config(),
                dependencies.cluster(),
                dependencies.rows(),
                dependencies.challenges(),
                dependencies.preflight(),
                dependencies.shared(),
                dependencies.clock()));
    }

    /**
     * Registers a source of additional DNS names for the certificate. A change in these names triggers a new order. A
     * name that the CA does not validate is omitted, and an alarm is raised. Thread-safe.
     *
     * @param contributor returns DNS names; it must be thread-safe, and must derive them from the replicated state,
     *     because nodes that disagree would replace each other's certificates
     */
    public void addNames(Supplier<? extends Collection<String>> contributor) {
        dependencies.names().add(contributor);
    }

    /** Starts the periodic checks if ACME is enabled. */
    public void begin() {
        if (dependencies.config().enabled()) {
            issued = dependencies.rows().watch(dependencies.renewed());
            thread.scheduleWithFixedDelay(
                    () -> check(Trigger.TIMER), 0, CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    /**
     * Retries immediately, ignoring the backoff, after an operator has fixed a problem. Thread-safe.
     *
     * @return a stage that completes when the check has ended; failures are reported as alarms
     */
    public CompletionStage<Void> now() {
        return dependencies.config().enabled()
                ? CompletableFuture.runAsync(() -> check(Trigger.SIGNAL), thread)
                : CompletableFuture.completedFuture(null);
    }

    @Override
    public void renew() throws ConsoleException {
        if (!dependencies.config().enabled()) {
            throw new ConsoleException("ACME is disabled on this node; set trestle.acme.enabled and "
                    + "trestle.acme.terms-agreed to true, and restart the node");
        }
        if (!dependencies.wanted().getAsBoolean()) {
            throw new ConsoleException("this node does not use the ACME certificate, because another one is installed "
                    + "or is named in trestle.tls; \"xmpp certs none\" removes an installed one");
        }
        if (!renewalRequested.compareAndSet(false, true)) {
            throw new ConsoleException(ErrorCategory.BUSY, "an order is in progress; " + SEE_STATUS);
        }
        CompletableFuture<Void> result = new CompletableFuture<>();
        thread.execute(() -> {
            Exception failure = null;
            try {
                attempt(Trigger.COMMAND);
            } catch (AcmeFailure failed) {
                failure = new ConsoleException(
                        "no certificate was issued: " + failed.getMessage() + "; " + failed.remedy());
            } catch (ConsoleException | PkiException | InterruptedException | RuntimeException failed) {
                failure = failed;
            }
            renewalRequested.set(false);
            if (failure == null) {
                result.complete(null);
            } else {
                result.completeExceptionally(failure);
            }
        });
        Await.local(result, COMMAND_TIMEOUT, "the order is still in progress; " + SEE_STATUS);
    }

    @Override
    public AcmeStatus status() throws ConsoleException {
        Issued current;
        try {
            current = dependencies.rows().issued(dependencies.clock().get());
        } catch (PkiException unusable) {
            throw new ConsoleException("the stored ACME certificate is unusable: " + unusable.getMessage(), unusable);
        }
        boolean enabled = dependencies.config().enabled();
        return new AcmeStatus(
                enabled,
                dependencies.config().directory().toString(),
                dependencies.names().wanted(),
                current == null ? List.of() : SubjectAltNames.of(current.certificate()),
                current == null ? null : current.certificate().getNotAfter().toInstant(),
                current == null || !enabled ? null : schedule.renewAt(current),
                current != null && schedule.suggested(current) != null,
                concerns().stream()
                        .findFirst()
                        .map(each -> each.message() + "; " + each.remedy())
                        .orElse(null));
    }

    private void check(Trigger trigger) {
        try {
            boolean due =
                    trigger != Trigger.TIMER || !dependencies.clock().get().isBefore(nextCheck);
            if (due && dependencies.cluster().serving() && dependencies.wanted().getAsBoolean()) {
                attempt(trigger);
            }
            if (due) {
                monitor.succeeded();
            }
        } catch (AcmeFailure exception) {
            // A refusal by the CA has its own alarm, so it does not count as a failure of this task.
            monitor.succeeded();
        } catch (ConsoleException | PkiException unusable) {
            nextCheck = dependencies.clock().get().plus(ORDER_BACKOFF.first());
            log.warn("cannot order a certificate at the moment: {}", unusable.getMessage());
            monitor.failed(unusable);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException unexpected) {
            // Log the exception instead of rethrowing it, which would cancel the periodic task.
            nextCheck = dependencies.clock().get().plus(ORDER_BACKOFF.first());
            log.error("ACME certificate order failed: internal error; will retry", unexpected);
            monitor.failed(unexpected);
        }
    }

    private @Nullable OrderPlan plan(Trigger trigger) throws PkiException {
        Instant now = dependencies.clock().get();
        return planner.plan(dependencies.rows().issued(now), trigger == Trigger.COMMAND, now);
    }

    /** Orders a certificate if one is needed, no other node is ordering it, and the backoff has passed. */
    private void attempt(Trigger trigger) throws AcmeFailure, ConsoleException, PkiException, InterruptedException {
        OrderPlan plan = plan(trigger);
        OrderStatus before = dependencies.rows().progress();
        Instant now = dependencies.clock().get();
        String self = dependencies.cluster().self().toString();
        if (plan == null) {
            if (trigger == Trigger.COMMAND) {
                throw new ConsoleException("there is no name to certify; set a public domain with \"xmpp domain\", "
                        + "or list the names in trestle.acme.names");
            }
            boolean abandoned = now.isAfter(before.next().plus(AcmeOrder.ORDER_TIMEOUT)) && now.isAfter(before.until());
            if (!before.problem().isEmpty() && (before.by().equals(self) || abandoned)) {
                // Clear the stored status of the failed order, because no order is needed any more (for example, its
                // domain was removed). The node that placed the order does this immediately. Any other node waits until
                // the retry is overdue, because its options or renewal information may be older than those of the
                // ordering node.
                Await.done(dependencies.rows().clearOrder(), Await.CHANGE_TIMEOUT);
            }
            return;
        }
        String fingerprint = plan.fingerprint(dependencies.config().directory().toString());
        // Skip the backoff if the certificate to order (the plan) differs from the one whose order failed. Do so only
        // once per plan on each node. Otherwise two nodes with different plans would take turns ordering without a
        // pause.
        boolean newPlan = !fingerprint.equals(before.plan()) && !fingerprint.equals(lastAttempted);
        if (trigger == Trigger.TIMER && !newPlan && now.isBefore(before.next())) {
            return;
        }
        int failures = newPlan ? 0 : before.failures();
        OrderStatus claim = new OrderStatus(
                self,
                now.plus(AcmeOrder.ORDER_TIMEOUT),
                failures,
                before.next(),
                before.problem(),
                before.remedy(),
                fingerprint,
                before.version());
        boolean claimedElsewhere = !before.by().equals(self) && now.isBefore(before.until());
        if (claimedElsewhere
                || !Await.done(dependencies.rows().progress(claim), Await.CHANGE_TIMEOUT)
                        .applied()) {
            if (trigger == Trigger.COMMAND) {
                throw new ConsoleException(ErrorCategory.BUSY, "another node is placing an order; " + SEE_STATUS);
            }
            return;
        }
        lastAttempted = fingerprint;
        // Check again whether an order is needed, because another node may have just obtained the certificate.
        OrderPlan confirmed = plan(trigger);
        if (confirmed == null) {
            Await.done(dependencies.rows().clearOrder(), Await.CHANGE_TIMEOUT);
        } else {
            execute(confirmed, failures);
        }
    }

    /** Performs the order that this node has claimed in the replicated state, and then releases the claim. */
    private void execute(OrderPlan plan, int failuresBefore)
            throws AcmeFailure, ConsoleException, PkiException, InterruptedException {
        log.info(
                "ordering a certificate for {} from {}: {}",
                plan.names(),
                dependencies.config().directory(),
                plan.reason().description);
        Map<String, AcmeFailure> omitted;
        try {
            omitted = new LinkedHashMap<>(order.run(plan));
        } catch (AcmeFailure failed) {
            recordFailure(failuresBefore, "no certificate was issued by " + authority() + ": ", failed);
            throw failed;
        }
        omitted.keySet().retainAll(dependencies.names().wanted());
        if (omitted.isEmpty()) {
            Await.done(dependencies.rows().clearOrder(), Await.CHANGE_TIMEOUT);
        } else {
            recordFailure(
                    failuresBefore,
                    "the certificate lacks " + String.join(", ", omitted.keySet()) + ": ",
                    AcmeFailure.of("", omitted.values()));
        }
    }

    private String authority() {
        return dependencies.config().directory().getHost();
    }

    private void recordFailure(int failuresBefore, String prefix, AcmeFailure failed) throws ConsoleException {
        Instant now = dependencies.clock().get();
        Backoff backoff = dependencies.rows().finalized() == null ? ORDER_BACKOFF : DOWNLOAD_BACKOFF;
        Duration pause = backoff.pause(failuresBefore);
        Instant next = now.plus(pause);
        Instant allowed = failed.notBefore();
        if (allowed != null && allowed.isAfter(next)) {
            next = allowed;
        }
        String problem = prefix + failed.getMessage();
        log.warn("{}; {}. The next attempt is at {}", problem, failed.remedy(), next);
        OrderStatus written = dependencies.rows().progress();
        Await.done(
                dependencies
                        .rows()
                        .progress(new OrderStatus(
                                written.by(),
                                now,
                                failuresBefore + 1,
                                next,
                                problem,
                                failed.remedy(),
                                written.plan(),
                                written.version())),
                Await.CHANGE_TIMEOUT);
        if (pause.compareTo(CHECK_INTERVAL) < 0 && !thread.isShutdown()) {
            thread.schedule(() -> check(Trigger.TIMER), pause.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    /**
     * Returns the current ACME problems. A problem is reported if the last order failed, or if the certificate was
     * obtained by a node whose ACME options differ from this node's. Thread-safe.
     */
    public List<CertificateProblem> concerns() {
        List<CertificateProblem> concerns = new ArrayList<>();
        OrderStatus last = dependencies.rows().progress();
        if (dependencies.config().enabled() && !last.problem().isEmpty()) {
            concerns.add(new CertificateProblem(
                    CertificateProblem.Kind.NOT_RENEWED,
                    "acme",
                    last.problem(),
                    last.remedy() + " (the next attempt is at " + last.next() + ")"));
        }
        if (planner.isOutdated()) {
            concerns.add(new CertificateProblem(
                    CertificateProblem.Kind.NOT_RENEWED,
                    "acme-options",
                    "the certificate was ordered by a node with another trestle.acme.directory or trestle.acme.names",
                    "give all nodes the same trestle.acme options, and restart them"));
        }
        return concerns;
    }

    @Override
    public void close() {
        thread.shutdownNow();
        if (issued != null) {
            issued.close();
        }
    }
}
