package org.trestle.feature.ldap;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.ExternalAccountStore;
import org.trestle.auth.accounts.ExternalPasswordVerifier;
import org.trestle.auth.attempts.LoginRefusal;
import org.trestle.auth.ldap.LdapFailure;
import org.trestle.auth.ldap.LdapLoginStep;
import org.trestle.auth.ldap.LdapSettings;
import org.trestle.auth.ldap.LdapSettingsStore;
import org.trestle.auth.scram.PasswordVerdict;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeRole;
import org.trestle.feature.groups.SharedRosterSync;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Runs the LDAP work of this node. Every node checks logins and watches whether it can reach each directory; the leader
 * also synchronizes the accounts. Each domain has its own threads, so that one failed directory does not delay the others.
 * Thread-safe.
 */
public final class LdapService implements ExternalPasswordVerifier, AlarmTracker.Source, AutoCloseable {
    public static final String LDAP_UNAVAILABLE = "ldapUnavailable";
    public static final String LDAP_SYNC_INCOMPLETE = "ldapSyncIncomplete";

    /**
     * The pause between two synchronizations with the directory. The pause and the synchronization together must take
     * less than a minute, which is the deadline for ending a disabled user's sessions.
     */
    static final Duration SYNC_INTERVAL = Duration.ofSeconds(15);

    private static final Logger LOG = LoggerFactory.getLogger(LdapService.class);
    private static final int LOGIN_THREADS = 8;
    private static final int MAX_QUEUED_LOGINS = 256;

    /**
     * The maximum time that a login may wait in the queue. After this time it is refused, because its client is about
     * to give up.
     */
    private static final Duration MAX_QUEUE_TIME = Duration.ofSeconds(10);

    private final Cluster cluster;
    private final Accounts accounts;
    private final AccountVCardUpdater vcards;
    private final SharedRosterSync rosters;
    private final Timers timers;
    private final LdapSettingsStore store;
    private final ExternalAccountStore links;
    private final Counter failures;
    private final Map<String, DomainWorker> workers = new ConcurrentHashMap<>();
    private volatile boolean closed;

    public LdapService(
            Cluster cluster,
            Accounts accounts,
            AccountVCardUpdater vcards,
            SharedRosterSync rosters,
            Timers timers,
            MeterRegistry registry) {
        this.cluster = cluster;
        this.accounts = accounts;
        this.vcards = vcards;
        this.rosters = rosters;
        this.timers = timers;
        this.store = new LdapSettingsStore(cluster.tables());
        this.links = new ExternalAccountStore(cluster.tables());
        this.failures = registry.counter("xmpp.ldap.failures");
    }

    /** Starts the periodic synchronization and health check of each directory. */
    void start() {
        if (closed) {
            return;
        }
        timers.after(SYNC_INTERVAL, this::start);
        // Remove the workers of domains that no longer use LDAP. They need no shutdown, because their idle threads end
        // by themselves.
        workers.keySet().removeIf(domain -> !links.hasSource(domain));
        store.list().forEach(settings -> worker(settings.domain()).scheduleRun());
    }

    private DomainWorker worker(String domain) {
        return workers.computeIfAbsent(domain, DomainWorker::new);
    }

    /** Returns the object that accesses a domain's LDAP directory with the currently stored settings. */
    LdapDomain domain(String domain) throws LdapFailure, ConsoleException {
        return worker(domain).current();
    }

    /**
     * Returns an {@link LdapDomain} that uses the given settings, so that the settings can be tested before they are
     * stored.
     */
    LdapDomain trial(LdapSettings settings) throws LdapFailure {
        return new LdapDomain(settings, cluster, accounts, vcards, rosters, timers);
    }

    /** Connects to a domain's directory on the calling thread, and returns why that has failed, or null. */
    @Nullable
    String connectionFailure(String domain) throws ConsoleException {
        try {
            domain(domain).client().call(LdapLoginStep.Trace.NONE, session -> true);
            return null;
        } catch (LdapFailure failure) {
            return failure.description();
        }
    }

    /** Synchronizes a domain on the calling thread, and updates its alarms. */
    LdapDomain.SyncReport synchronize(String domain, Set<SyncPlan.Approval> approvals)
            throws LdapFailure, ConsoleException {
        return worker(domain).synchronize(approvals);
    }

    @Override
    public @Nullable CompletionStage<PasswordVerdict> verify(String jid, String password) {
        int at = jid.indexOf('@');
        String domain = jid.substring(at + 1);
        if (!links.hasSource(domain)) {
            return null;
        }
        try {
            ExternalAccountStore.AccountState account = links.read(jid);
            return account != null && account.isLocal()
                    ? null
                    : worker(domain).submitLogin(jid.substring(0, at), password);
        } catch (RejectedExecutionException | IllegalStateException busyOrUnreadable) {
            return CompletableFuture.failedFuture(busyOrUnreadable);
        }
    }

