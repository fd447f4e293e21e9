package org.trestle.cluster.api;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.MemberReplies.Answer;
import org.trestle.cluster.api.MemberReplies.Cause;
import org.trestle.cluster.api.MemberReplies.Missing;
import org.trestle.cluster.api.MemberReplies.Reply;
import org.trestle.cluster.api.MemberView.Member;

/**
 * Sends one request to several members at the same time. The result accounts for every selected member, whether it has
 * answered or not. Immutable.
 */
public final class MemberQuery {
    private final MemberView view;
    private final List<Member> selected;
    private final boolean asksDownMembers;

    private MemberQuery(MemberView view, List<Member> selected, boolean asksDownMembers) {
        this.view = view;
        this.selected = selected;
        this.asksDownMembers = asksDownMembers;
    }

    /** Selects the {@linkplain MemberView#servers servers}, including this node. */
    public static MemberQuery servers(MemberView view) {
        return new MemberQuery(view, view.servers(), true);
    }

    /** Selects the {@linkplain MemberView#servers servers} other than this node. */
    public static MemberQuery otherServers(MemberView view) {
        return servers(view).only(node -> !node.equals(view.self()));
    }

    /** Selects every member, including the witnesses. */
    public static MemberQuery members(MemberView view) {
        return new MemberQuery(view, view.all(), true);
    }

    /** Narrows the selection. The result does not mention the other members. */
    public MemberQuery only(Predicate<NodeId> wanted) {
        return new MemberQuery(
                view,
                selected.stream().filter(member -> wanted.test(member.id())).toList(),
                asksDownMembers);
    }

    /**
     * Reports the other members that are down as {@linkplain Cause#DOWN missing} without asking them, which saves a timeout. By
     * default they are asked too, because a node that is fenced still answers.
     */
    public MemberQuery withoutWaitingForDownMembers() {
        return new MemberQuery(view, selected, false);
    }

    /** Like {@link #ask}, for a request that is the same for all members. */
    public <Q, R> CompletionStage<MemberReplies<R>> call(NodeRpc rpc, RpcMethod<Q, R> method, Q request) {
        return ask(node -> method.call(rpc, node, request));
    }

    /**
     * Starts a request for each member, and completes when all have ended. The stage never fails.
     *
     * @param request asks one member, and must end by itself, as a {@link NodeRpc} does
     */
    public <T> CompletionStage<MemberReplies<T>> ask(Function<NodeId, CompletionStage<T>> request) {
        List<CompletableFuture<Reply<T>>> replies = selected.stream()
                .map(member -> askOne(member, request).toCompletableFuture())
                .toList();
        return CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
                .thenApply(ended -> new MemberReplies<>(
                        replies.stream().map(CompletableFuture::resultNow).toList()));
    }

    private <T> CompletionStage<Reply<T>> askOne(Member member, Function<NodeId, CompletionStage<T>> request) {
        NodeId id = member.id();
        String name = view.uniqueName(member);
        boolean isDown = !member.up() && !id.equals(view.self());
        if (isDown && !asksDownMembers) {
            return CompletableFuture.completedFuture(new Missing<>(id, name, Cause.DOWN, "it is down"));
        }
        return CompletableFuture.completedFuture(id)
                .thenCompose(request)
                .handle((value, failure) -> failure == null
                        ? new Answer<>(id, name, value)
                        : new Missing<>(id, name, causeOf(failure, isDown), FailureCauses.describe(failure)));
    }

    private static Cause causeOf(Throwable failure, boolean isDown) {
        Throwable cause = FailureCauses.cause(failure);
        boolean isUnanswered = cause instanceof NodeRpc.Failure call
                ? !call.wasAnswered()
                : cause instanceof TimeoutException || cause instanceof ClusterUnavailableException;
        if (!isUnanswered) {
            return Cause.FAILED;
        }
        return isDown ? Cause.DOWN : Cause.SILENT;
    }
}
