package org.trestle.cluster.membership;

import java.io.IOException;
import java.nio.file.Files;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.io.DurableFiles;
import org.trestle.base.time.Retry;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.takeover.Takeover;

/**
 * Leaves a cluster. Another member removes this node; then this node discards its log and restarts stand-alone with a
 * copy of the tables. If the node crashes before the others have confirmed the removal, it is still a member. After the
 * confirmation it never uses that identity again.
 *
 * <p>A node that leaves without a quorum may be the survivor of a forced recovery, or may only have been cut off. It records
 * the other members as a {@link TakeoverProcedure} does, but fences them only on an order; see {@link RecoveryFence}.
 */
final class LeaveProcedure {
    private static final Logger LOG = LoggerFactory.getLogger(LeaveProcedure.class);

    static final String BEGUN = "begun";
    static final String CONFIRMED = "told";
    static final String SWAPPED = "swapped";
    private static final String FORCED = "forced";

    /** These stay with a cluster that continues. This node would otherwise report its copies of the calls as interrupted. */
    private static final Set<String> RUNNING_CALLS = Set.of("calls", "call-events", "call-event-spaces");

    private static final Duration RETRY_DELAY = Duration.ofMillis(300);
    private static final Duration LEASE_POLL_INTERVAL = Duration.ofMillis(50);
    private static final Duration SERVING_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(15);

    private final JoinLeaveNodeOperations host;
    private final SelfRemovalRequest leaveNotice;
    private final CrashPoint crashes;
    private final MembershipJournal journal;
    private final ClusterDataDirectorySwitcher directories;
    private final TableExportFile copy;

    LeaveProcedure(JoinLeaveNodeOperations host, NonMemberClient client, CrashPoint crashes) {
        this.host = host;
        this.leaveNotice = new SelfRemovalRequest(host, client);
        this.crashes = crashes;
        this.journal = new MembershipJournal(host.data());
        this.directories = new ClusterDataDirectorySwitcher(host.data());
        this.copy = new TableExportFile(host.data());
    }

    /**
     * The options for leaving.
     *
     * @param force leave even if only two voters would remain or no member can be notified
     * @param resumed whether leaving began before this node restarted; the checks that passed then are not repeated
     * @param stopServing makes this node refuse connections
     */
    record LeaveOptions(
            boolean force, boolean resumed, Supplier<CompletionStage<Void>> stopServing, Consumer<String> progress) {}

    /**
     * Returns the options for resuming an attempt to leave the cluster that a restart interrupted before the other
     * members confirmed it. The callback that stops serving does nothing, because the node has refused connections
     * since the attempt began.
     */
    LeaveOptions resumeOptions(MembershipJournal.Entry unfinished, Consumer<String> progress) {
        return new LeaveOptions(unfinished.facts().containsKey(FORCED), true, LeaveProcedure::nothing, progress);
    }

