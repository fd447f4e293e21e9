package org.trestle.node.acme;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.util.NetUtil;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.budget.TaskMonitor;
import org.trestle.net.HostNames;
import org.trestle.net.ServerIdentity;
import org.trestle.node.acme.AcmeStore.OrderStatus;
import org.trestle.node.console.Await;
import org.trestle.node.pki.CertificateProblem;
import org.trestle.node.pki.CertificateValidator;
import org.trestle.node.pki.PkiException;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.shell.ConsoleException;

/**
 * Orders and renews the cluster's certificate. All nodes share one certificate, so that any node can serve any name and
 * the CA's rate limits are not exhausted. The first node to record its order in the replicated state performs it, and
 * the others wait.
 */
public final class AcmeRenewer implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(AcmeRenewer.class);

    /** The interval between checks, which bounds how long a new domain waits for its order. */
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(20);

    private static final Duration INITIAL_BACKOFF = Duration.ofMinutes(5);
    private static final Duration MAX_BACKOFF = Duration.ofHours(24);
    private static final int MAX_DOUBLINGS = 9;

    private final Parts parts;
    private final TaskMonitor monitor;
    private final AcmeOrder order;
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread made = new Thread(task, "acme");
        made.setDaemon(true);
        return made;
    });
    private @Nullable Subscription issued;

    /** The earliest time of the next check after a local failure, so that the CA is not contacted again immediately. */
    private Instant nextCheck = Instant.EPOCH;

    /**
     * The dependencies.
     *
     * @param shared whether this node has a shared port for TLS-ALPN-01
     * @param wanted whether this node would use the certificate, because it has no other
     * @param renewed called on the state machine thread when a new certificate is stored
     */
    public record Parts(
            AcmeConfig config,
            Cluster cluster,
            SharedSettings settings,
            AcmeStore rows,
            AcmeChallengeStore challenges,
            CertificateValidator preflight,
            boolean shared,
            BooleanSupplier wanted,
            Runnable renewed,
            Supplier<Instant> clock) {}

    public AcmeRenewer(Parts parts, MeterRegistry registry) {
        this.monitor = new TaskMonitor("acme", registry);
        this.parts = parts;
        this.order = new AcmeOrder(new AcmeOrder.Parts(
                parts.config(),
                parts.cluster(),
                parts.rows(),
                parts.challenges(),
                parts.preflight(),
                parts.shared(),
                parts.clock()));
    }

    /** Starts the periodic checks if ACME is enabled. */
    public void begin() {
        if (parts.config().enabled()) {
            issued = parts.rows().watch(parts.renewed());
            thread.scheduleWithFixedDelay(() -> check(false), 0, CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    /** Retries immediately, ignoring the backoff, after an operator has fixed a problem. Thread-safe. */
    public void now() {
        if (parts.config().enabled()) {
            thread.execute(() -> check(true));
        }
    }

    private void check(boolean ignoreBackoff) {
        try {
            boolean due = ignoreBackoff || !parts.clock().get().isBefore(nextCheck);
            if (due && parts.cluster().serving() && parts.wanted().getAsBoolean()) {
                List<String> names = names();
                if (!names.isEmpty() && isDue(names)) {
                    order(names, ignoreBackoff);
                }
            }
            if (due) {
                monitor.succeeded(); // An order that the certificate authority refuses has its own alarm.
            }
        } catch (ConsoleException | PkiException unusable) {
            nextCheck = parts.clock().get().plus(INITIAL_BACKOFF);
            log.warn("cannot order a certificate at the moment: {}", unusable.getMessage());
            monitor.failed(unusable);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException unexpected) {
            // An exception would cancel the periodic task.
            nextCheck = parts.clock().get().plus(INITIAL_BACKOFF);
            log.error("ACME certificate order failed: internal error; will retry", unexpected);
            monitor.failed(unexpected);
        }
    }

    /**
     * Returns the configured names, or by default the primary domain, the other domains without their own certificate,
     * and the nodes' host names.
     */
    private List<String> names() {
        if (!parts.config().names().isEmpty()) {
            return parts.config().names();
        }
        Set<String> names = new LinkedHashSet<>();
        String primary = parts.settings().domain();
        if (primary == null) {
            return List.of();
        }
        names.add(HostNames.ascii(primary));
        parts.settings().domains().stream()
                .filter(domain -> domain.identity() == null)
                .forEach(domain -> names.add(HostNames.ascii(domain.name())));
        parts.cluster().status().peers().stream()
                .map(peer -> peer.client().host())
                .filter(host -> NetUtil.createByteArrayFromIpAddressString(host) == null)
                .forEach(host -> names.add(HostNames.ascii(host)));
        return List.copyOf(names);
    }

    /** Returns whether the certificate is missing, lacks a name, or has passed two thirds of its validity period. */
    private boolean isDue(List<String> names) throws PkiException {
        Instant now = parts.clock().get();
        ServerIdentity present = parts.rows().identity(now);
        return present == null || !names.stream().allMatch(present::covers) || !now.isBefore(renewal(present));
    }

    static Instant renewal(ServerIdentity identity) {
        X509Certificate certificate = identity.certificate();
        Instant begin = certificate.getNotBefore().toInstant();
        Duration validity = Duration.between(begin, certificate.getNotAfter().toInstant());
        return begin.plus(validity.multipliedBy(2).dividedBy(3));
    }

    private void order(List<String> names, boolean ignoreBackoff)
            throws ConsoleException, PkiException, InterruptedException {
        String self = parts.cluster().self().toString();
        Instant now = parts.clock().get();
        OrderStatus before = parts.rows().progress();
        boolean claimedElsewhere = !before.by().equals(self) && now.isBefore(before.until());
        if (claimedElsewhere || (!ignoreBackoff && now.isBefore(before.next()))) {
            return;
        }
        OrderStatus claim = new OrderStatus(
                self,
                now.plus(AcmeOrder.ORDER_TIMEOUT),
                before.failures(),
                before.next(),
                before.problem(),
                before.remedy(),
                before.version());
        if (!Await.done(parts.rows().progress(claim), Await.CHANGE_TIMEOUT).applied()) {
            return;
        }
        if (!isDue(names)) {
            Await.done(parts.rows().clearOrder(), Await.CHANGE_TIMEOUT); // Another node has just obtained it.
            return;
        }
        log.info("ordering a certificate for {} from {}", names, parts.config().directory());
        try {
            order.run(names);
            log.info("obtained a new certificate for {}", names);
        } catch (AcmeFailure failed) {
            failed(before.failures(), failed);
        }
    }

    private void failed(int failuresBefore, AcmeFailure failed) throws ConsoleException {
        Instant now = parts.clock().get();
        Duration pause = INITIAL_BACKOFF.multipliedBy(1L << Math.min(failuresBefore, MAX_DOUBLINGS));
        Instant next = now.plus(pause.compareTo(MAX_BACKOFF) < 0 ? pause : MAX_BACKOFF);
        Instant allowed = failed.notBefore();
        if (allowed != null && allowed.isAfter(next)) {
            next = allowed;
        }
        String problem = String.valueOf(failed.getMessage());
        log.warn("no certificate was issued: {}; {}. The next attempt is at {}", problem, failed.remedy(), next);
        OrderStatus written = parts.rows().progress();
        Await.done(
                parts.rows()
                        .progress(new OrderStatus(
                                written.by(),
                                now,
                                failuresBefore + 1,
                                next,
                                problem,
                                failed.remedy(),
                                written.version())),
                Await.CHANGE_TIMEOUT);
    }

    /** Returns the CA's error if the last order failed. Thread-safe. */
    public List<CertificateProblem> concerns() {
        OrderStatus last = parts.rows().progress();
        return !parts.config().enabled() || last.problem().isEmpty()
                ? List.of()
                : List.of(new CertificateProblem(
                        CertificateProblem.Kind.NOT_RENEWED,
                        "acme",
                        "no certificate was issued by "
                                + parts.config().directory().getHost() + ": " + last.problem(),
                        last.remedy() + " (the next attempt is at " + last.next() + ")"));
    }

    @Override
    public void close() {
        thread.shutdownNow();
        if (issued != null) {
            issued.close();
        }
    }
}
