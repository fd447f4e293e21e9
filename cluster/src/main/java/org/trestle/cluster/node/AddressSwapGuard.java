package org.trestle.cluster.node;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.liveness.LivenessCommands;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.state.ClusterState;
import org.trestle.cluster.state.MemberCommandSubmitter;
import org.trestle.cluster.state.MemberRecord;

/**
 * Holds back this node's announcement while another member is recorded at its address, because the state machine would
 * refuse it or remove that member. The node first gives up its own old address, so that members can swap theirs.
 */
record AddressSwapGuard(
        LivenessCommands announcer,
        MemberCommandSubmitter nodes,
        ClusterState state,
        ReplicatedLog log,
        Supplier<MemberRecord> self)
        implements LivenessCommands {

    @Override
    public CompletionStage<Long> announce() {
        MemberRecord recorded = state.member(self.get().id());
        boolean moved =
                recorded == null || !recorded.cluster().equals(self.get().cluster());
        // A node that has just started may not have replayed the other members' addresses yet.
        CompletionStage<?> current = moved ? log.barrier() : CompletableFuture.completedFuture(null);
        return current.thenCompose(replayed -> {
            String problem = problem();
            return problem == null
                    ? announcer.announce()
                    : vacate().thenCompose(vacated ->
                            CompletableFuture.failedFuture(new ClusterUnavailableException(problem)));
        });
    }

    private CompletionStage<?> vacate() {
        MemberRecord own = self.get();
        MemberRecord recorded = state.member(own.id());
        NodeAddress nowhere =
                new NodeAddress(own.id() + ".invalid", own.cluster().port());
        return recorded == null || recorded.cluster().equals(nowhere)
                ? CompletableFuture.completedFuture(null)
                : nodes.up(new MemberRecord(own.id(), own.name(), nowhere, own.client()));
    }

    /** Returns the message for the operator while the announcement is held back, and otherwise null. */
    @Nullable
    String problem() {
        MemberRecord holder = holder();
        return holder == null
                ? null
                : "this node has the address " + holder.cluster() + ", at which the cluster knows node " + holder.name()
                        + ". Start that node at its new address; or, if it is permanently lost, run \"xmpp cluster "
                        + "remove " + holder.name() + "\" on another node.";
    }

    private @Nullable MemberRecord holder() {
        MemberRecord own = self.get();
        return state.members().stream()
                .filter(member ->
                        member.cluster().equals(own.cluster()) && !member.id().equals(own.id()))
                .filter(member -> log.status().members().stream()
                        .anyMatch(each -> each.id().equals(member.id())))
                .findAny()
                .orElse(null);
    }

    @Override
    public CompletionStage<Void> declareLost(NodeId node, long epoch) {
        return announcer.declareLost(node, epoch);
    }
}
