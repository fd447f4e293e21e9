package org.trestle.cluster.membership;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.log.LastEntry;
import org.trestle.cluster.pki.InviteToken;
import org.trestle.cluster.pki.NodeIdentity;
import org.trestle.cluster.takeover.MemberReport;
import org.trestle.cluster.takeover.StaleStateGuard;
import org.trestle.cluster.takeover.Takeover;

/**
 * Implements {@link org.trestle.cluster.api.MachineRecovery#keepHistory}. The nodes with the other history become former
 * members that {@linkplain FormerMemberRow#joinsAtOnce join at once}. From there on, they are fenced and invited as
 * after a takeover, even if they are down now or this node crashes.
 */
final class HistoryChoice {
    private static final Logger LOG = LoggerFactory.getLogger(HistoryChoice.class);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(2);

    private final JoinLeaveNodeOperations host;
    private final MembershipCommands membership;
    private final RivalClusters rivals;

    HistoryChoice(JoinLeaveNodeOperations host, MembershipCommands membership, RivalClusters rivals) {
        this.host = host;
        this.membership = membership;
        this.rivals = rivals;
    }

    CompletionStage<Void> keep(StaleStateGuard guard, Consumer<String> progress) {
        if (guard.supersession() != null) {
            return MembershipStepRunner.refuse(String.valueOf(guard.notice()));
        }
        List<Peer> diverged = host.status().peers().stream()
                .filter(peer -> host.log().hasDiverged(peer.id()))
                .toList();
        CompletionStage<Void> decided;
        if (!diverged.isEmpty()) {
            decided = host.hasValidLease() ? replace(diverged, progress) : startNewCluster(guard, progress);
        } else if (rivals.fork(host.status()) != null) {
            decided = inviteRivals();
        } else {
            return MembershipStepRunner.refuse("this node knows only one history, so there is nothing to choose.");
        }
        return decided.thenCompose(done -> awaitJoined(progress));
    }

    /** After a crash between the two steps, the node learns that it was removed, and how to rejoin. */
    private CompletionStage<Void> replace(List<Peer> diverged, Consumer<String> progress) {
        CompletionStage<Void> replaced = CompletableFuture.completedFuture(null);
        for (Peer member : diverged) {
            replaced = replaced.thenCompose(previous -> membership.remove(member.id(), true, step -> {}))
                    .thenApplyAsync(removed -> invitation(member), host.files())
                    .thenCompose(host.tables()::commit)
                    .thenAccept(outcome -> {
                        LOG.warn("the history of node={} is discarded", member.id());
                        progress.accept("node " + member.name() + " is invited to rejoin with this history");
                    });
        }
        return replaced;
    }

    private Change invitation(Peer member) {
        try {
            NodeIdentity identity = NodeIdentity.load(new ClusterDataDirectorySwitcher(host.data()).current);
            String ca = host.caFingerprint();
            byte[] proof = new Takeover(host.name(), host.timers().now(), ca, List.of(member.id())).sign(identity);
            FormerMemberRow former = new FormerMemberRow(
                    member.id(),
                    member.name(),
                    member.cluster(),
                    member.placement(),
                    ca,
                    proof,
                    InviteToken.create(ca, host.random()),
                    true,
                    true);
            return put(put(Change.of(), former.invitationRow()), former.row()).build();
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    private static Change.Builder put(Change.Builder change, Row row) {
        return change.put(row.table(), row.key(), row.value());
    }

    private CompletionStage<Void> startNewCluster(StaleStateGuard guard, Consumer<String> progress) {
        return guard.survey()
                .thenCompose(others -> host.log().lastEntry().thenCompose(own -> {
                    for (Peer peer : host.status().servers()) {
                        if (hasNewerLog(others, peer.id(), own)) {
                            return MembershipStepRunner.refuse("node " + peer.name()
                                    + " has the same history as this node, and more of it. Run the command there.");
                        }
                    }
                    return membership.takeOver(host.name(), true, () -> guard.prepareTakeover(List.of()), progress);
                }));
    }

    private boolean hasNewerLog(Map<NodeId, MemberReport> reports, NodeId member, LastEntry own) {
        MemberReport report = reports.get(member);
        LastEntry end = report == null || host.log().hasDiverged(member) ? null : report.log();
        return end != null && end.isNewerThan(own);
    }

    private CompletionStage<Void> inviteRivals() {
        Change.Builder change = Change.of();
        for (FormerMemberRow former : FormerMemberRow.all(host.tables())) {
            String ca = rivals.rivalOf(former);
            if (ca != null) {
                put(
                        put(change, former.invitationRow()),
                        former.joiningAtOnceFrom(ca).row());
            }
        }
        return host.tables().commit(change.build()).thenAccept(outcome -> {});
    }

    private CompletionStage<Void> awaitJoined(Consumer<String> progress) {
        progress.accept("waiting until these nodes have joined: " + String.join(", ", awaited()));
        NodeId self = host.self();
        return MembershipStepRunner.poll(
                        host.timers(),
                        POLL_INTERVAL,
                        JOIN_TIMEOUT,
                        () -> host.hasValidLease() && awaited().isEmpty())
                .exceptionallyCompose(late -> MembershipStepRunner.refuse("this node's history is kept, but these "
                        + "nodes have not joined yet: " + String.join(", ", awaited()) + ". They do so by themselves "
                        + "when they can be reached; \"xmpp cluster status\" on each shows its state."))
                .thenCompose(joined -> host.self().equals(self)
                        ? CompletableFuture.completedFuture(null)
                        : MembershipStepRunner.refuse(
                                "the other history was kept at the same time, and this node has joined it."));
    }

    private List<String> awaited() {
        return FormerMemberRow.all(host.tables()).stream()
                .filter(FormerMemberRow::joinsAtOnce)
                .map(FormerMemberRow::name)
                .sorted()
                .toList();
    }
}
