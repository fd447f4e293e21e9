package org.trestle.feature.edge.admin;

import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.feature.edge.EdgeRecord;
import org.trestle.feature.edge.admin.EdgeStatusSnapshot.Tunnel;
import org.trestle.feature.edge.link.EdgeLinks;
import org.trestle.feature.edge.link.LinkFailure;
import org.trestle.feature.edge.link.LinkState;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.credentials.IssuedCredentials;
import org.trestle.turn.probe.AllocationProbe;
import org.trestle.turn.probe.ProbeLogin;
import org.trestle.turn.probe.ProbeTarget;

/**
 * Performs the network operations of the {@code edge} commands over this node's links to the edge proxies. It also
 * answers other nodes' queries for the state of those links. Thread-safe.
 */
public final class EdgeAdminClient implements EdgeAdminOperations {
    private static final RpcMethod<RpcCodec.None, List<List<String>>> RPC =
            new RpcMethod<>("edge-links", RpcCodec.NONE, StringRowJsonCodec.ROWS);
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(2);
    private static final int COLUMNS = 8;

    private final EdgeLinks links;
    private final RpcEndpoint<RpcCodec.None, List<List<String>>> query;
    private final Function<EdgeRecord, @Nullable IssuedCredentials> probeCredentials;
    private final AllocationProbe probe = new AllocationProbe(new SecureRandom());

    /** @param probeCredentials issues credentials for a test allocation, or returns null if none can be issued */
    public EdgeAdminClient(
            Cluster cluster, EdgeLinks links, Function<EdgeRecord, @Nullable IssuedCredentials> probeCredentials) {
        this.probeCredentials = probeCredentials;
        this.links = links;
        this.query = new RpcEndpoint<>(cluster, RPC);
        query.serve(() -> links.states().stream().map(this::row).toList());
    }

    @Override
    public AdvertisedEdgeConfig enroll(EdgeRecord edge, String secret) throws ConsoleException {
        return Await.done(links.enroll(edge, secret), Await.CHANGE_TIMEOUT);
    }

    @Override
    public void awaitTunnel(String name) throws ConsoleException {
        Await.done(links.whenUp(name), Await.CHANGE_TIMEOUT);
    }

    @Override
    public AllocationProbe.Result probeRelay(LinkState link) {
        IssuedCredentials issued = probeCredentials.apply(link.edge());
        AdvertisedEdgeConfig profile = link.profile();
        if (issued == null || profile == null) {
            return new AllocationProbe.Result(false, 0, null, 0, "no credentials can be issued");
        }
        InetSocketAddress inner = new InetSocketAddress(link.edge().address().getAddress(), profile.turnPort());
        return probe.run(
                new ProbeTarget("edge " + link.edge().name(), inner, ProbeTarget.Protocol.UDP),
                new ProbeLogin(issued.username(), issued.password()));
    }

    @Override
    public List<String> log(String name) throws ConsoleException {
        try {
            return Await.done(links.report(name, true), REPORT_TIMEOUT).log();
        } catch (ConsoleException silent) {
            throw new ConsoleException(
                    ErrorCategory.BUSY,
                    "the edge " + name + " does not answer this node; \"edge status\" shows the cause",
                    silent);
        }
    }

    @Override
    public AllEdgesStatus survey() throws ConsoleException {
        Await.done(links.reconciled(), Await.CHANGE_TIMEOUT);
        Map<String, CompletionStage<Optional<EdgeStatusReport>>> reports = new HashMap<>();
        links.states()
                .forEach(link ->
                        reports.put(link.edge().name(), report(link.edge().name())));
        if (reports.isEmpty()) {
            return new AllEdgesStatus(List.of(), List.of());
        }
        List<String> silent = new ArrayList<>();
        Map<String, List<List<String>>> replies = Await.done(
                        query.askServers(RpcCodec.None.VALUE), Await.CHANGE_TIMEOUT)
                .byName(silent::add);
        List<EdgeStatusSnapshot> edges = new ArrayList<>();
        for (LinkState link : links.states()) {
            String name = link.edge().name();
            List<Tunnel> tunnels = new ArrayList<>();
            replies.forEach((node, rows) -> rows.stream()
                    .filter(row -> row.size() >= COLUMNS && row.get(0).equals(name))
                    .forEach(row -> tunnels.add(tunnel(node, row))));
            CompletionStage<Optional<EdgeStatusReport>> report =
                    reports.getOrDefault(name, CompletableFuture.completedFuture(Optional.empty()));
            edges.add(new EdgeStatusSnapshot(
                    link, tunnels, Await.done(report, Await.CHANGE_TIMEOUT).orElse(null)));
        }
        return new AllEdgesStatus(edges, silent);
    }

    private CompletionStage<Optional<EdgeStatusReport>> report(String edge) {
        return links.report(edge, false)
                .thenApply(Optional::of)
                .toCompletableFuture()
                .orTimeout(REPORT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(silent -> Optional.empty());
    }

    private List<String> row(LinkState link) {
        LinkFailure failure = link.failure();
        return List.of(
                link.edge().name(),
                Boolean.toString(link.up()),
                Long.toString(link.age().toMillis()),
                Long.toString(link.roundTrip().toNanos()),
                Integer.toString(link.clients()),
                failure == null ? "" : failure.kind().name(),
                failure == null ? "" : failure.description(),
                Boolean.toString(links.isAccepting()));
    }

    private static Tunnel tunnel(String node, List<String> row) {
        LinkFailure.Kind kind = Stream.of(LinkFailure.Kind.values())
                .filter(known -> known.name().equals(row.get(5)))
                .findFirst()
                .orElse(LinkFailure.Kind.BROKEN);
        return new Tunnel(
                node,
                Boolean.parseBoolean(row.get(1)),
                Boolean.parseBoolean(row.get(7)),
                Duration.ofMillis(Long.parseLong(row.get(2))),
                Duration.ofNanos(Long.parseLong(row.get(3))),
                Integer.parseInt(row.get(4)),
                row.get(5).isEmpty() ? null : new LinkFailure(kind, row.get(6)));
    }
}
