package org.trestle.operations.floating;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberQuery;
import org.trestle.cluster.api.MemberReplies;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.runtime.network.HostAddress;
import org.trestle.runtime.ports.FloatingAddressStore;

/** Asks the nodes which {@linkplain HostAddress#isFloating floating addresses} their hosts have now. Thread-safe. */
public final class FloatingAddressQuery {
    private static final RpcMethod<RpcCodec.None, HostReport> RPC =
            new RpcMethod<>("host-report", RpcCodec.NONE, new RpcCodec<>(HostReport::encode, HostReport::decode));

    private final Cluster cluster;
    private final Supplier<HostReport> local;
    private final FloatingAddressStore store;

    /** @param local describes this host, and must not block */
    public FloatingAddressQuery(Cluster cluster, Supplier<HostReport> local) {
        this.cluster = cluster;
        this.local = local;
        this.store = new FloatingAddressStore(cluster.tables());
        RPC.serve(cluster.rpc(), _ -> CompletableFuture.completedFuture(local.get()));
    }

    /** Returns whether this node knows of any floating address, without asking the others. */
    boolean isInUse() {
        return !local.get().floating().isEmpty() || !store.all().isEmpty();
    }

    /** Never fails. A node that does not answer is missing from {@link FloatingAddresses#hosts}. */
    public CompletionStage<FloatingAddresses> query() {
        return MemberQuery.servers(cluster.members())
                .withoutWaitingForDownMembers()
                .call(cluster.rpc(), RPC, RpcCodec.None.VALUE)
                .thenApply(replies -> new FloatingAddresses(
                        replies.answers(missing -> {}).stream()
                                .collect(Collectors.toMap(MemberReplies.Answer::id, MemberReplies.Answer::value)),
                        store.all()));
    }
}
