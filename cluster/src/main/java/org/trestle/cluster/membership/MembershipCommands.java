package org.trestle.cluster.membership;

import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Membership;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.pki.InviteToken;
import org.trestle.cluster.pki.StoredInvite;
import org.trestle.cluster.takeover.StaleStateGuard;

/**
 * Implements the operator's membership commands. A node runs one at a time, and every failure carries a message for the
 * operator.
 */
public final class MembershipCommands implements Membership {
    /** The logger name differs from the class name, so that operators' existing log filters keep working. */
    private static final Logger LOG = LoggerFactory.getLogger("org.trestle.cluster.membership.Commands");

    /** The maximum validity of an invitation, which is limited because an invitation grants access to the cluster. */
    public static final Duration MAX_INVITATION_VALIDITY = Duration.ofDays(7);

    /** The maximum number of invitations that are open at the same time. */
    public static final int MAX_INVITATIONS = 100;

    private static final Duration QUORUM_TIMEOUT = Duration.ofSeconds(4);

    private final JoinLeaveNodeOperations host;
    private final NonMemberClient client;
    private final MemberRemover removal;
    private final TrustBundleStore trust;
    private final ClusterJoinFinalizer completion;
    private final JoinProcedure joinProcedure;
    private final LeaveProcedure leaveProcedure;
    private final TakeoverProcedure takeover;
    private final MembershipStatusQuery statusQuery;
    private final AtomicBoolean busy = new AtomicBoolean();
    private volatile @Nullable MembershipStatus reportedStatus;
    private volatile CompletionStage<Void> automatic = CompletableFuture.completedFuture(null);

    public MembershipCommands(
            JoinLeaveNodeOperations host,
            NonMemberClient client,
            TrustBundleStore trust,
            MembershipRequestHandler requests,
            CrashPoint crashes) {
        this.host = host;
        this.client = client;
        this.removal = new MemberRemover(host, crashes);
        this.trust = trust;
        this.completion = new ClusterJoinFinalizer(host, client, crashes);
        this.joinProcedure = new JoinProcedure(host, client, completion, requests.interlock(), crashes);
        this.leaveProcedure = new LeaveProcedure(host, client, crashes);
        this.takeover = new TakeoverProcedure(host, leaveProcedure, crashes);
        this.statusQuery = new MembershipStatusQuery(host, client);
    }

    @Override
    public CompletionStage<Void> initialize(Consumer<String> progress) {
        return initialize(() -> CompletableFuture.completedFuture(null), progress);
    }

    /** Creates the cluster unless the precondition fails. The precondition is started on the file I/O thread. */
    public CompletionStage<Void> initialize(Supplier<CompletionStage<Void>> precondition, Consumer<String> progress) {
        return exclusively(() -> {
            if (MembershipMetadataTable.clustered(host.tables())) {
                progress.accept("this node is a member of a cluster already");
                return CompletableFuture.completedFuture(null);
            }
            return precondition.get().thenCompose(met -> becomeFirstMember(progress));
        });
    }

    private CompletionStage<Void> becomeFirstMember(Consumer<String> progress) {
        progress.accept("making this node the first member of a cluster");
        Change.Builder change = Change.of()
                .put(MembershipMetadataTable.TABLE, MembershipMetadataTable.CLUSTERED, new byte[] {1}, Change.ABSENT);
        // The rows that an earlier release or an earlier cluster has left here would begin to fence now, without an
        // order.
        FormerMemberRow.all(host.tables()).stream()
                .filter(FormerMemberRow::isRecovery)
                .forEach(former -> former.setNotified(change, false));
        return host.tables()
                .commit(change.build())
                .thenAccept(outcome -> LOG.info("first member of a cluster: node={}", host.self()));
    }

    @Override
    public CompletionStage<Invitation> invite(Duration validity) {
        if (validity.isNegative() || validity.isZero() || validity.compareTo(MAX_INVITATION_VALIDITY) > 0) {
            return MembershipStepRunner.refuse("an invitation is valid for up to " + MAX_INVITATION_VALIDITY.toDays()
                    + " days, not " + validity.toSeconds() + " s");
        }
        if (host.status().awaitsCluster()) {
            return MembershipStepRunner.refuse(
                    "this node waits for its cluster, so it cannot invite others; \"xmpp cluster status\" says why.");
        }
        if (!MembershipMetadataTable.clustered(host.tables())) {
            return MembershipStepRunner.refuse(
                    "this node is in no cluster, so there is nothing to invite to. Run \"xmpp cluster "
                            + "initialize\" first.");
        }
        Instant now = host.timers().now();
        long open = MembershipMetadataTable.invitations(host.tables()).stream()
                .filter(invitation -> invitation.usedBy() == null && now.isBefore(invitation.expires()))
                .count();
        if (open >= MAX_INVITATIONS) {
            return MembershipStepRunner.refuse(open + " invitations are open already; wait until some of them expire.");
        }
        Instant expires = now.plus(validity);
        InviteToken token = InviteToken.create(host.caFingerprint(), new SecureRandom());
        StoredInvite stored = token.stored(expires);
        MembershipMetadataTable.Invitation row =
                new MembershipMetadataTable.Invitation(stored.id(), stored.digest(), stored.expires(), null);
        Change change = Change.of()
                .put(
                        MembershipMetadataTable.TABLE,
                        MembershipMetadataTable.invitationKey(row.id()),
                        row.encode(),
                        Change.ABSENT)
                .build();
        return withOperatorMessage(
                host.tables().commit(change).thenApply(outcome -> new Invitation(token.encode(), expires)));
    }

