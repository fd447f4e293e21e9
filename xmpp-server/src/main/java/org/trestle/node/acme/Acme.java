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
import org.trestle.node.acme.AcmeRows.Progress;
import org.trestle.node.console.Await;
import org.trestle.node.pki.Concern;
import org.trestle.node.pki.PkiException;
import org.trestle.node.pki.Preflight;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.shell.ConsoleException;

/**
 * Has a certificate ordered when the cluster needs one. It is one for all nodes, so that each can answer for each name, and so
 * that an authority's limits are not used up; whichever node first writes down that it orders does so, and the others wait.
 */
public final class Acme implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(Acme.class);

    /** Between two looks: a domain that is new gets its certificate as soon. */
    private static final Duration LOOK = Duration.ofSeconds(20);

    private static final Duration FIRST_PAUSE = Duration.ofMinutes(5);
    private static final Duration LONGEST_PAUSE = Duration.ofHours(24);
    private static final int MOST_DOUBLINGS = 9;

    private final Parts parts;
    private final TaskMonitor monitor;
    private final AcmeOrder order;
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread made = new Thread(task, "acme");
        made.setDaemon(true);
        return made;
    });
    private @Nullable Subscription issued;

    /** Whatever fails here, an authority is not asked again at once. */
    private Instant rest = Instant.EPOCH;

    /**
     * What it works with.
     *
     * @param shared whether this node has a port for TLS-ALPN-01
     * @param wanted whether this node would show the certificate, for it has no other one
     * @param renewed there is another certificate; called on the thread that applies the log
     */
    public record Parts(
            AcmeConfig config,
            Cluster cluster,
            SharedSettings settings,
            AcmeRows rows,
            Challenges challenges,
            Preflight preflight,
            boolean shared,
            BooleanSupplier wanted,
            Runnable renewed,
            Supplier<Instant> clock) {}

    public Acme(Parts parts, MeterRegistry registry) {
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

    /** Begins to look after the certificate, when the configuration wants that. */
    public void begin() {
        if (parts.config().enabled()) {
            issued = parts.rows().watch(parts.renewed());
            thread.scheduleWithFixedDelay(() -> look(false), 0, LOOK.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    /** Does not wait for the next attempt: the operator has mended something. From any thread. */
    public void now() {
        if (parts.config().enabled()) {
            thread.execute(() -> look(true));
        }
    }

    private void look(boolean atOnce) {
        try {
            boolean rested = atOnce || !parts.clock().get().isBefore(rest);
            if (rested && parts.cluster().serving() && parts.wanted().getAsBoolean()) {
                List<String> names = names();
                if (!names.isEmpty() && isDue(names)) {
                    order(names, atOnce);
                }
            }
            if (rested) {
                monitor.succeeded(); // An order that the certificate authority refuses has its own alarm.
            }
        } catch (ConsoleException | PkiException unusable) {
            rest = parts.clock().get().plus(FIRST_PAUSE);
            log.warn("no certificate can be ordered now: {}", unusable.getMessage());
            monitor.failed(unusable);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException ours) {
            // An exception would cancel the periodic task.
            rest = parts.clock().get().plus(FIRST_PAUSE);
            log.error("ACME certificate order failed: internal error; will retry", ours);
            monitor.failed(ours);
        }
    }

    /** The domains without a certificate of their own, the primary one first, then the names of the nodes. */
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

    /** At two thirds of its time, or when a name is missing. */
    private boolean isDue(List<String> names) throws PkiException {
        Instant now = parts.clock().get();
        ServerIdentity present = parts.rows().identity(now);
        return present == null || !names.stream().allMatch(present::covers) || !now.isBefore(renewal(present));
    }

    static Instant renewal(ServerIdentity identity) {
        X509Certificate certificate = identity.certificate();
        Instant begin = certificate.getNotBefore().toInstant();
        Duration life = Duration.between(begin, certificate.getNotAfter().toInstant());
        return begin.plus(life.multipliedBy(2).dividedBy(3));
    }

    private void order(List<String> names, boolean atOnce) throws ConsoleException, PkiException, InterruptedException {
        String self = parts.cluster().self().toString();
        Instant now = parts.clock().get();
        Progress before = parts.rows().progress();
        boolean others = !before.by().equals(self) && now.isBefore(before.until());
        if (others || (!atOnce && now.isBefore(before.next()))) {
            return;
        }
        Progress mine = new Progress(
                self,
                now.plus(AcmeOrder.LONGEST),
                before.failures(),
                before.next(),
                before.problem(),
                before.cure(),
                before.version());
        if (!Await.done(parts.rows().progress(mine), Await.CHANGE).applied()) {
            return;
        }
        if (!isDue(names)) {
            Await.done(parts.rows().over(), Await.CHANGE); // another node had it issued a moment ago
            return;
        }
        log.info("ordering a certificate for {} from {}", names, parts.config().directory());
        try {
            order.run(names);
            log.info("there is a new certificate for {}", names);
        } catch (AcmeFailure failed) {
            failed(before.failures(), failed);
        }
    }

    private void failed(int failuresBefore, AcmeFailure failed) throws ConsoleException {
        Instant now = parts.clock().get();
        Duration pause = FIRST_PAUSE.multipliedBy(1L << Math.min(failuresBefore, MOST_DOUBLINGS));
        Instant next = now.plus(pause.compareTo(LONGEST_PAUSE) < 0 ? pause : LONGEST_PAUSE);
        Instant allowed = failed.notBefore();
        if (allowed != null && allowed.isAfter(next)) {
            next = allowed;
        }
        String problem = String.valueOf(failed.getMessage());
        log.warn("no certificate was issued: {}; {}. It is tried again at {}", problem, failed.cure(), next);
        Progress written = parts.rows().progress();
        Await.done(
                parts.rows()
                        .progress(new Progress(
                                written.by(),
                                now,
                                failuresBefore + 1,
                                next,
                                problem,
                                failed.cure(),
                                written.version())),
                Await.CHANGE);
    }

    /** What the authority said the last time, when it gave nothing. Any thread. */
    public List<Concern> concerns() {
        Progress last = parts.rows().progress();
        return !parts.config().enabled() || last.problem().isEmpty()
                ? List.of()
                : List.of(new Concern(
                        Concern.Kind.NOT_RENEWED,
                        "acme",
                        "no certificate was issued by "
                                + parts.config().directory().getHost() + ": " + last.problem(),
                        last.cure() + " (the next attempt is at " + last.next() + ")"));
    }

    @Override
    public void close() {
        thread.shutdownNow();
        if (issued != null) {
            issued.close();
        }
    }
}