    /**
     * Leaves the cluster, or continues an interrupted attempt to leave.
     *
     * @param expelled whether the other members have already removed this node
     */
    CompletionStage<Void> leave(LeaveOptions options, boolean expelled) {
        Consumer<String> progress = options.progress();
        MembershipJournal.Entry unfinished;
        try {
            unfinished = journal.read();
        } catch (IOException unreadable) {
            return MembershipStepRunner.refuse(FailureCauses.describe(unreadable));
        }
        if (unfinished != null
                && unfinished.kind() == MembershipJournal.Kind.LEAVE
                && !unfinished.done().equals(BEGUN)) {
            return unfinished.done().equals(CONFIRMED) ? restart(progress) : startAlone(progress);
        }
        ClusterStatus status = host.status();
        if (!status.clustered() && !expelled && status.peers().size() <= 1) {
            progress.accept("this node is in no cluster");
            return CompletableFuture.completedFuture(null);
        }
        boolean lost = status.role() == NodeRole.NO_QUORUM && !expelled;
        String refusal = lost
                ? MembershipPolicy.leaveWithoutQuorum(host.self(), options.force())
                : MembershipPolicy.leave(status.peers(), host.self(), options.force() || options.resumed() || expelled);
        if (refusal != null) {
            return MembershipStepRunner.refuse(refusal);
        }
        boolean skipNotification = expelled || host.others().isEmpty() || lost;
        if (lost) {
            progress.accept(
                    "leaving without notifying the other members, whose cluster is not affected. If they are permanently lost, "
                            + "\"xmpp cluster fence\" shows how to keep them from serving again; otherwise run "
                            + "\"xmpp cluster remove " + host.self() + "\" there");
        }
        Map<String, String> facts = options.force() ? Map.of(FORCED, "yes") : Map.of();
        // If an interrupted attempt to leave is resumed without quorum, reuse the copy of the tables that it saved. A
        // new copy would be unsafe: the other members may have removed this node in the meantime, which makes its log
        // unreliable.
        boolean copyAlreadySaved = unfinished != null
                && unfinished.kind() == MembershipJournal.Kind.LEAVE
                && status.role() == NodeRole.NO_QUORUM;
        return new MembershipStepRunner(host.files(), crashes, progress)
                .then(
                        "leave: silence",
                        "",
                        () -> status.peers().size() > 1 ? options.stopServing().get() : nothing())
                .then(
                        "leave: read",
                        "",
                        () -> status.role() == NodeRole.NO_QUORUM && !copyAlreadySaved ? salvage(progress) : nothing())
                .work("leave: carry", "keeping a copy of domains, users and call bridges", () -> {
                    if (copyAlreadySaved) {
                        return;
                    }
                    DurableFiles.deleteTree(directories.left);
                    DurableFiles.deleteTree(directories.next);
                    Set<String> kept = new TreeSet<>(host.tableNames());
                    if (expelled || !skipNotification) {
                        kept.removeAll(RUNNING_CALLS);
                    }
                    List<Row> fences =
                            lost && !status.isClone() && status.peers().size() > 1
                                    ? TakeoverProcedure.supersede(
                                            host, Takeover.recoveryFrom(host.name()), false, status.peers())
                                    : List.of();
                    copy.save(fences, host.tables(), kept, host.forkRecords());
                    journal.write(new MembershipJournal.Entry(MembershipJournal.Kind.LEAVE, BEGUN, facts));
                })
                .then("leave: hand over", "", () -> skipNotification ? nothing() : transferLeadership(progress))
                .then("leave: tell", "", () -> skipNotification ? nothing() : notifyMembers(progress))
                .work(
                        "leave: told",
                        "",
                        () -> journal.write(
                                new MembershipJournal.Entry(MembershipJournal.Kind.LEAVE, CONFIRMED, Map.of())))
                .end()
                .thenCompose(confirmed -> restart(progress));
    }

    /**
     * Recovers the state by applying every entry of the local log, committed or not. A node without quorum normally
     * applies only entries that it knows to be committed, but the cluster may have acknowledged more.
     */
    private CompletionStage<Void> salvage(Consumer<String> progress) {
        progress.accept("reading all data on this node's disk");
        return host.recoverFromLocalLog(progress)
                .exceptionallyCompose(failure -> host.stop()
                        .thenCompose(stopped -> host.start(ReplicatedLogFactory.Start.RESUME))
                        .thenCompose(open ->
                                MembershipStepRunner.refuse("this node's log cannot be read without the other members ("
                                        + FailureCauses.describe(failure)
                                        + "); nothing was changed, and the log is as it was")));
    }

    private CompletionStage<Void> transferLeadership(Consumer<String> progress) {
        if (!host.log().status().leading()) {
            return nothing();
        }
        progress.accept("handing leadership to another node");
        return Retry.within(
                host.timers(),
                RETRY_DELAY,
                RETRY_TIMEOUT,
                () -> host.log().transferLeadership().thenCompose(done -> successor()),
                failure -> true);
    }

    private CompletionStage<Void> successor() {
        LogStatus status = host.log().status();
        boolean other = status.leader() != null && !status.leader().equals(host.self());
        return other
                ? nothing()
                : CompletableFuture.failedFuture(new IllegalStateException("no other node has become the leader yet"));
    }

