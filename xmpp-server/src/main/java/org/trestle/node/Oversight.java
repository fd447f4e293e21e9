package org.trestle.node;

import java.util.List;
import org.trestle.cluster.node.ClusterNode;
import org.trestle.cluster.time.Timers;
import org.trestle.node.alarms.Alarms;
import org.trestle.node.alarms.AllAlarms;
import org.trestle.node.alarms.BridgeAlarms;
import org.trestle.node.alarms.BudgetAlarms;
import org.trestle.node.alarms.CertificateAlarms;
import org.trestle.node.alarms.ClockAlarms;
import org.trestle.node.alarms.ClusterAlarms;
import org.trestle.node.alarms.MachineAlarms;
import org.trestle.node.alarms.OtherRelayAlarms;
import org.trestle.node.alarms.RelayAlarms;
import org.trestle.node.alarms.ServiceAlarms;
import org.trestle.node.alarms.TaskAlarms;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.doctor.Clocks;
import org.trestle.node.doctor.Machine;
import org.trestle.node.drain.DrainAlarms;
import org.trestle.node.journal.Journal;
import org.trestle.node.people.Everyone;
import org.trestle.node.people.Settled;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.syslog.Syslog;
import org.trestle.node.watch.Bridges;
import org.trestle.node.watch.Counters;
import org.trestle.node.watch.Watch;

/** Builds a node's monitoring: alarms, load statistics, the cluster journal and on-demand diagnostics. */
final class Oversight {
    final Syslog syslog;
    final Alarms alarms;
    final AllAlarms allAlarms;
    final Watch watch;
    final Journal timeline;
    final Diagnosis diagnosis;

    Oversight(NodeOptions options, Footing footing, NodeAccess access, NodeServices services, Started started) {
        NodeConfig config = options.node();
        ClusterNode cluster = footing.cluster;
        Timers timers = footing.timers;
        SharedSettings settings = footing.settings;
        OtherRelayAlarms ofOthers = new OtherRelayAlarms(services.others, timers);
        started.add("external TURN server alarms", ofOthers);
        ofOthers.begin();
        syslog = new Syslog(config.node().name());
        Clocks clocks = new Clocks(config.node().name(), new Everyone(cluster), timers::now);
        Settled settled = new Settled(access.callBridges, cluster.directory(), timers::now);
        alarms = new Alarms(
                List.of(
                        new ClusterAlarms(cluster),
                        new CertificateAlarms(List.of(
                                services.keys::concerns,
                                services.turn::concerns,
                                services.domainFiles::concerns,
                                services.acme::concerns)),
                        new RelayAlarms(services.turn.journal(), timers::now),
                        new BridgeAlarms(
                                access.callBridges,
                                settings::domainNames,
                                cluster.directory(),
                                services.journal::refusals,
                                settled,
                                timers::now),
                        ofOthers,
                        new ClockAlarms(clocks, timers::nanos),
                        new MachineAlarms(config.node().name(), () -> Machine.now(config.data())),
                        new ServiceAlarms(config.node().name(), services.xmpp::enabled, services.turn::trouble),
                        new DrainAlarms(cluster),
                        new BudgetAlarms(config.node().name(), footing.metrics, timers::nanos),
                        new TaskAlarms(config.node().name(), footing.metrics),
                        syslog),
                timers);
        allAlarms = new AllAlarms(alarms, cluster);
        Bridges bridges = new Bridges(cluster, access.callBridges, settings);
        watch = new Watch(cluster, timers, new Counters(footing.metrics), bridges);
        timeline = new Journal(config.data(), cluster, bridges::name, timers, services.changes::later, footing.metrics);
        diagnosis = new Diagnosis(
                cluster,
                settings,
                config,
                watch,
                services.relays,
                services.changes,
                services.resolver,
                access.callBridges,
                services.journal,
                settled,
                () -> services.xmpp.serving().running() && !services.service.refusesClients(),
                clocks);
        started.add("diagnosis", diagnosis);
    }
}
