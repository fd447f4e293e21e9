package org.trestle.cluster.membership;

import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.NodeId;

/** Asks a member to remove this node from the cluster. */
final class SelfRemovalRequest {
    private final JoinLeaveNodeOperations host;
    private final MembershipStatusQuery statusQuery;

    SelfRemovalRequest(JoinLeaveNodeOperations host, NonMemberClient client) {
        this.host = host;
        this.statusQuery = new MembershipStatusQuery(host, client);
    }

    /**
     * Asks {@code members} in turn to remove this node, until one confirms. If none does, this node connects as a
     * non-member and asks whether it is still a member. The removal may have succeeded with only its response lost, and
     * members reject all further requests from a removed node.
     */
    CompletionStage<Void> send(Collection<NodeId> members) {
        CompletionStage<byte[]> response =
                CompletableFuture.failedFuture(new MembershipException("no member is known"));
        for (NodeId member : members) {
            response = response.exceptionallyCompose(
                    failure -> host.callMember(member, MembershipRequestHandler.REMOVE, new byte[0]));
        }
        return response.<Void>thenApply(answer -> null)
                .exceptionallyCompose(failure -> statusQuery
                        .query()
                        .thenCompose(standing -> standing != null && !standing.member()
                                ? CompletableFuture.completedFuture(null)
                                : CompletableFuture.<Void>failedFuture(FailureCauses.cause(failure))));
    }
}