    private CompletionStage<Void> notifyMembers(Consumer<String> progress) {
        progress.accept("notifying the other members that this node is leaving");
        return Retry.within(host.timers(), RETRY_DELAY, RETRY_TIMEOUT, this::notifyMembersOnce, failure -> true);
    }

    private CompletionStage<Void> notifyMembersOnce() {
        List<NodeId> order = new ArrayList<>(host.others());
        NodeId leader = host.log().status().leader();
        if (leader != null && order.remove(leader)) {
            order.add(0, leader);
        }
        return leaveNotice.send(order);
    }

    /**
     * Runs the steps between the other members' confirmation of the removal and this node's restart as a stand-alone
     * node.
     */
    CompletionStage<Void> restart(Consumer<String> progress) {
        return new MembershipStepRunner(host.files(), crashes, progress)
                .then("leave: stop", "dropping the cluster's data", host::stop)
                .work(
                        "leave: rename",
                        "",
                        () -> exchange(directories, host.timers().now(), host.random(), crashes))
                .work(
                        "leave: commit",
                        "",
                        () -> journal.write(
                                Objects.requireNonNull(journal.read()).after(SWAPPED)))
                .end()
                .thenCompose(swapped -> startAlone(progress));
    }

    /** Opens the new log, unless an earlier attempt has done that, and runs the remaining steps. */
    private CompletionStage<Void> startAlone(Consumer<String> progress) {
        return new MembershipStepRunner(host.files(), crashes, progress)
                .then("leave: open", "starting as a stand-alone node", () -> {
                    host.refuseClients(true); // Clients and cleaners would take the new log's empty tables for a fact.
                    return host.start(ReplicatedLogFactory.Start.BOOTSTRAP);
                })
                .end()
                .thenCompose(open -> restoreTables(progress));
    }

    /**
     * Creates a new identity for this node as a stand-alone node, and swaps the directory of that identity with the
     * current cluster directory. The Raft log need not be open, so this method can also run at startup.
     */
    static void exchange(ClusterDataDirectorySwitcher directories, Instant now, SecureRandom random, CrashPoint crashes)
            throws IOException {
        if (Files.exists(directories.left) && Files.exists(directories.current)) {
            return; // An earlier, interrupted attempt has already switched the directories.
        }
        ClusterDataDirectorySwitcher.bootstrap(directories.next, now, random);
        directories.markNextAsLeft();
        directories.swap(directories.left, crashes);
    }

    /**
     * Runs the steps that remain after the node has restarted as a stand-alone node, including the import of the saved
     * tables.
     */
    CompletionStage<Void> restoreTables(Consumer<String> progress) {
        return new MembershipStepRunner(host.files(), crashes, progress)
                .then(
                        "leave: serve",
                        "",
                        () -> MembershipStepRunner.poll(
                                host.timers(), LEASE_POLL_INTERVAL, SERVING_TIMEOUT, host::hasValidLease))
                .then("leave: unload", "", () -> copy.restore(host.tables()))
                .work("leave: clean", "", () -> {
                    DurableFiles.deleteTree(directories.left);
                    DurableFiles.deleteTree(directories.copy);
                    copy.clear();
                })
                .work("leave: done", "this node left the cluster and runs alone", () -> {
                    host.refuseClients(false); // The copy is gone, so no repetition can overwrite a new change.
                    journal.clear();
                    host.notice(null);
                    LOG.info("left the cluster; stand-alone as node={}", host.self());
                })
                .end()
                .thenCompose(imported -> host.awaitServing(SERVING_TIMEOUT, progress));
    }

    private static CompletionStage<Void> nothing() {
        return CompletableFuture.completedFuture(null);
    }

    /** Returns whether the journal entry belongs to an unfinished departure from the cluster. */
    static boolean isLeaving(MembershipJournal.@Nullable Entry entry) {
        return entry != null && entry.kind() == MembershipJournal.Kind.LEAVE;
    }
}