    @Override
    public CompletionStage<Void> join(NodeAddress member, String token, boolean dropData, Consumer<String> progress) {
        JoinCredential.@Nullable Invited invited;
        try {
            invited = token.isBlank() ? null : new JoinCredential.Invited(InviteToken.parse(token));
        } catch (IllegalArgumentException notAToken) {
            return MembershipStepRunner.refuse(FailureCauses.describe(notAToken));
        }
        return exclusively(() -> {
            boolean former = expelled() || isSuperseded();
            if (invited != null) {
                return joinProcedure.join(member, invited, dropData, former, progress);
            }
            // Check for an earlier join through this member before looking up this node's certificate in the trust
            // bundle. A join that is in progress or finished needs no certificate, and the lookup could fail if the
            // certificate has changed since that join began.
            CompletionStage<Void> existingJoin = former ? null : joinProcedure.joinedThrough(member, progress);
            return existingJoin != null
                    ? existingJoin
                    : joinProcedure.join(member, trust.joinCredential(), dropData, former, progress);
        });
    }

    /** Joins the cluster of a configured peer. No operator confirms this join, so it never discards data. */
    CompletionStage<Void> join(NodeAddress member, JoinCredential.Shared credential, Consumer<String> progress) {
        automatic = exclusively(() -> joinProcedure.join(member, credential, false, wasRemoved(), progress));
        return automatic;
    }

    boolean isBusy() {
        return busy.get();
    }

    @Override
    public CompletionStage<Void> form(List<NodeAddress> nodes, Consumer<String> progress) {
        // A member that has started without a quorum has not applied its log, so only its list of members shows what it
        // is.
        ClusterStatus status = host.status();
        boolean isCutOff = status.role() == NodeRole.NO_QUORUM && status.clustered();
        if (!isCutOff && !MembershipMetadataTable.clustered(host.tables())) {
            return bootstrapOrJoin(nodes, false, progress);
        }
        CompletionStage<Boolean> removed = isCutOff ? checkRemoved() : CompletableFuture.completedFuture(false);
        return removed.thenCompose(rejoins -> {
            if (rejoins) {
                return bootstrapOrJoin(nodes, true, progress);
            }
            progress.accept("this node is a member of a cluster already");
            return CompletableFuture.completedFuture(null);
        });
    }

