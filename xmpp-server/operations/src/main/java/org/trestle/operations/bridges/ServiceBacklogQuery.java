package org.trestle.operations.bridges;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.server.RecipientBacklog;

/** Adds up what the nodes hold for components and service accounts, because each node queues the stanzas of its own senders. */
public final class ServiceBacklogQuery {
    private ServiceBacklogQuery() {}

    /**
     * Returns the backlogs of the selected nodes by address. It omits a node that does not answer, or whose release lacks the RPC,
     * and never fails.
     */
    public static CompletionStage<Map<String, RecipientBacklog>> of(Cluster cluster, Predicate<NodeId> nodes) {
        return cluster.status().servers().stream()
                .filter(peer -> peer.up() && nodes.test(peer.id()))
                .map(peer -> cluster.rpc()
                        .call(peer.id(), RecipientBacklog.SUBJECT, new byte[0])
                        .thenApply(RecipientBacklog::decode)
                        .exceptionally(failed -> List.of()))
                .reduce(
                        CompletableFuture.completedFuture(List.of()),
                        (one, other) -> one.thenCombine(
                                other,
                                (first, second) -> Stream.concat(first.stream(), second.stream())
                                        .toList()))
                .thenApply(parts -> {
                    Map<String, RecipientBacklog> byAddress = new TreeMap<>();
                    parts.forEach(part -> byAddress.merge(part.address(), part, RecipientBacklog::plus));
                    return byAddress;
                });
    }
}
