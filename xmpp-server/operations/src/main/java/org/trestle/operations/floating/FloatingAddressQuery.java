package org.trestle.operations.floating;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.NodeId;
import org.trestle.runtime.network.HostAddress;
import org.trestle.runtime.network.HostNetwork;

/** Asks the nodes which {@linkplain HostAddress#isFloating floating addresses} their hosts have now. Thread-safe. */
public final class FloatingAddressQuery {
    private static final String SUBJECT = "floating-addresses";

    private final Cluster cluster;

    /** @param network supplies the addresses of this host, and must not block */
    public FloatingAddressQuery(Cluster cluster, Supplier<HostNetwork> network) {
        this.cluster = cluster;
        cluster.rpc()
                .register(
                        SUBJECT,
                        request -> CompletableFuture.completedFuture(network.get().bindable().stream()
                                .filter(HostAddress::isFloating)
                                .map(HostAddress::text)
                                .collect(Collectors.joining("\n"))
                                .getBytes(StandardCharsets.UTF_8)));
    }

    /** Never fails. The result omits the nodes that do not answer. */
    public CompletionStage<FloatingAddresses> query() {
        if (cluster.level() < Cluster.LEVEL_FLOATING_ADDRESSES) {
            return CompletableFuture.completedFuture(FloatingAddresses.NONE);
        }
        Map<NodeId, List<String>> held = new ConcurrentHashMap<>();
        return CompletableFuture.allOf(cluster.status().servers().stream()
                        .filter(Peer::up)
                        .map(peer -> cluster.rpc()
                                .call(peer.id(), SUBJECT, new byte[0])
                                .thenAccept(reply -> held.put(
                                        peer.id(),
                                        new String(reply, StandardCharsets.UTF_8)
                                                .lines()
                                                .toList()))
                                .toCompletableFuture())
                        .toArray(CompletableFuture<?>[]::new))
                .handle((all, unanswered) -> new FloatingAddresses(held));
    }
}
