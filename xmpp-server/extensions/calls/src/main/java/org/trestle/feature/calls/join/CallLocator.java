package org.trestle.feature.calls.join;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.MemberQuery;
import org.trestle.cluster.api.MemberReplies;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeRpc;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.query.StringRowJsonCodec;

/** Finds the call bridge that hosts a call. Each node queries the bridges that are connected to it. Thread-safe. */
public final class CallLocator {
    private static final RpcMethod<CallLookupRequest, List<CallLookupResponse>> RPC = new RpcMethod<>(
            "calls",
            StringRowJsonCodec.ROWS.map(
                    request -> List.of(request.row()), rows -> CallLookupRequest.of(rows.getFirst())),
            StringRowJsonCodec.listOf(CallLookupResponse::row, CallLookupResponse::of));

    private final NodeRpc rpc;
    private final Supplier<MemberView> members;
    private final LocalBridges localBridges;
    private final UnaryOperator<String> serverOf;

    /**
     * The call bridges connected to this node.
     *
     * @param connected supplies their domains
     * @param ask sends an IQ request from the server to one of them
     * @param mayReturn whether any bridge that has no connection may still continue its calls
     */
    public record LocalBridges(
            Supplier<List<DomainJid>> connected,
            BiFunction<DomainJid, Element, CompletionStage<Iq>> ask,
            Predicate<String> mayReturn) {}

    /** @param serverOf returns the served domain that is the server of the bridge at an address */
    public CallLocator(
            NodeRpc rpc, Supplier<MemberView> members, LocalBridges localBridges, UnaryOperator<String> serverOf) {
        this.serverOf = serverOf;
        this.rpc = rpc;
        this.members = members;
        this.localBridges = localBridges;
        RPC.serve(rpc, this::queryLocalBridges);
    }

    /**
     * Asks the call bridges on all nodes about a call, and returns their responses with the most favorable first. The
     * stage never fails: a missing response is included as {@code SILENT}.
     */
    CompletionStage<List<CallLookupResponse>> ask(CallLookupRequest question) {

        MemberView now = members.get();
        return MemberQuery.servers(now)
                .withoutWaitingForDownMembers()
                .ask(node -> node.equals(now.self()) ? queryLocalBridges(question) : RPC.call(rpc, node, question))
                .thenApply(replies -> replies.map(MemberReplies.Answer::value, CallLocator::insteadOfAnswer).stream()
                        .flatMap(List::stream)
                        .sorted(Comparator.comparing(CallLookupResponse::kind))
                        .toList());
    }

    /** The call bridges of a node that is down reconnect to another node, and are asked there. */
    private static List<CallLookupResponse> insteadOfAnswer(MemberReplies.Missing<?> node) {
        return node.isDown() ? List.of() : List.of(CallLookupResponse.noResponse(node.name(), node.reason()));
    }

    /** Returns the domain in which the guests of a bridge have their accounts. */
    String guestDomain(String bridge) {
        return serverOf.apply(bridge);
    }

    private CompletionStage<List<CallLookupResponse>> queryLocalBridges(CallLookupRequest question) {
        return all(localBridges.connected().get().stream()
                .map(bridge -> localBridges
                        .ask()
                        .apply(bridge, question.element(guestDomain(bridge.domain())))
                        .thenApply(answer -> CallLookupResponse.of(bridge, answer))
                        .exceptionally(silent ->
                                CallLookupResponse.noResponse(bridge.domain(), FailureCauses.describe(silent))))
                .toList());
    }

    private static <T> CompletionStage<List<T>> all(List<CompletionStage<T>> stages) {
        CompletionStage<List<T>> all = CompletableFuture.completedFuture(List.of());
        for (CompletionStage<T> stage : stages) {
            all = all.thenCombine(stage, (before, one) -> {
                List<T> more = new ArrayList<>(before);
                more.add(one);
                return more;
            });
        }
        return all;
    }
}
