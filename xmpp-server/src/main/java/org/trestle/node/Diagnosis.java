package org.trestle.node;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.dns.DnsCheck;
import org.trestle.node.dns.DnsCommands;
import org.trestle.node.dns.Resolver;
import org.trestle.node.dns.Sites;
import org.trestle.node.doctor.Clocks;
import org.trestle.node.doctor.Ground;
import org.trestle.node.doctor.Machine;
import org.trestle.node.people.Everyone;
import org.trestle.node.people.LoginJournal;
import org.trestle.node.people.Settled;
import org.trestle.node.probe.BridgeProbe;
import org.trestle.node.probe.Doors;
import org.trestle.node.settings.NodeChanges;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.turn.ClusterRelays;
import org.trestle.node.watch.Watch;

/**
 * Builds the on-demand diagnostics (DNS, call bridge and port probes, host checks) and owns their thread pool. Other
 * nodes can request them too.
 */
final class Diagnosis implements AutoCloseable {
    private static final int THREADS = 4;
    private static final int WAITING = 64;

    private final ThreadPoolExecutor threads =
            new ThreadPoolExecutor(THREADS, THREADS, 10, TimeUnit.SECONDS, new ArrayBlockingQueue<>(WAITING), task -> {
                Thread made = new Thread(task, "diagnosis");
                made.setDaemon(true);
                return made;
            });
    private final DnsCommands.Parts dns;
    private final BridgeProbe probe;
    private final Doors doors;
    private final Ground ground;

    Diagnosis(
            Cluster cluster,
            SharedSettings settings,
            NodeConfig config,
            Watch watch,
            ClusterRelays relays,
            NodeChanges changes,
            Resolver resolver,
            CallBridges callBridges,
            LoginJournal journal,
            Settled settled,
            BooleanSupplier serving,
            Clocks clocks) {
        threads.allowCoreThreadTimeOut(true);
        Everyone everyone = new Everyone(cluster);
        Sites sites = new Sites(cluster, settings, config.listen(), relays::all);
        DnsCheck check = new DnsCheck(sites, resolver, everyone, threads);
        this.dns = new DnsCommands.Parts(changes, resolver, sites, check, watch::bridgesConnected);
        this.probe = new BridgeProbe(
                new BridgeProbe.Parts(cluster, settings, callBridges, journal, settled, resolver, everyone, threads));
        this.doors = new Doors(new Doors.Parts(
                cluster,
                everyone,
                resolver,
                config.listen().component(),
                config.listen().shared(),
                serving,
                watch::bridgesConnected,
                threads));
        this.ground = new Ground(() -> Machine.now(config.data()), clocks);
    }

    DnsCommands.Parts dns() {
        return dns;
    }

    BridgeProbe probe() {
        return probe;
    }

    Doors doors() {
        return doors;
    }

    Ground ground() {
        return ground;
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
