package org.trestle.operations.drain;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import org.trestle.admin.capability.FileCopies;
import org.trestle.admin.capability.NodeHooks;
import org.trestle.admin.capability.SiteDrainStep;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.time.Retry;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.policy.DrainingNodes;
import org.trestle.xmpp.policy.DrainingSites;

/**
 * Drains a whole site. The command only records the site in {@link DrainingSites}. Each node of the site then drains itself,
 * the links to its edges drain those, and its calls move at the next heartbeat of a bridge. Methods may block.
 */
public final class SiteDrain implements AutoCloseable {
    private static final RpcMethod<RpcCodec.None, List<List<String>>> RPC =
            new RpcMethod<>("site-load", RpcCodec.NONE, StringRowJsonCodec.ROWS);
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);
    private static final int MAX_QUEUED_QUERIES = 64;

    private final Dependencies uses;
    private final Cluster cluster;
    private final DrainingSites sites;
    private final RpcEndpoint<RpcCodec.None, List<List<String>>> query;
    private final BackgroundTaskHealth health;

    /** One thread starts or ends this node's drain, while the other answers queries. */
    private final ExecutorService executor = BoundedExecutors.create("site-drain", 2, MAX_QUEUED_QUERIES);

    /**
     * The parts of a site.
     *
     * @param hooks lists the edges, the call bridges and the files, and has the capabilities' steps
     */
    public record Dependencies(
            Cluster cluster, NodeDrain node, NodeHooks hooks, Timers timers, MeterRegistry metrics) {}

    public SiteDrain(Dependencies uses) {
        this.uses = uses;
        this.cluster = uses.cluster();
        this.sites = new DrainingSites(cluster);
        this.query = new RpcEndpoint<>(cluster, RPC);
        this.health = new BackgroundTaskHealth("site-drain", uses.metrics());
        query.serve(parameter -> submit(() -> List.of(uses.node().load().row())));
    }

    /** Makes this node follow the drain of its site from now on. It polls, because the state of the other sites matters too. */
    void watch() {
        if (executor.isShutdown()) {
            return;
        }
        CompletionStage<?> step = uses.node().differsFromSite()
                ? health.watch(submit(() -> {
                    uses.node().followSite();
                    return true;
                }))
                : CompletableFuture.completedFuture(null);
        step.whenComplete((done, failure) -> uses.timers().after(CHECK_INTERVAL, this::watch));
    }

    private <T> CompletionStage<T> submit(Callable<T> task) {
        return BoundedExecutors.supply(executor, () -> {
            try {
                return task.call();
            } catch (Exception failure) {
                throw new CompletionException(failure);
            }
        });
    }

    /** Starts the drain, unless it is running already. */
    void start(String site, boolean force) throws ConsoleException {
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        if (sites.contains(site)) {
            return;
        }
        requireKnown(site);
        if (!force) {
            refuseIfUnsafe(site);
        }
        List<NodeId> nodes = nodesUp(site).stream().map(Peer::id).toList();
        Await.appliedEverywhere(cluster, sites.add(site, nodes, uses.timers().now()));
        uses.node().followSite();
    }

    private void refuseIfUnsafe(String site) throws ConsoleException {
        // These figures change with every call and upload, so the drain depends only on the other drains.
        Map<NodeId, SiteMemberLoad> loads = ReadSet.untracked(this::loads);
        Map<String, Long> files = ReadSet.untracked(
                () -> FileCopies.of(uses.hooks().parts()).inOneSite().get());
        ClusterStatus status = cluster.status();
        Set<NodeId> draining =
                new HashSet<>(new DrainingNodes(cluster.tables()).all().keySet());
        status.peers().stream()
                .filter(peer -> sites.contains(peer.placement().site()))
                .forEach(peer -> draining.add(peer.id()));
        List<String> objections = new SiteDrainCheck(
                        site,
                        status,
                        loads,
                        draining,
                        ReadSet.untracked(() -> uses.hooks().siteServices()),
                        files.getOrDefault(site, 0L))
                .objections();
        if (!objections.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the site " + site + " cannot be drained safely: " + String.join("; ", objections)
                            + ". Nothing was changed; \"trestle site drain " + site + " --force\" drains it anyway");
        }
    }

    /** Ends the drain. Returns false if the site was not being drained. */
    boolean end(String site) throws ConsoleException {
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        if (!sites.contains(site)) {
            requireKnown(site);
            return false;
        }
        Await.appliedEverywhere(cluster, sites.remove(site));
        uses.node().followSite();
        return true;
    }

    List<String> drainedSites() {
        return sites.all();
    }

    private void requireKnown(String site) throws ConsoleException {
        Set<String> known = new TreeSet<>();
        cluster.status().peers().forEach(peer -> known.add(peer.placement().site()));
        uses.hooks().siteServices().forEach(service -> known.add(service.site()));
        known.remove("");
        if (!known.contains(site)) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "there is no site \"" + site + "\"; "
                            + (known.isEmpty()
                                    ? "the option trestle.site gives a node, an edge or a call bridge its label"
                                    : "the sites are " + String.join(", ", known)));
        }
    }

    private List<Peer> nodesUp(String site) {
        return cluster.status().servers().stream()
                .filter(peer -> peer.up() && peer.placement().site().equals(site))
                .toList();
    }

    private Map<NodeId, SiteMemberLoad> loads() throws ConsoleException {
        Map<String, List<List<String>>> replies = Await.done(
                        query.askServers(RpcCodec.None.VALUE), Await.CHANGE_TIMEOUT)
                .byName(reportedAsPending -> {});
        List<Peer> peers = cluster.status().servers();
        Map<NodeId, SiteMemberLoad> loads = new HashMap<>();
        for (Peer peer : peers) {
            replies.getOrDefault(peer.uniqueName(peers), List.of())
                    .forEach(row -> loads.put(peer.id(), SiteMemberLoad.of(row)));
        }
        return loads;
    }

    SiteDrainReport report(String site) throws ConsoleException {
        Map<NodeId, SiteMemberLoad> loads = loads();
        if (!sites.contains(site)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, "the drain of the site " + site + " was ended by \"site undrain\"");
        }
        List<String> pending = new ArrayList<>();
        List<String> unmoved = new ArrayList<>();
        List<SiteMemberLoad> nodes = new ArrayList<>();
        for (Peer peer : nodesUp(site)) {
            SiteMemberLoad load = loads.get(peer.id());
            if (load != null) {
                nodes.add(load);
            }
            if (load == null || !load.draining() || load.handingOver()) {
                pending.add(peer.name());
            }
            if (load != null && !load.unmoved().isEmpty()) {
                unmoved.add("on " + peer.name() + ", " + load.unmoved());
            }
        }
        long allocations = nodes.stream().mapToLong(SiteMemberLoad::allocations).sum();
        int edgeClients = 0;
        int calls = 0;
        for (SiteDrainStep step : uses.hooks().siteDrainSteps()) {
            SiteDrainStep.Remaining remaining = step.remainingIn(site);
            edgeClients += remaining.edgeClients();
            calls += remaining.calls();
            allocations += remaining.allocations();
            pending.addAll(remaining.pending());
        }
        NodeId leader = cluster.status().leader();
        return new SiteDrainReport(
                site,
                !sites.isInEffect(site),
                leader != null && cluster.sites().siteOf(leader).equals(site),
                nodes.stream().mapToInt(SiteMemberLoad::sessions).sum(),
                nodes.stream().mapToInt(SiteMemberLoad::components).sum(),
                edgeClients,
                calls,
                allocations,
                pending,
                unmoved);
    }

    /** Waits for the interval between progress checks. */
    void pause() throws ConsoleException {
        Await.withoutTimeout(Retry.pause(uses.timers(), CHECK_INTERVAL));
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
