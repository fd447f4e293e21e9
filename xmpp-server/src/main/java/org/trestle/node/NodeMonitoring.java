package org.trestle.node;

import java.util.List;
import org.trestle.cluster.node.ClusterNode;
import org.trestle.cluster.time.Timers;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.diagnostics.alarms.AlarmCollector;
import org.trestle.node.diagnostics.alarms.AlarmTracker;
import org.trestle.node.diagnostics.alarms.BridgeAlarms;
import org.trestle.node.diagnostics.alarms.BudgetAlarms;
import org.trestle.node.diagnostics.alarms.CertificateAlarms;
import org.trestle.node.diagnostics.alarms.ClockAlarms;
import org.trestle.node.diagnostics.alarms.ClusterAlarms;
import org.trestle.node.diagnostics.alarms.ExternalTurnAlarms;
import org.trestle.node.diagnostics.alarms.HostAlarms;
import org.trestle.node.diagnostics.alarms.RelayAlarms;
import org.trestle.node.diagnostics.alarms.ServiceAlarms;
import org.trestle.node.diagnostics.alarms.TaskAlarms;
import org.trestle.node.diagnostics.doctor.ClockCheck;
import org.trestle.node.diagnostics.doctor.HostResources;
import org.trestle.node.diagnostics.journal.Journal;
import org.trestle.node.diagnostics.monitoring.ActivityMonitor;
import org.trestle.node.diagnostics.monitoring.BridgeLocations;
import org.trestle.node.diagnostics.monitoring.MeterReader;
import org.trestle.node.drain.DrainAlarms;
import org.trestle.node.sessions.ClusterQuery;
import org.trestle.node.sessions.ResolvedRefusalTracker;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.syslog.Syslog;

/** Builds a node's monitoring: alarms, load statistics, the cluster journal and on-demand diagnostics. */
final class NodeMonitoring {
    final Syslog syslog;
    final AlarmTracker alarms;
    final AlarmCollector allAlarms;
    final ActivityMonitor watch;
    final Journal timeline;
    final NodeDiagnostics diagnosis;

    NodeMonitoring(
            NodeOptions options,
            NodeRuntime runtime,
            NodeAuthentication access,
            NodeServices services,
            ShutdownStack started) {
        NodeConfig config = options.node();
        ClusterNode cluster = runtime.cluster;
        Timers timers = runtime.timers;
        SharedSettings settings = runtime.settings;
        ExternalTurnAlarms externalRelayAlarms = new ExternalTurnAlarms(services.externalRelays, timers);
        started.add("external TURN server alarms", externalRelayAlarms);
        externalRelayAlarms.begin();
        syslog = new Syslog(config.node().name());
        ClockCheck clocks = new ClockCheck(config.node().name(), new ClusterQuery(cluster), timers::now);
        ResolvedRefusalTracker resolvedRefusals =
                new ResolvedRefusalTracker(access.callBridges, cluster.directory(), timers::now);
        alarms = new AlarmTracker(
                List.of(
                        new ClusterAlarms(cluster),
                        new CertificateAlarms(List.of(
                                services.keys::problems,
                                services.turn::certificateProblems,
                                services.domainFiles::problems,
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
                        new ClockAlarms(clocks, timers::nanos),
                        new HostAlarms(config.node().name(), () -> HostResources.now(config.data())),
                        new ServiceAlarms(config.node().name(), services.xmpp::enabled, services.turn::startFailure),
                        new DrainAlarms(cluster),
                        new BudgetAlarms(config.node().name(), runtime.metrics, timers::nanos),
                        new TaskAlarms(config.node().name(), runtime.metrics),
                        syslog),
                timers);
        allAlarms = new AlarmCollector(alarms, cluster);
        BridgeLocations bridges = new BridgeLocations(cluster, access.callBridges, settings);
        watch = new ActivityMonitor(cluster, timers, new MeterReader(runtime.metrics), bridges);
        timeline =
                new Journal(config.data(), cluster, bridges::name, timers, services.changes::submit, runtime.metrics);
        diagnosis = new NodeDiagnostics(
                cluster,
                settings,
                config,
                watch,
                services.relays,
                services.changes,
                services.resolver,
                access.callBridges,
                services.journal,
                resolvedRefusals,
                () -> services.xmpp.status().running() && !services.service.refusesClients(),
                clocks);
        started.add("diagnosis", diagnosis);
    }
}
