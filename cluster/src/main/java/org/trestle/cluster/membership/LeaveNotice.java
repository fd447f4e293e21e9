package org.trestle.cluster.membership;

import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Failures;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.NodeId;

/** Asks a member to remove this node from the cluster. */
final class LeaveNotice {
    private final Host host;
    private final StandingQuestion standingQuestion;

    LeaveNotice(Host host, MemberQueries guests) {
        this.host = host;
        this.standingQuestion = new StandingQuestion(host, guests);
    }

    /**
     * Tries {@code members} in turn until one has removed this node. A lost response looks like a refusal, because a
     * member no longer accepts requests from a node that it has removed. On failure, this node therefore checks its
     * status as a non-member.
     */
    CompletionStage<Void> say(Collection<NodeId> members) {
        CompletionStage<byte[]> told = CompletableFuture.failedFuture(new MembershipException("no member is known"));
        for (NodeId member : members) {
            told = told.exceptionallyCompose(failure -> host.ask(member, JoinRequests.REMOVE, new byte[0]));
        }
        return told.<Void>thenApply(answer -> null)
                .exceptionallyCompose(failure -> standingQuestion
                        .ask()
                        .thenCompose(standing -> standing != null && !standing.member()
                                ? CompletableFuture.completedFuture(null)
                                : CompletableFuture.<Void>failedFuture(Failures.cause(failure))));
    }
}
