package org.trestle.operations.drain;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.MemberReplies;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.operations.floating.AddressReleaseSignal;
import org.trestle.operations.floating.FloatingAddresses;
import org.trestle.runtime.ports.NodePublicHostnameStore;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.server.RedirectTargets;
import org.trestle.xmpp.policy.DrainingNodes;

/**
 * Tracks the addresses of the other nodes that accept clients and call bridges, as targets for a drain. The
 * nodes of other sites are targets only if this site has none. Thread-safe.
 */
final class DrainTargets implements RedirectTargets {
    private static final RpcMethod<RpcCodec.None, List<List<String>>> RPC =
            new RpcMethod<>("takes", RpcCodec.NONE, StringRowJsonCodec.ROWS);

    private final Cluster cluster;
    private final DrainingNodes draining;
    private final int componentPort;
    private final int sharedPort;
    private final Supplier<CompletionStage<FloatingAddresses>> floatingAddresses;
    private final RpcEndpoint<RpcCodec.None, List<List<String>>> query;
    private final NodePublicHostnameStore publicNames;
    private final AddressReleaseSignal release = new AddressReleaseSignal();
    private volatile boolean isForced;
    private volatile RedirectTargetSelector nodes = new RedirectTargetSelector(List.of(), 0, List.of());

    /**
     * Creates the tracker, and registers the RPC handler through which other nodes ask for this node's ports.
     *
     * @param componentPort this node's component port, which is also assumed for nodes that do not answer
     * @param sharedPort this node's port shared by HTTPS, XMPP and TURN; 0 if it has none
     * @param isCertified whether this node's certificate is valid for a host
     * @param acceptsClients whether this node accepts clients
     */
    DrainTargets(
            Cluster cluster,
            DrainingNodes draining,
            int componentPort,
            int advertisedSharedPort,
            int sharedPort,
            Supplier<CompletionStage<FloatingAddresses>> floatingAddresses,
            Predicate<String> isCertified,
            BooleanSupplier acceptsClients) {
        this.cluster = cluster;
        this.draining = draining;
        this.publicNames = new NodePublicHostnameStore(cluster);
        this.componentPort = componentPort;
        this.sharedPort = sharedPort;
        this.floatingAddresses = floatingAddresses;
        this.query = new RpcEndpoint<>(cluster, RPC);
        query.serve(() -> acceptsClients.getAsBoolean()
                ? List.of(List.of(
                        Integer.toString(componentPort),
                        Integer.toString(advertisedSharedPort),
                        ownHosts().filter(isCertified).collect(Collectors.joining(" "))))
                : List.of());
    }

    private Stream<String> ownHosts() {
        return Stream.concat(
                cluster.status().servers().stream()
                        .filter(peer -> peer.id().equals(cluster.self()))
                        .map(peer -> peer.client().host()),
                Stream.ofNullable(publicNames.of(cluster.self())));
    }

    /** For a node that has not answered, this presumes its public name, which the operator is told to certify. */
    private List<String> certifiedHosts(Peer peer, @Nullable List<List<String>> update) {
        return update == null
                ? Stream.ofNullable(publicNames.of(peer.id())).toList()
                : List.of(update.get(0).get(2).split(" "));
    }

    /** Asks the other nodes whether they accept clients and on which ports, and updates the redirect targets. */
    CompletionStage<Void> refresh() {
        return query.askServers(RpcCodec.None.VALUE).thenAcceptBoth(floatingAddresses.get(), this::update);
    }

    private void update(MemberReplies<List<List<String>>> replies, FloatingAddresses floating) {
        Map<String, List<List<String>>> answers = replies.byName(presumedToAccept -> {});
        List<RedirectTargetSelector.Target> accepting = new ArrayList<>();
        List<Peer> peers = cluster.status().servers();
        List<RedirectTargetSelector.Target> nearby = new ArrayList<>();
        String site = cluster.sites().siteOf(cluster.self());
        for (Peer peer : peers) {
            List<List<String>> update = answers.get(peer.uniqueName(peers));
            Integer port = isEligible(peer) ? port(update) : null;
            if (port != null) {
                int open = update == null ? 0 : Integer.parseInt(update.get(0).get(1));
                (Placement.isSameSite(site, peer.placement().site()) ? nearby : accepting)
                        .add(new RedirectTargetSelector.Target(
                                peer.client(),
                                publicNames.of(peer.id()),
                                port,
                                open,
                                floating.of(peer.id()),
                                certifiedHosts(peer, update)));
            }
        }
        nodes = new RedirectTargetSelector(
                List.copyOf(nearby.isEmpty() ? accepting : nearby), sharedPort, floating.of(cluster.self()));
    }

    private boolean isEligible(Peer peer) {
        return peer.up() && peer.voting() && !peer.id().equals(cluster.self()) && !draining.contains(peer.id());
    }

    private @Nullable Integer port(@Nullable List<List<String>> update) {
        if (update == null) {
            return componentPort;
        }
        return update.isEmpty() ? null : Integer.valueOf(update.get(0).get(0));
    }

    @Override
    public boolean hasNodes() {
        return nodes.hasNodes();
    }

    @Override
    public List<String> forClient(ConnectionPeer client) {
        return nodes.forClient(client);
    }

    @Override
    public List<String> forComponent(ConnectionPeer component, boolean verifiesHost) {
        return nodes.forComponent(component, verifiesHost);
    }

    void setForced(boolean now) {
        isForced = now;
    }

    @Override
    public boolean isForced() {
        return isForced;
    }

    @Override
    public boolean usesFloatingAddress(ConnectionPeer peer) {
        return nodes.usesFloatingAddress(peer);
    }

    @Override
    public void releaseAddresses(Set<InetSocketAddress> endpoints) {
        release.set(endpoints);
    }
}