    @Override
    public List<Alarm> now() {
        List<Alarm> alarms = new ArrayList<>();
        new TreeMap<>(workers).forEach((domain, worker) -> {
            if (!worker.hasCurrentSettings()) {
                return;
            }
            String outage = worker.outage;
            List<String> problems = worker.problems;
            if (outage != null) {
                alarms.add(
                        new Alarm(
                                LDAP_UNAVAILABLE,
                                domain,
                                "connectFailure",
                                "the LDAP directory of " + domain + " cannot be used: " + outage,
                                "password logins fail, while sessions and FAST tokens keep working; \"xmpp ldap status\" checks each server"));
            }
            if (!problems.isEmpty()) {
                alarms.add(new Alarm(
                        LDAP_SYNC_INCOMPLETE,
                        domain,
                        "error",
                        "the LDAP directory of " + domain + " is not fully synchronized: "
                                + String.join("; ", problems),
                        "correct the cause, and run \"xmpp ldap sync " + domain + "\""));
            }
        });
        return alarms;
    }

    @Override
    public void close() {
        closed = true;
        for (DomainWorker worker : workers.values()) {
            worker.logins.shutdownNow();
            worker.background.shutdownNow();
        }
    }

    /** The threads and the health of one domain's directory. */
    private final class DomainWorker {
        private final String domain;
        private final ExecutorService logins =
                BoundedExecutors.create("trestle-ldap-login", LOGIN_THREADS, MAX_QUEUED_LOGINS);
        private final ExecutorService background = BoundedExecutors.create("trestle-ldap-sync", 1, 1);
        private final AtomicBoolean running = new AtomicBoolean();
        private final Object lock = new Object();
        private @Nullable LdapDomain directory;
        private volatile @Nullable LdapSettings lastUsed;
        private volatile @Nullable String outage;
        private volatile List<String> problems = List.of();
        private volatile List<String> warnings = List.of();

        DomainWorker(String domain) {
            this.domain = domain;
        }

        /** The outage and the problems concern the settings that were last used, and say nothing about corrected ones. */
        boolean hasCurrentSettings() {
            LdapSettings settings = store.get(domain);
            return settings != null && settings.equals(lastUsed);
        }

        LdapDomain current() throws LdapFailure, ConsoleException {
            LdapSettings settings = store.get(domain);
            if (settings == null) {
                throw new ConsoleException(
                        ErrorCategory.MISSING, domain + " has no LDAP directory; \"xmpp ldap set\" adds one");
            }
            synchronized (lock) {
                if (!settings.equals(lastUsed)) {
                    outage = null;
                    problems = List.of();
                    lastUsed = settings;
                }
                if (directory == null || !directory.client().settings().equals(settings)) {
                    directory = trial(settings);
                }
                return directory;
            }
        }

        CompletionStage<PasswordVerdict> submitLogin(String name, String password) {
            long queued = timers.nanos();
            return CompletableFuture.supplyAsync(
                    () -> {
                        if (timers.nanos() - queued > MAX_QUEUE_TIME.toNanos()) {
                            return PasswordVerdict.refused(LoginRefusal.DIRECTORY_UNAVAILABLE);
                        }
                        try {
                            return current().logIn(name, password, LdapLoginStep.Trace.NONE);
                        } catch (LdapFailure failure) {
                            recordOutage(failure);
                            return PasswordVerdict.refused(LoginRefusal.DIRECTORY_UNAVAILABLE);
                        } catch (ConsoleException failure) {
                            throw new CompletionException(failure);
                        }
                    },
                    logins);
        }

        void scheduleRun() {
            if (running.compareAndSet(false, true)) {
                background.execute(this::run);
            }
        }

        private void run() {
            try {
                if (cluster.serving() && cluster.status().role() == NodeRole.LEADER) {
                    synchronize(Set.of());
                } else {
                    problems = List.of();
                    current().client().call(LdapLoginStep.Trace.NONE, session -> true);
                    recordRecovery();
                }
            } catch (LdapFailure failure) {
                recordOutage(failure);
            } catch (ConsoleException failure) {
                problems = List.of(String.valueOf(failure.getMessage()));
            } catch (RuntimeException failure) {
                if (problems.isEmpty()) {
                    LOG.error("LDAP synchronization of {} failed: internal error", domain, failure);
                }
                problems = List.of("internal error; see the log");
            } finally {
                running.set(false);
            }
        }

        LdapDomain.SyncReport synchronize(Set<SyncPlan.Approval> approvals) throws LdapFailure, ConsoleException {
            LdapDomain.SyncReport report = current().synchronize(approvals);
            recordRecovery();
            problems = report.problems();
            report.warnings().stream()
                    .filter(warning -> !warnings.contains(warning))
                    .forEach(warning -> LOG.warn("LDAP directory of {}: {}", domain, TerminalEscaper.of(warning)));
            warnings = report.warnings();
            return report;
        }

        private void recordOutage(LdapFailure failure) {
            failures.increment();
            if (outage == null) {
                LOG.warn("the LDAP directory of {} cannot be used: {}", domain, failure.description());
            }
            outage = failure.description();
        }

        private void recordRecovery() {
            if (outage != null) {
                LOG.info("the LDAP directory of {} is available again", domain);
            }
            outage = null;
        }
    }
}
