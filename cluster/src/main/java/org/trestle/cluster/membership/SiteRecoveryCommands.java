package org.trestle.cluster.membership;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Retry;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.HistoryFork;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRpc;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.SiteRecovery;
import org.trestle.cluster.pki.InviteToken;
import org.trestle.cluster.takeover.MemberReport;
import org.trestle.cluster.takeover.NoticeRefusedException;
import org.trestle.cluster.takeover.StaleStateGuard;
import org.trestle.cluster.takeover.StaleStateGuard.Supersession;

/** Implements the takeover by a surviving site, and the return of the others. */
public final class SiteRecoveryCommands implements SiteRecovery, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SiteRecoveryCommands.class);

    /** The RPC with which a survivor asks the one with the newest log to take over. */
    private static final String TAKE_OVER = "takeover.start";

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration SERVING_TIMEOUT = Duration.ofSeconds(20);

    private final JoinLeaveNodeOperations host;
    private final MembershipCommands membership;
    private final NodeRpc rpc;
    private final FormerMemberNotifier notifier;
    private final RivalClusters rivals;
    private final HistoryChoice choice;
    private final RecoveryFence fence;
    private final AtomicBoolean joining = new AtomicBoolean();

    public SiteRecoveryCommands(
            JoinLeaveNodeOperations host, MembershipCommands membership, NonMemberClient client, NodeRpc rpc) {
        this.host = host;
        this.membership = membership;
        this.rpc = rpc;
        this.rivals = new RivalClusters(host, client);
        this.notifier = new FormerMemberNotifier(host, client, rivals);
        this.choice = new HistoryChoice(host, membership, rivals);
        this.fence = new RecoveryFence(host, membership, client, notifier);
        rpc.register(TAKE_OVER, request -> takeOverOnRequest());
    }

    private CompletionStage<StaleStateGuard> guard() {
        StaleStateGuard guard = host.staleStateGuard();
        return guard == null
                ? MembershipStepRunner.refuse("this node is joining or leaving a cluster; try again when it is done.")
                : CompletableFuture.completedFuture(guard);
    }

    /** Waits until a node that has just started has heard from every member, and every new cluster, that can reach it. */
    private CompletionStage<StaleStateGuard> settledGuard() {
        return guard().thenCompose(guard -> Retry.pause(
                        host.timers(),
                        host.hasValidLease() || guard.supersession() != null ? Duration.ZERO : guard.untilSettled()))
                .thenCompose(settled -> guard());
    }

    @Override
    public CompletionStage<TakeoverPlan> planTakeover() {
        return settledGuard()
                .thenCompose(guard -> guard.survey()
                        .thenCompose(others -> guard.report().thenCompose(own -> plan(guard, others, own))));
    }

    private CompletionStage<TakeoverPlan> plan(
            StaleStateGuard guard, Map<NodeId, MemberReport> others, MemberReport own) {
        if (!guard.hasSeveralSites() && !own.serving() && !own.superseded()) {
            return MembershipStepRunner.refuse("this cluster does not have two sites (trestle.site), so none can take "
                    + "over. \"xmpp cluster status\" says what to do if the other nodes are permanently lost.");
        }
        Map<NodeId, MemberReport> reports = new HashMap<>(others);
        reports.put(host.self(), own);
        try {
            return CompletableFuture.completedFuture(
                    TakeoverPolicy.plan(host.self(), host.status().peers(), reports));
        } catch (MembershipException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
    }

    @Override
    public CompletionStage<Void> takeOver(Consumer<String> progress) {
        return planTakeover().thenCompose(plan -> {
            Peer source = plan.source().member();
            CompletionStage<Void> started = source.id().equals(host.self())
                    ? takeOverHere(plan, () -> {}, progress)
                    : delegate(source, progress);
            return started.thenCompose(serving -> awaitJoined(plan.servers(), progress));
        });
    }

    private CompletionStage<Void> takeOverHere(TakeoverPlan plan, Runnable onPrepared, Consumer<String> progress) {
        List<NodeId> survivors =
                plan.survivors().stream().map(Survivor::member).map(Peer::id).toList();
        return membership.takeOver(
                plan.site(),
                false,
                () -> guard().thenCompose(guard -> guard.prepareTakeover(survivors))
                        .thenRun(onPrepared),
                progress);
    }

    /** Handles {@link #TAKE_OVER}. The response is sent before this node stops its part in the old cluster. */
    private CompletionStage<byte[]> takeOverOnRequest() {
        CompletableFuture<byte[]> response = new CompletableFuture<>();
        planTakeover()
                .thenCompose(plan -> plan.source().member().id().equals(host.self())
                        ? takeOverHere(
                                plan, () -> response.complete(new byte[0]), step -> LOG.info("takeover: {}", step))
                        : MembershipStepRunner.<Void>refuse("the survivors' logs have changed; repeat the command."))
                .whenComplete((done, failure) -> {
                    if (failure != null && !response.completeExceptionally(FailureCauses.cause(failure))) {
                        LOG.error("{}", FailureCauses.describe(failure));
                    }
                });
        return response;
    }

    private CompletionStage<Void> delegate(Peer source, Consumer<String> progress) {
        NodeId oldId = host.self();
        progress.accept("node " + source.name() + " has the newest log, and starts the new cluster");
        return rpc.callBulk(source.id(), TAKE_OVER, new byte[0])
                .handle((response, failure) -> failure == null || !isIdle()
                        ? CompletableFuture.<Void>completedStage(null)
                        : MembershipStepRunner.<Void>refuse(
                                "node " + source.name() + " did not take over: " + FailureCauses.describe(failure)))
                .thenCompose(stage -> stage)
                .thenCompose(started -> await(() -> !host.self().equals(oldId) || isIdle()))
                .thenCompose(ended -> host.self().equals(oldId)
                        ? MembershipStepRunner.refuse("node " + source.name() + " has not finished the takeover. "
                                + "\"xmpp cluster status\" and the log on that node show why.")
                        : CompletableFuture.completedFuture(null));
    }

    /** Returns whether this node neither waits for a takeover nor has heard of a finished one. */
    private boolean isIdle() {
        StaleStateGuard guard = host.staleStateGuard();
        return guard != null && !joining.get() && guard.takeoverBy() == null && guard.supersession() == null;
    }

    /** Waits until this node serves, and all these members of the old cluster have joined the new one. */
    private CompletionStage<Void> awaitJoined(List<Peer> oldMembers, Consumer<String> progress) {
        Supplier<List<String>> missing = () -> {
            List<Peer> members = host.status().peers();
            return oldMembers.stream()
                    .filter(old -> members.stream()
                            .noneMatch(now ->
                                    now.voting() && now.up() && now.cluster().equals(old.cluster())))
                    .map(Peer::name)
                    .toList();
        };
        if (!missing.get().isEmpty()) {
            progress.accept("waiting until these nodes have joined: " + String.join(", ", missing.get()));
        }
        BooleanSupplier complete = () -> FormerMemberNotifier.serves(host.status())
                && !joining.get()
                && missing.get().isEmpty();
        return await(complete)
                .thenCompose(ended -> complete.getAsBoolean()
                        ? CompletableFuture.completedFuture(null)
                        : MembershipStepRunner.refuse("the new cluster exists, but not all nodes of this site have "
                                + "joined it yet. They keep trying; \"xmpp cluster status\" on each shows its state."));
    }

    /** Completes when the condition holds, or after {@link #JOIN_TIMEOUT}. */
    private CompletionStage<Void> await(BooleanSupplier condition) {
        return MembershipStepRunner.poll(host.timers(), POLL_INTERVAL, JOIN_TIMEOUT, condition)
                .exceptionally(late -> null);
    }

    @Override
    public CompletionStage<Void> rejoin(Consumer<String> progress) {
        HistoryFork fork = forkWithRivals(host.status());
        if (fork != null && guardedSupersession() == null) {
            return MembershipStepRunner.refuse(fork.describe() + ". To continue, " + HistoryFork.REMEDY + ".");
        }
        StaleStateGuard guard = host.staleStateGuard();
        Supersession superseded = guard == null ? null : guard.supersession();
        if (guard != null && superseded != null && superseded.takeover().isRecovery()) {
            return MembershipStepRunner.refuse(String.valueOf(guard.notice()));
        }
        if (host.hasValidLease() && superseded == null) {
            return MembershipStepRunner.refuse("this node is a member of a working cluster, and knows of no takeover.");
        }
        return MembershipStepRunner.poll(host.timers(), POLL_INTERVAL, StaleStateGuard.NOTICE_DELAY, () -> {
                    Supersession known = guardedSupersession();
                    return known != null && !known.notice().token().isEmpty();
                })
                .exceptionallyCompose(late -> MembershipStepRunner.refuse("no site that has taken over has contacted "
                        + "this node. Restore the link to its cluster port, and repeat the command. If this node has a "
                        + "new address, use \"xmpp cluster invite\" there and \"xmpp cluster join\" here."))
                .thenCompose(invited -> {
                    List<Peer> site = runningNodesOfThisSite();
                    return join(progress).thenCompose(joined -> awaitJoined(site, progress));
                });
    }

    private @Nullable Supersession guardedSupersession() {
        StaleStateGuard guard = host.staleStateGuard();
        return guard == null ? null : guard.supersession();
    }

    private List<Peer> runningNodesOfThisSite() {
        ClusterStatus status = host.status();
        Peer self = Objects.requireNonNull(MembershipPolicy.find(status.peers(), status.self()));
        return status.servers().stream()
                .filter(peer -> peer.up()
                        && Placement.isSameSite(
                                self.placement().site(), peer.placement().site()))
                .toList();
    }

    /** Handles {@link TakeoverNotice#SUBJECT}, and starts to join if the notice says so. */
    public CompletionStage<byte[]> handleNotice(byte[] request) {
        return guard().thenCompose(guard -> guard.accept(request, rivals::prevailing, this::isUp))
                .thenApply(stored -> {
                    if (stored.notice().joinNow() && !joining.get()) {
                        join(step -> LOG.info("joining the new cluster: {}", step))
                                .exceptionally(failure -> {
                                    LOG.warn(
                                            "cannot join the new cluster; will retry: {}",
                                            FailureCauses.describe(failure));
                                    return null;
                                });
                    }
                    return new byte[0];
                })
                .exceptionallyCompose(failure -> FailureCauses.cause(failure) instanceof NoticeRefusedException refused
                        ? CompletableFuture.completedFuture(refused.encode())
                        : CompletableFuture.failedFuture(failure));
    }

    private boolean isUp(NodeId member) {
        Peer peer = MembershipPolicy.find(host.status().peers(), member);
        return peer != null && peer.up();
    }

    private CompletionStage<Void> join(Consumer<String> progress) {
        Supersession known = guardedSupersession();
        if (known == null || !joining.compareAndSet(false, true)) {
            return CompletableFuture.completedFuture(null); // This node is joining already.
        }
        return CompletableFuture.completedFuture(known)
                .thenCompose(superseded -> joinThroughAnyMember(superseded, progress))
                .whenComplete((done, failure) -> joining.set(false));
    }

    private CompletionStage<Void> joinThroughAnyMember(Supersession known, Consumer<String> progress) {
        String token = known.notice().token();
        CompletionStage<Void> joined = MembershipStepRunner.refuse("this node has no invitation from the cluster that "
                + "took over. Use \"xmpp cluster invite\" there and \"xmpp cluster join\" here.");
        // Only the proof is signed, so it decides which cluster this node joins.
        if (InviteToken.parse(token).caFingerprint().equals(known.takeover().successor())) {
            for (NodeAddress member : known.notice().members()) {
                joined = joined.exceptionallyCompose(failure -> membership.join(member, token, true, progress));
            }
        }
        return joined;
    }

    @Override
    public CompletionStage<Void> resumeAlone() {
        return settledGuard().thenCompose(guard -> {
            if (guard.supersession() != null || guard.takeoverBy() != null) {
                return MembershipStepRunner.refuse(String.valueOf(guard.notice()));
            }
            ClusterStatus status = host.status();
            if (status.failureTolerance() < 0) {
                return MembershipStepRunner.refuse("only " + status.votersUp() + " of " + status.voters()
                        + " voters are up, which is no quorum. Start more nodes; or, if the other site is lost, run "
                        + "\"trestle site takeover\".");
            }
            guard.confirmNoTakeover();
            return host.awaitServing(SERVING_TIMEOUT, step -> {})
                    .exceptionallyCompose(late -> MembershipStepRunner.refuse(
                            FailureCauses.describe(late) + "; \"xmpp cluster status\" shows why."));
        });
    }

    /** Returns the fork between this cluster and another site that has taken over too, or null. */
    public @Nullable HistoryFork forkWithRivals(ClusterStatus status) {
        return rivals.fork(status);
    }

    /** See {@link org.trestle.cluster.api.MachineRecovery#keepHistory}. */
    public CompletionStage<Void> keepHistory(Consumer<String> progress) {
        return guard().thenCompose(guard -> choice.keep(guard, progress));
    }

    @Override
    public List<FormerMember> formerMembers() {
        List<Peer> members = host.status().peers();
        return FormerMemberRow.all(host.tables()).stream()
                .filter(former -> members.stream()
                        .noneMatch(member -> member.voting() && member.cluster().equals(former.address())))
                .map(former -> new FormerMember(
                        former.name(),
                        former.address(),
                        former.placement(),
                        notifier.isFenced(former.id()),
                        former.isRecovery(),
                        former.isNotified() && MembershipMetadataTable.clustered(host.tables())))
                .sorted(Comparator.comparing(FormerMember::name))
                .toList();
    }

    @Override
    public CompletionStage<List<String>> fence(Set<String> names, boolean isForced) {
        return fence.fence(names, isForced);
    }

    @Override
    public CompletionStage<Boolean> unfence() {
        return guard().thenCompose(StaleStateGuard::lift);
    }

    @Override
    public CompletionStage<List<String>> forget(String nameOrSite) {
        List<FormerMemberRow> matching = FormerMemberRow.all(host.tables()).stream()
                .filter(former -> former.name().equals(nameOrSite)
                        || Placement.isSameSite(former.placement().site(), nameOrSite))
                .toList();
        if (matching.isEmpty()) {
            return MembershipStepRunner.refuse("no former member has the name or site \"" + nameOrSite
                    + "\"; \"trestle site status\" lists them.");
        }
        Change.Builder change = Change.of();
        matching.forEach(former -> former.delete(change));
        return host.tables()
                .commit(change.build())
                .thenApply(outcome ->
                        matching.stream().map(FormerMemberRow::name).sorted().toList());
    }

    @Override
    public void close() {
        notifier.close();
    }
}
