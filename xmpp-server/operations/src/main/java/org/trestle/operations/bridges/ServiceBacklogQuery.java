package org.trestle.operations.bridges;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberQuery;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.server.RecipientBacklog;

/** Adds up what the nodes hold for components and service accounts, because each node queues the stanzas of its own senders. */
public final class ServiceBacklogQuery {
    private ServiceBacklogQuery() {}

    /** Returns the backlogs of the other nodes by address, for an alarm. A node that does not answer has an alarm of its own. */
    public static CompletionStage<Map<String, RecipientBacklog>> ofOtherNodes(Cluster cluster) {
        return of(cluster, MemberQuery.otherServers(cluster.members()), node -> {});
    }

    /**
     * Returns the backlogs of the selected nodes by address, and never fails.
     *
     * @param onSilent receives the name of each node whose backlogs are missing
     */
    static CompletionStage<Map<String, RecipientBacklog>> of(
            Cluster cluster, MemberQuery nodes, Consumer<String> onSilent) {
        return nodes.withoutWaitingForDownMembers()
                .call(cluster.rpc(), RecipientBacklog.RPC, RpcCodec.None.VALUE)
                .thenApply(replies -> {
                    Map<String, RecipientBacklog> byAddress = new TreeMap<>();
                    replies.values(missing -> onSilent.accept(missing.name())).stream()
                            .flatMap(List::stream)
                            .forEach(part -> byAddress.merge(part.address(), part, RecipientBacklog::plus));
                    return byAddress;
                });
    }
}
