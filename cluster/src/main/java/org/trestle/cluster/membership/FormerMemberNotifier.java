package org.trestle.cluster.membership;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Retry;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.takeover.NoticeRefusedException;
import org.trestle.cluster.takeover.NoticeRefusedException.Reason;
import org.trestle.cluster.takeover.TakeoverNotice;
import org.trestle.cluster.transport.PeerException;

/**
 * Keeps sending a {@link TakeoverNotice} to each {@linkplain FormerMemberRow#isNotified notified} member of the superseded
 * cluster until it has rejoined or refuses. Every member of the new cluster does so, with or without a quorum. All work runs on the executor for file I/O.
 */
final class FormerMemberNotifier implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FormerMemberNotifier.class);

    private static final Duration ROUND_INTERVAL = Duration.ofMillis(500);

    /**
     * This is short enough for {@link StaleStateGuard#NOTICE_DELAY}, and long enough for the recipient's limit on connections from
     * non-members.
     */
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);

    /** A confirmed notice is repeated, because that makes the node retry a failed join. */
    private static final Duration REPEAT_INTERVAL = Duration.ofSeconds(10);

    private record Confirmation(byte[] notice, long nanos) {}

    private final JoinLeaveNodeOperations host;
    private final NonMemberClient client;
    private final RivalClusters rivals;
    private final Map<NodeId, Confirmation> confirmed = new ConcurrentHashMap<>();
    private final Set<NodeId> inFlight = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final ListenerRegistration watching;
    private volatile boolean closed;

    FormerMemberNotifier(JoinLeaveNodeOperations host, NonMemberClient client, RivalClusters rivals) {
        this.host = host;
        this.client = client;
        this.rivals = rivals;
        watching = host.tables().watch(MembershipMetadataTable.TABLE, (before, after) -> {
            if (after != null && FormerMemberRow.isKey(after.key())) {
                schedule();
            }
        });
    }

    boolean isFenced(NodeId formerMember) {
        return confirmed.containsKey(formerMember);
    }

    private void schedule() {
        if (scheduled.compareAndSet(false, true)) {
            host.timers().after(ROUND_INTERVAL, () -> {
                if (!closed) {
                    host.files().execute(this::runRound);
                }
            });
        }
    }

    private void runRound() {
        scheduled.set(false);
        List<FormerMemberRow> formerMembers = FormerMemberRow.all(host.tables());
        List<NodeId> ids = formerMembers.stream().map(FormerMemberRow::id).toList();
        confirmed
                .keySet()
                .retainAll(formerMembers.stream()
                        .filter(FormerMemberRow::isNotified)
                        .map(FormerMemberRow::id)
                        .toList());
        rivals.retainOnly(ids);
        if (formerMembers.isEmpty()) {
            return;
        }
        schedule();
        if (!MembershipMetadataTable.clustered(host.tables())) {
            return; // This node has left by force, and its cluster may be working without it.
        }
        ClusterStatus status = host.status();
        Change.Builder updates = Change.of();
        for (FormerMemberRow former : formerMembers) {
            NodeId joined = joinedAs(former);
            if (status.peers().stream().anyMatch(peer -> isSuccessor(peer, former, joined))) {
                former.delete(updates);
                continue;
            }
            if (joined != null && MembershipMetadataTable.removed(host.tables(), joined) != null) {
                // The node has rolled its join back, and uses another ID for the next attempt.
                Row unused = former.invitationRow();
                updates.put(unused.table(), unused.key(), unused.value());
            }
            if (former.isNotified()) {
                send(former, notice(former, status).encode());
            }
        }
        Change change = updates.build();
        if (status.role() == NodeRole.LEADER && !change.ops().isEmpty()) {
            host.tables().commit(change); // The next round repeats a change that has failed.
        }
    }

    private static boolean isSuccessor(Peer peer, FormerMemberRow former, @Nullable NodeId joined) {
        return peer.voting()
                && peer.up()
                && (peer.id().equals(joined) || peer.cluster().equals(former.address()));
    }

    private @Nullable NodeId joinedAs(FormerMemberRow former) {
        Row row = MembershipMetadataTable.invitationRow(
                host.tables(), former.token().id());
        return row == null
                ? null
                : MembershipMetadataTable.Invitation.decode(former.token().id(), row.value())
                        .usedBy();
    }

    /**
     * A node joins by itself once its site has a member, so that one command brings a whole site along. A witness joins
     * when there are two sites again.
     */
    private static TakeoverNotice notice(FormerMemberRow former, ClusterStatus status) {
        if (!former.isInvited()) {
            return TakeoverNotice.withoutInvitation(former.proof(), false);
        }
        Set<String> sites = status.servers().stream()
                .filter(Peer::voting)
                .map(peer -> peer.placement().site())
                .filter(site -> !site.isEmpty())
                .collect(Collectors.toSet());
        boolean wanted = former.placement().witness()
                ? sites.size() > 1
                : sites.contains(former.placement().site());
        List<NodeAddress> members = status.servers().stream()
                .filter(Peer::voting)
                .map(Peer::cluster)
                .toList();
        return new TakeoverNotice(
                former.proof(),
                former.token().encode(),
                members,
                serves(status) && (wanted || former.joinsAtOnce()),
                false);
    }

    static boolean serves(ClusterStatus status) {
        return status.role() == NodeRole.LEADER || status.role() == NodeRole.FOLLOWER;
    }

    private void send(FormerMemberRow former, byte[] notice) {
        Confirmation last = confirmed.get(former.id());
        boolean current = last != null
                && Arrays.equals(last.notice(), notice)
                && host.timers().nanos() - last.nanos() < REPEAT_INTERVAL.toNanos();
        if (current || !inFlight.add(former.id())) {
            return;
        }
        Duration retryInterval = rivals.rivalOf(former) == null ? RETRY_INTERVAL : REPEAT_INTERVAL;
        CompletionStage<Void> retryDue = Retry.pause(host.timers(), retryInterval);
        client.call(former.address(), former.caFingerprint(), TakeoverNotice.SUBJECT, binding -> notice)
                .whenComplete((answer, failure) -> {
                    Reason refusal = failure == null ? NoticeRefusedException.reasonIn(answer) : null;
                    if (failure != null && !former.joinsAtOnce() && mayHaveAnotherCa(failure)) {
                        rivals.ask(former);
                    } else if (refusal != null) {
                        withdraw(former, refusal); // The next response repeats a change that has failed.
                    } else if (failure == null) {
                        rivals.forget(former.id());
                        confirmed.put(
                                former.id(),
                                new Confirmation(notice, host.timers().nanos()));
                        if (last == null) {
                            LOG.info("former member {} at {} is fenced", former.name(), former.address());
                        }
                    }
                    (failure == null ? CompletableFuture.completedStage(null) : retryDue)
                            .thenRun(() -> inFlight.remove(former.id()));
                });
    }

    /** Stops notifying the cluster of a member that has refused. Otherwise the notice could fence another of its members. */
    CompletionStage<Void> withdraw(FormerMemberRow member, Reason refusal) {
        Change.Builder change = Change.of();
        for (FormerMemberRow former : FormerMemberRow.all(host.tables())) {
            if (Arrays.equals(former.proof(), member.proof())) {
                switch (refusal) {
                    case SIGNER_IS_ACTIVE -> former.delete(change);
                    case CLUSTER_CONTINUES -> former.setNotified(change, false);
                }
            }
        }
        return host.tables()
                .commit(change.build())
                .thenRun(() -> LOG.warn(
                        refusal == Reason.SIGNER_IS_ACTIVE
                                ? "this cluster was recovered from a copy of a machine that still serves with {}, so it does not fence that cluster"
                                : "the cluster of former member {} continues, so there are two clusters; \"xmpp cluster fence\" shows the choices",
                        member.name()));
    }

    private static boolean mayHaveAnotherCa(Throwable failure) {
        return FailureCauses.cause(failure) instanceof PeerException peer
                && peer.kind() == PeerException.Kind.UNREACHABLE;
    }

    @Override
    public void close() {
        closed = true;
        watching.close();
    }
}
