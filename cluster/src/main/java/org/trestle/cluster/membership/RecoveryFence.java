package org.trestle.cluster.membership;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.SiteRecovery;
import org.trestle.cluster.takeover.NoticeRefusedException;
import org.trestle.cluster.takeover.NoticeRefusedException.Reason;
import org.trestle.cluster.takeover.TakeoverNotice;

/**
 * Implements {@link SiteRecovery#fence}, the only way in which a forced recovery fences anybody. A cluster that continues
 * refuses the notices that the {@link FormerMemberNotifier} sends afterwards. The forced notice that overrides this is never
 * stored, so no earlier order can stop a serving cluster.
 */
final class RecoveryFence {
    private static final Logger LOG = LoggerFactory.getLogger(RecoveryFence.class);

    private enum Outcome {
        FENCED,
        NOT_REACHED,
        CLUSTER_CONTINUES,
        SIGNER_IS_ACTIVE
    }

    private final JoinLeaveNodeOperations host;
    private final MembershipCommands membership;
    private final NonMemberClient client;
    private final FormerMemberNotifier notifier;
    private final MembershipStatusQuery statusQuery;

    RecoveryFence(
            JoinLeaveNodeOperations host,
            MembershipCommands membership,
            NonMemberClient client,
            FormerMemberNotifier notifier) {
        this.host = host;
        this.membership = membership;
        this.client = client;
        this.notifier = notifier;
        this.statusQuery = new MembershipStatusQuery(host, client);
    }

    CompletionStage<List<String>> fence(Set<String> names, boolean isForced) {
        List<FormerMemberRow> members = FormerMemberRow.all(host.tables()).stream()
                .filter(former -> former.isRecovery() && names.contains(former.name()))
                .toList();
        // Asking first keeps a member that is restarting from being fenced while the others refuse.
        CompletionStage<Map<FormerMemberRow, Boolean>> serving =
                isForced ? CompletableFuture.completedFuture(Map.of()) : askEach(members, this::hasQuorum);
        return serving.thenCompose(answers -> answers.containsValue(true)
                ? MembershipStepRunner.refuse("the cluster of " + String.join(", ", namesWith(answers, true))
                        + " has a quorum and serves, so it was not lost. Nothing was changed. " + choices(members))
                : membership
                        .initialize(step -> {})
                        .thenCompose(clustered -> askEach(members, former -> sendNotice(former, isForced)))
                        .thenCompose(this::conclude));
    }

    /** A member answers this query only with a quorum. */
    private CompletionStage<Boolean> hasQuorum(FormerMemberRow former) {
        return statusQuery.query(former.address(), former.caFingerprint()).handle((status, failure) -> failure == null);
    }

    private CompletionStage<Outcome> sendNotice(FormerMemberRow former, boolean isForced) {
        byte[] notice =
                TakeoverNotice.withoutInvitation(former.proof(), isForced).encode();
        return client.call(former.address(), former.caFingerprint(), TakeoverNotice.SUBJECT, binding -> notice)
                .thenApply(response -> switch (NoticeRefusedException.reasonIn(response)) {
                    case null -> Outcome.FENCED;
                    case SIGNER_IS_ACTIVE -> Outcome.SIGNER_IS_ACTIVE;
                    case CLUSTER_CONTINUES -> Outcome.CLUSTER_CONTINUES;
                })
                .exceptionally(failure -> Outcome.NOT_REACHED);
    }

    private CompletionStage<List<String>> conclude(Map<FormerMemberRow, Outcome> outcomes) {
        List<FormerMemberRow> members = List.copyOf(outcomes.keySet());
        List<String> fenced = namesWith(outcomes, Outcome.FENCED);
        String effect = fenced.isEmpty()
                ? "No node was fenced."
                : "Only " + String.join(", ", fenced) + " was fenced, which \"xmpp cluster unfence\" there undoes.";
        for (FormerMemberRow former : members) {
            if (outcomes.get(former) == Outcome.SIGNER_IS_ACTIVE) {
                return notifier.withdraw(former, Reason.SIGNER_IS_ACTIVE)
                        .thenCompose(withdrawn -> MembershipStepRunner.refuse(
                                "this node is a copy of a machine that still " + "serves with " + former.name()
                                        + ", so it cannot fence that cluster. " + effect));
            }
        }
        for (FormerMemberRow former : members) {
            if (outcomes.get(former) == Outcome.CLUSTER_CONTINUES) {
                return notifier.withdraw(former, Reason.CLUSTER_CONTINUES)
                        .thenCompose(withdrawn -> MembershipStepRunner.refuse("the cluster of " + former.name()
                                + " has continued since this node left it. " + effect + " " + choices(members)));
            }
        }
        Change.Builder change = Change.of();
        members.forEach(former -> former.setNotified(change, true));
        return host.tables().commit(change.build()).thenApply(outcome -> {
            LOG.warn("an operator has ordered that these former members are fenced: {}", names(members));
            return fenced;
        });
    }

    private static String choices(List<FormerMemberRow> members) {
        return "To keep that cluster, join it again, or run \"trestle site forget <name>\" here. To stop it, and give up "
                + "every account, setting and message that it has stored since this node lost contact, take a backup there, "
                + "and repeat the command with --force. That disconnects all users and bridges of " + names(members)
                + ".";
    }

    private static String names(List<FormerMemberRow> members) {
        return members.stream().map(FormerMemberRow::name).sorted().collect(Collectors.joining(", "));
    }

    private static <T> List<String> namesWith(Map<FormerMemberRow, T> results, T wanted) {
        List<String> names = new ArrayList<>();
        results.forEach((former, result) -> {
            if (result.equals(wanted)) {
                names.add(former.name());
            }
        });
        return names.stream().sorted().toList();
    }

    /** Former members are in no member list, so a {@link org.trestle.cluster.api.MemberQuery} cannot ask them. */
    private static <T> CompletionStage<Map<FormerMemberRow, T>> askEach(
            List<FormerMemberRow> members, Function<FormerMemberRow, CompletionStage<T>> request) {
        CompletionStage<Map<FormerMemberRow, T>> all = CompletableFuture.completedFuture(new LinkedHashMap<>());
        for (FormerMemberRow former : members) {
            all = all.thenCombine(request.apply(former), (results, result) -> {
                results.put(former, result);
                return results;
            });
        }
        return all;
    }
}
