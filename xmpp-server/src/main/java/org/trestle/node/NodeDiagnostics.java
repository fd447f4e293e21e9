package org.trestle.node;

import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.HttpsOrigin;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.calls.space.GuestPolicyStore;
import org.trestle.operations.diagnostics.doctor.FlushTimeCheck;
import org.trestle.operations.diagnostics.doctor.HostChecks;
import org.trestle.operations.diagnostics.doctor.HostResources;
import org.trestle.operations.diagnostics.monitoring.ActivityMonitor;
import org.trestle.operations.diagnostics.probe.BridgeProbe;
import org.trestle.operations.diagnostics.probe.PortProbe;
import org.trestle.operations.dns.ClusterDnsTopologyProvider;
import org.trestle.operations.dns.DnsCheck;
import org.trestle.operations.dns.DnsCommands;
import org.trestle.operations.dns.LinkHostResolver;
import org.trestle.operations.sessions.BridgeLoginRecoveryTracker;
import org.trestle.runtime.config.NodeConfig;

/**
 * Builds the on-demand diagnostics (DNS, call bridge and port probes, host checks) and owns their thread pool. Other
 * nodes can request them too.
 */
final class NodeDiagnostics implements AutoCloseable {
    private static final int THREADS = 8;
    private static final int MAX_QUEUED_TASKS = 64;

    private final ExecutorService threads = BoundedExecutors.create("diagnosis", THREADS, MAX_QUEUED_TASKS);
    private final DnsCommands.Dependencies dns;
    private final LinkHostResolver links;
    private final BridgeProbe probe;
    private final PortProbe portProbe;
    private final HostChecks hostChecks;

    NodeDiagnostics(
            NodeOptions options,
            NodeRuntime runtime,
            XmppAndTurnWiring services,
            ActivityMonitor watch,
            CallBridges callBridges,
            BridgeLoginRecoveryTracker resolvedRefusals) {
        NodeConfig config = options.node();
        Cluster cluster = runtime.cluster;
        ClusterWideSettingsStore settings = runtime.settings;
        DnsResolver resolver = services.resolver;

        boolean hasProxies = !options.web().proxies().isEmpty()
                || !options.web().balancers().networks().isEmpty()
                || !options.xmpp().clientProxies().networks().isEmpty();
        ClusterDnsTopologyProvider topologySource = new ClusterDnsTopologyProvider(
                cluster,
                settings,
                Capability.serverDomainsOf(Capabilities.declarations()),
                config.advertised(),
                services.relays::all,
                () -> hasProxies || services.edges.origin() != null,
                runtime.floatingAddresses::query);
        GuestPolicyStore guests = new GuestPolicyStore(cluster.tables());
        this.links = new LinkHostResolver(
                new HttpsOrigin(
                        config.node(),
                        services.edges::origin,
                        host -> services.keys.keys().forHost(host).certificate()),
                new LinkHostResolver.Dependencies(
                        topologySource,
                        resolver,
                        () -> hasProxies,
                        () -> guests.get().url() != null,
                        runtime.timers,
                        threads));
        services.keys.onReload(links::refresh);
        links.refresh();
        DnsCheck check = new DnsCheck(topologySource, resolver, links, cluster, threads);
        this.dns = new DnsCommands.Dependencies(
                services.changes, resolver, topologySource, check, watch::bridgesConnected);
        this.probe = new BridgeProbe(new BridgeProbe.Parts(
                cluster,
                settings,
                callBridges,
                services.journal,
                resolvedRefusals,
                resolver,
                config.node().componentPort(),
                threads));
        this.portProbe = new PortProbe(new PortProbe.Parts(
                cluster,
                resolver,
                config.node().componentPort(),
                config.node().sharedPort(),
                services.service::acceptsClients,
                watch::bridgesConnected,
                threads));
        this.hostChecks =
                new HostChecks(() -> HostResources.now(config.data()), new FlushTimeCheck(cluster)::ofAllNodes);
    }

    Executor threads() {
        return threads;
    }

    DnsCommands.Dependencies dns() {
        return dns;
    }

    HttpsOrigin origin() {
        return links.origin();
    }

    BridgeProbe probe() {
        return probe;
    }

    PortProbe portProbe() {
        return portProbe;
    }

    HostChecks hostChecks() {
        return hostChecks;
    }

    @Override
    public void close() {
        links.close();
        threads.shutdownNow();
    }
}
