package org.trestle.operations.cluster;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeRole;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.settings.LocalNodeSettingsManager;

/**
 * Logs when this node starts and stops accepting logins. In a new cluster, it also stores the cluster's secret key and
 * the first XMPP domain.
 */
public final class ReadinessMonitor implements Subsystem {
    private static final Logger log = LoggerFactory.getLogger(ReadinessMonitor.class);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

    private final NodeConfig config;
    private final BackgroundTaskHealth setup;
    private final Cluster cluster;
    private final ClusterKey key;
    private final ClusterWideSettingsStore settings;
    private final LocalNodeSettingsManager changes;
    private final Timers timers;
    private final StartupWait startup;
    private @Nullable ListenerRegistration subscription;

    /**
     * Whether this node has accepted logins since it started. Accessed only on the thread of
     * {@link LocalNodeSettingsManager}.
     */
    private boolean ready;

    public ReadinessMonitor(
            NodeConfig config,
            Cluster cluster,
            ClusterKey key,
            ClusterWideSettingsStore settings,
            LocalNodeSettingsManager changes,
            StartupWait startup,
            Timers timers,
            MeterRegistry registry) {
        this.timers = timers;
        this.startup = startup;
        this.setup = new BackgroundTaskHealth("cluster-setup", registry);
        this.config = config;
        this.cluster = cluster;
        this.key = key;
        this.settings = settings;
        this.changes = changes;
    }

    @Override
    public String name() {
        return "readiness";
    }

    /** Subscribes to the events that report when this node starts or stops accepting logins. */
    @Override
    public void start() {
        startup.start(cluster::status, timers);
        subscription = cluster.onServing(serves -> changes.submit(() -> serving(serves)));
    }

    private void serving(boolean serves) {
        if (serves) {
            setUp();
            log.info("READY node={} id={}", config.node().name(), cluster.self());
            ready = true;
            startup.markServing();
        } else if (ready && cluster.status().role() == NodeRole.JOINING) {
            log.info("this node refuses logins while it joins a cluster");
        } else if (ready) {
            log.warn("NO QUORUM: this node cannot reach a majority of its cluster and refuses logins "
                    + "until it does; \"xmpp cluster status\" shows what to do, including when the other "
                    + "nodes are permanently lost");
        }
    }

    /**
     * Stores the cluster's secret key and the configured XMPP domain, if the cluster does not have them yet. A failure
     * is retried for as long as this node has a quorum.
     */
    private void setUp() {
        String domain = config.domain();
        CompletionStage<Void> keyed = key.ensure();
        CompletionStage<?> named = domain != null && settings.domain() == null ? settings.domain(domain) : keyed;
        setup.watch(keyed.runAfterBoth(named, () -> {})).whenComplete((done, failed) -> {
            if (failed != null) {
                timers.after(RETRY_DELAY, () -> {
                    if (cluster.serving()) {
                        changes.submit(this::setUp);
                    }
                });
            }
        });
    }

    @Override
    public void close() {
        if (subscription != null) {
            subscription.close();
        }
    }
}
