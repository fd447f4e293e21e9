package org.trestle.node;

import java.time.Instant;
import java.util.List;
import org.trestle.admin.alarm.AlarmCollector;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.base.time.Timers;
import org.trestle.cluster.node.ClusterNode;
import org.trestle.feature.last.InterruptedSessionRecorder;
import org.trestle.feature.turn.checks.RelayAlarms;
import org.trestle.feature.turn.external.ExternalTurnAlarms;
import org.trestle.operations.backup.UnfinishedRestoreAlarms;
import org.trestle.operations.bridges.ServiceBacklogQuery;
import org.trestle.operations.certificates.MisplacedCertificateCheck;
import org.trestle.operations.clock.ClockAlarms;
import org.trestle.operations.cluster.ClusterCertificateAlarms;
import org.trestle.operations.diagnostics.alarms.BackgroundTaskAlarms;
import org.trestle.operations.diagnostics.alarms.BacklogAlarms;
import org.trestle.operations.diagnostics.alarms.BridgeAlarms;
import org.trestle.operations.diagnostics.alarms.CertificateAlarms;
import org.trestle.operations.diagnostics.alarms.ClusterAlarms;
import org.trestle.operations.diagnostics.alarms.ConfiguredLimitAlarms;
import org.trestle.operations.diagnostics.alarms.HostAlarms;
import org.trestle.operations.diagnostics.alarms.MemberStartCommandCache;
import org.trestle.operations.diagnostics.alarms.MixedVersionAlarms;
import org.trestle.operations.diagnostics.alarms.OverloadAlarms;
import org.trestle.operations.diagnostics.alarms.ResourceBudgetAlarms;
import org.trestle.operations.diagnostics.alarms.ServiceNotRunningAlarms;
import org.trestle.operations.diagnostics.doctor.AddressChecks;
import org.trestle.operations.diagnostics.doctor.HostResourceSampler;
import org.trestle.operations.diagnostics.journal.Journal;
import org.trestle.operations.diagnostics.metrics.AlarmMetrics;
import org.trestle.operations.diagnostics.metrics.CertificateMetrics;
import org.trestle.operations.diagnostics.metrics.ClusterMetrics;
import org.trestle.operations.diagnostics.metrics.MetricsScraper;
import org.trestle.operations.diagnostics.metrics.ProcessMetrics;
import org.trestle.operations.diagnostics.monitoring.ActivityMonitor;
import org.trestle.operations.diagnostics.monitoring.CallBridgeNodeLocator;
import org.trestle.operations.diagnostics.monitoring.MeterReader;
import org.trestle.operations.diagnostics.starvation.StarvationMonitor;
import org.trestle.operations.drain.DrainAlarms;
import org.trestle.operations.drain.RestartMonitor;
import org.trestle.operations.sessions.BridgeLoginRecoveryTracker;
import org.trestle.operations.store.PostgresCommands;
import org.trestle.operations.store.StoreAlarms;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.logs.LogBuffer;
import org.trestle.runtime.process.ReverseOrderCloser;
import org.trestle.store.replica.WriteQuotas;

/** Builds a node's monitoring: alarms, load statistics, the cluster journal and on-demand diagnostics. */
final class NodeMonitoring {
    final LogBuffer logBuffer;
    final AddressChecks addresses;
    final RestartMonitor restarts;
    final AlarmTracker alarms;
    final AlarmCollector allAlarms;
    final ActivityMonitor watch;
    final Journal timeline;
    final NodeDiagnostics diagnosis;
    final ReachabilityCheckWiring reachability;
    final MetricsScraper scraper;