    /** @param wasRemoved whether the cluster has removed this node in its absence, in which case it must not create one */
    private CompletionStage<Void> bootstrapOrJoin(
            List<NodeAddress> nodes, boolean wasRemoved, Consumer<String> progress) {
        List<NodeAddress> others = new ArrayList<>(nodes);
        if (!others.removeIf(host.cluster()::equals)) {
            return MembershipStepRunner.refuse(
                    "this node's address is " + host.cluster() + " (trestle.node.address), which is none of " + nodes);
        }
        CompletionStage<BootstrapDiscovery> asked;
        try {
            asked = BootstrapDiscovery.discover(others, trust.joinCredential(), client);
        } catch (MembershipException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
        return withOperatorMessage(asked.thenCompose(found -> {
            if (found.member() != null) {
                return join(found.member(), "", false, progress);
            }
            if (!found.unreachable().isEmpty()) {
                return MembershipStepRunner.refuse(
                        "a cluster is created only when all of its nodes have confirmed that they are new: "
                                + String.join("; ", found.unreachable()));
            }
            return nodes.get(0).equals(host.cluster()) && !wasRemoved
                    ? initialize(progress)
                    : MembershipStepRunner.refuse("all of these nodes are new; " + nodes.get(0)
                            + " must create the cluster. Try again when it has.");
        }));
    }

    @Override
    public CompletionStage<Void> evacuate(
            boolean force, Supplier<CompletionStage<Void>> silence, Consumer<String> progress) {
        return exclusively(() -> {
            MembershipJournal.Entry unfinished = new MembershipJournal(host.data()).read();
            if (!JoinProcedure.hasSwapped(unfinished)) {
                return leaving(new LeaveProcedure.LeaveOptions(force, false, silence, progress));
            }
            progress.accept("cancelling the join");
            return completion
                    .cancel(progress)
                    .exceptionallyCompose(failure -> force
                            ? completion.rollBack(progress)
                            : MembershipStepRunner.refuse("no member confirmed that it has removed this node ("
                                    + FailureCauses.describe(failure)
                                    + "). Try again when the members can be reached; or repeat the command with --force, "
                                    + "and run \"xmpp cluster remove " + host.self()
                                    + "\" on a member if there still is one."));
        });
    }

    @Override
    public CompletionStage<Void> remove(NodeId node, boolean force, Consumer<String> progress) {
        return node.equals(host.self())
                ? evacuate(force, progress)
                : exclusively(() -> settled().thenCompose(asked -> removeOther(node, force, progress)));
    }

    /** Starts a new cluster from this node's log, once {@code prepare} has made the other survivors wait for it. */
    CompletionStage<Void> takeOver(
            String site, boolean isChoice, Supplier<CompletionStage<Void>> prepare, Consumer<String> progress) {
        return exclusively(() -> {
            MembershipJournal.Entry unfinished = new MembershipJournal(host.data()).read();
            if (expelled()
                    || LeaveProcedure.isLeaving(unfinished)
                    || (unfinished != null && unfinished.done().equals(JoinProcedure.SWAPPED))) {
                return MembershipStepRunner.refuse("node " + host.name() + " is joining or leaving its cluster, so it "
                        + "cannot take over. Stop it, and run the command on another node of this site.");
            }
            return prepare.get().thenCompose(prepared -> takeover.run(site, isChoice, progress));
        });
    }

    private CompletionStage<Void> leaving(LeaveProcedure.LeaveOptions leaveOptions) {
        CompletableFuture<Void> known = new CompletableFuture<>();
        if (host.status().role() == NodeRole.NO_QUORUM && !expelled()) {
            // This node has no quorum. Wait until it regains quorum or learns that it was removed from the cluster, but
            // no longer than the timeout.
            settled().whenComplete((asked, late) -> known.complete(null));
            queryStatus().thenAccept(expelled -> {
                if (expelled) {
                    known.complete(null);
                }
            });
        } else {
            known.complete(null);
        }
        return known.thenComposeAsync(ready -> leaveProcedure.leave(leaveOptions, expelled()), host.files());
    }

    /**
     * Waits briefly for a quorum if this node has none. A node that has just started may not have heard from the other
     * members yet, and an operator's command should not fail for that reason.
     */
    private CompletionStage<Void> settled() {
        return host.status().role() == NodeRole.NO_QUORUM && !expelled()
                ? host.awaitServing(QUORUM_TIMEOUT).handleAsync((serves, late) -> null, host.files())
                : CompletableFuture.completedFuture(null);
    }

    private CompletionStage<Void> removeOther(NodeId node, boolean force, Consumer<String> progress) {
        ClusterStatus status = host.status();
        Peer peer = MembershipPolicy.find(status.peers(), node);
        MembershipMetadataTable.Removed removed = MembershipMetadataTable.removed(host.tables(), node);
        if (peer == null && removed == null) {
            return MembershipStepRunner.refuse(MembershipPolicy.unknown(status.peers(), node));
        }
        if (status.role() == NodeRole.NO_QUORUM) {
            return MembershipStepRunner.refuse(
                    "this cluster has no quorum (" + status.votersUp() + " of " + status.voters()
                            + " voters are up), and no node can be removed without one. Bring another node back "
                            + "first; \"xmpp cluster status\" says what to do if the others are permanently lost.");
        }
        String refusal = MembershipPolicy.remove(status.peers(), node, force);
        if (refusal != null) {
            return MembershipStepRunner.refuse(refusal);
        }
        String name = peer == null ? node.value() : peer.name();
        progress.accept(peer == null ? "that node was removed already" : "removing " + MembershipPolicy.describe(peer));
        return removal.remove(node, name).thenAccept(done -> {
            LOG.info("removed node={} name={}", node, name);
            String warning = MembershipPolicy.warning(status.peers(), node);
            if (peer != null && warning != null) {
                progress.accept(warning);
            }
        });
    }

    @Override
    public List<RemovedNode> removedNodes() {
        return MembershipMetadataTable.removed(host.tables()).stream()
                .map(gone -> new RemovedNode(gone.id(), gone.name(), gone.at()))
                .toList();
    }

    @Override
    public CompletionStage<Void> trust(String bundle) {
        return withOperatorMessage(trust.install(bundle));
    }

    /**
     * Resumes a join or leave procedure that a restart of this node interrupted. Called once the node's log is open.
     */
    public CompletionStage<Void> resume() {
        automatic = exclusively(() -> {
            MembershipJournal.Entry unfinished = new MembershipJournal(host.data()).read();
            Consumer<String> progress = words -> LOG.info("resuming: {}", words);
            if (unfinished == null) {
                return CompletableFuture.completedFuture(null);
            }
            if (JoinProcedure.hasSwapped(unfinished)) {
                LOG.info("joining a cluster was interrupted; resuming it");
                return completion.finish(progress);
            }
            if (LeaveProcedure.isLeaving(unfinished) && unfinished.done().equals(LeaveProcedure.BEGUN)) {
                LOG.info("leaving the cluster was interrupted before the other members confirmed it; resuming it");
                return leaving(leaveProcedure.resumeOptions(unfinished, progress))
                        .whenComplete((done, failure) -> host.notice(
                                failure == null
                                        ? null
                                        : "this node is in the middle of leaving its cluster, and could not continue: "
                                                + FailureCauses.describe(failure)));
            }
            if (LeaveProcedure.isLeaving(unfinished)) {
                LOG.info("leaving the cluster was interrupted; resuming it");
                return leaveProcedure.restoreTables(progress);
            }
            return CompletableFuture.completedFuture(null);
        });
        return automatic;
    }

    /**
     * Asks the other members whether this node has been removed from the cluster, and completes with true if it has.
     * Used after this node has lost contact with them.
     */
    public CompletionStage<Boolean> checkRemoved() {
        if (busy.get() || expelled() || isSuperseded()) {
            return CompletableFuture.completedFuture(expelled());
        }
        return queryStatus();
    }

    private CompletionStage<Boolean> queryStatus() {
        NodeId asked = host.self();
        return statusQuery.query().thenApply(answer -> {
            if (answer == null || answer.member() || !asked.equals(host.self())) {
                return false;
            }
            reportedStatus = answer;
            host.notice(answer.notice());
            LOG.warn("{}", answer.notice());
            return true;
        });
    }

    private boolean isSuperseded() {
        StaleStateGuard guard = host.staleStateGuard();
        return guard != null && guard.supersession() != null;
    }

    /**
     * Returns whether the cluster has recorded this node's removal. A cluster that merely does not know the node may have
     * been restored from older disks, and then the node has the newer data.
     */
    boolean wasRemoved() {
        MembershipStatus status = reportedStatus;
        return status != null && status.removed() != null;
    }

    private boolean expelled() {
        return reportedStatus != null;
    }

    /** A membership command. Starting it may read files and can therefore throw. */
    private interface Procedure {
        CompletionStage<Void> begin() throws IOException, MembershipException;
    }

    private CompletionStage<Void> exclusively(Procedure procedure) {
        // An operator's command waits for a procedure that the node has started by itself, instead of being refused.
        return automatic.handle((done, failure) -> begin(procedure)).thenCompose(stage -> stage);
    }

    private CompletionStage<Void> begin(Procedure procedure) {
        if (!busy.compareAndSet(false, true)) {
            return MembershipStepRunner.refuse(
                    "another membership change is in progress on this node; try again when it is done.");
        }
        CompletionStage<Void> running = CompletableFuture.completedFuture("")
                .thenComposeAsync(
                        existingJoin -> {
                            try {
                                return procedure.begin();
                            } catch (IOException | MembershipException refusal) {
                                return MembershipStepRunner.refuse(FailureCauses.describe(refusal));
                            }
                        },
                        host.files());
        return withOperatorMessage(running.whenComplete((done, failure) -> {
            if (failure == null) {
                reportedStatus = null;
            }
            busy.set(false);
        }));
    }

    /** Converts any failure into a message for the operator. */
    private static <T> CompletionStage<T> withOperatorMessage(CompletionStage<T> stage) {
        Supplier<String> lost = () -> "the cluster has no quorum at this moment, so nothing can be changed";
        return stage.exceptionallyCompose(failure -> {
            Throwable cause = FailureCauses.cause(failure);
            if (cause instanceof MembershipException) {
                return CompletableFuture.failedFuture(cause);
            }
            LOG.debug("a membership command failed", cause);
            return cause instanceof ClusterUnavailableException
                    ? MembershipStepRunner.refuse(
                            lost.get() + ": " + FailureCauses.describe(cause) + ". See \"xmpp cluster status\".")
                    : MembershipStepRunner.refuse(FailureCauses.describe(cause));
        });
    }
}