    NodeMonitoring(
            NodeOptions options,
            NodeRuntime runtime,
            NodeAuthentication access,
            XmppAndTurnWiring services,
            ReverseOrderCloser started) {
        NodeConfig config = options.node();
        ClusterNode cluster = runtime.cluster;
        Timers timers = runtime.timers;
        ClusterWideSettingsStore settings = runtime.settings;
        ExternalTurnAlarms externalRelayAlarms = new ExternalTurnAlarms(services.externalRelays, timers);
        started.add("external TURN server alarms", externalRelayAlarms);
        externalRelayAlarms.begin();
        logBuffer = new LogBuffer();
        started.add("log buffer", logBuffer);
        logBuffer.start();
        BridgeLoginRecoveryTracker resolvedRefusals =
                new BridgeLoginRecoveryTracker(access.callBridges, cluster.directory(), timers::now);
        addresses = new AddressChecks(
                config.node(),
                runtime.network::current,
                services.turn::plan,
                services.turn::addressProblems,
                services.service::addressProblems);
        CallBridgeNodeLocator bridges = new CallBridgeNodeLocator(cluster, access.callBridges, settings);
        timeline =
                new Journal(config.data(), cluster, bridges::name, timers, services.changes::submit, runtime.metrics);
        services.userLog.onRemoval(timeline::onRemovedFromCall);
        Instant previousEnd = timeline.previousEnd();
        if (previousEnd != null) {
            started.add(
                    "the logouts of interrupted sessions",
                    new InterruptedSessionRecorder(
                            cluster,
                            access.accounts,
                            runtime.cluster::interruptedAccounts,
                            previousEnd,
                            timers,
                            runtime.metrics));
        }
        StarvationMonitor starvation = StarvationMonitor.start(config.node().name(), timers, runtime.metrics);
        started.add("starvation monitor", starvation);
        restarts = new RestartMonitor(cluster, timers);
        alarms = new AlarmTracker(
                List.of(
                        new ClusterAlarms(
                                cluster,
                                new MemberStartCommandCache(cluster, options.startCommand()),
                                timeline::ending),
                        new MixedVersionAlarms(cluster, timers::nanos),
                        new CertificateAlarms(List.of(
                                services.keys::problems,
                                new MisplacedCertificateCheck(
                                        cluster, config.node(), settings::domain, services.keys::own)::problems,
                                services.turn::certificateProblems,
                                services.domainFiles::problems,
                                services.edges.certificates()::problems,
                                services.acme::concerns)),
                        new RelayAlarms(services.turn.journal(), timers::now),
                        new BridgeAlarms(
                                access.callBridges,
                                settings::domainNames,
                                cluster.directory(),
                                services.journal::refusals,
                                resolvedRefusals,
                                timers::now),
                        externalRelayAlarms,
                        addresses,
                        new ClockAlarms(cluster, cluster.time(), runtime.store.dateRepair()::futureDate),
                        new ClusterCertificateAlarms(cluster, cluster.certificates(), timers::now),
                        new HostAlarms(config.node().name(), new HostResourceSampler(config.data())),
                        new ServiceNotRunningAlarms(
                                config.node().name(),
                                services.xmpp::enabled,
                                services.service::startFailure,
                                services.turn::startFailure),
                        new StoreAlarms(config.node().name(), runtime.store),
                        PostgresCommands.alarms(config.node().name(), runtime.database),
                        new UnfinishedRestoreAlarms(cluster),
                        ConfiguredSecrets.watch(options, timers::nanos),
                        new DrainAlarms(cluster),
                        restarts,
                        starvation,
                        new OverloadAlarms(config.node().name(), runtime.metrics),
                        new BacklogAlarms(services.service::backlogs, () -> ServiceBacklogQuery.ofOtherNodes(cluster)),
                        new ResourceBudgetAlarms(
                                config.node().name(), Capabilities::budgets, runtime.metrics, timers::nanos),
                        new ConfiguredLimitAlarms(
                                config.node().name(),
                                Capabilities.rates(),
                                rate -> WriteQuotas.dailyBytes(rate, runtime.store.limits()),
                                runtime.metrics,
                                timers::nanos),
                        new BackgroundTaskAlarms(config.node().name(), runtime.metrics)),
                timers);
        allAlarms = new AlarmCollector(alarms, cluster);

        watch = new ActivityMonitor(cluster, timers, new MeterReader(runtime.metrics), bridges, logBuffer);

        diagnosis = new NodeDiagnostics(options, runtime, services, watch, access.callBridges, resolvedRefusals);
        started.add("diagnosis", diagnosis);
        reachability = new ReachabilityCheckWiring(options, runtime, services, diagnosis.threads());
        scraper = scraper(config, runtime, services, alarms);
        started.add("metrics scraper", scraper);
    }

    private static MetricsScraper scraper(
            NodeConfig config, NodeRuntime runtime, XmppAndTurnWiring services, AlarmTracker alarms) {
        ClusterNode cluster = runtime.cluster;
        List<String> alarmTypes = Capability.alarmsOf(Capabilities.declarations()).stream()
                .map(Capability.AlarmType::type)
                .toList();
        return new MetricsScraper(
                runtime.metrics,
                cluster::isLoaded,
                List.of(
                        new ClusterMetrics(cluster, services.readiness::isReady, runtime.metrics),
                        new AlarmMetrics(alarms, alarmTypes, runtime.metrics),
                        new CertificateMetrics(
                                services.keys::own,
                                services.turn.identity()::now,
                                services.keys::domainIdentities,
                                runtime.metrics),
                        new ProcessMetrics(config.data(), runtime.metrics)));
    }
}
