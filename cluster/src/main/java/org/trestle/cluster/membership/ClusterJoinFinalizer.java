package org.trestle.cluster.membership;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.io.DurableFiles;
import org.trestle.base.time.Retry;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.DialFailure;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.ReplicatedLogFactory;

/**
 * The second half of joining a cluster, from replacing the node's cluster directory until the node is a voter. This
 * class can also roll that half back.
 */
final class ClusterJoinFinalizer {
    /** The logger name differs from the class name, so that operators' existing log filters keep working. */
    private static final Logger LOG = LoggerFactory.getLogger("org.trestle.cluster.membership.Arrival");

    static final String UNDOING = "undoing";

    private static final Duration RETRY_DELAY = Duration.ofMillis(300);
    private static final Duration SERVING_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration VOTER_TIMEOUT = Duration.ofSeconds(30);

    private final JoinLeaveNodeOperations host;
    private final SelfRemovalRequest leaveNotice;
    private final CrashPoint crashes;
    private final MembershipJournal journal;
    private final ClusterDataDirectorySwitcher directories;

    ClusterJoinFinalizer(JoinLeaveNodeOperations host, NonMemberClient client, CrashPoint crashes) {
        this.host = host;
        this.leaveNotice = new SelfRemovalRequest(host, client);
        this.crashes = crashes;
        this.journal = new MembershipJournal(host.data());
        this.directories = new ClusterDataDirectorySwitcher(host.data());
    }

    /**
     * Starts the node in its new cluster and waits until it is a voter. Called once the {@link MembershipJournal} has
     * recorded that the node's cluster directory was replaced (step {@value JoinProcedure#SWAPPED}).
     */
    CompletionStage<Void> finish(Consumer<String> progress) {
        host.notice("this node is joining a cluster and does not vote yet. If this persists, run the "
                + "same \"xmpp cluster join\" again, or cancel the join with \"xmpp cluster remove\".");
        return new MembershipStepRunner(host.files(), crashes, progress)
                .then("join: open", "starting as a joining node", () -> host.start(ReplicatedLogFactory.Start.JOIN))
                .then(
                        "join: vote",
                        "waiting to become a voter in the cluster",
                        () -> host.catchUp(progress).report(vote(progress)))
                .then(
                        "join: serve",
                        "waiting until this node accepts connections",
                        () -> host.awaitServing(SERVING_TIMEOUT, progress))
                .then(
                        "join: row",
                        "",
                        () -> host.tables()
                                .commit(Change.of()
                                        .delete(
                                                MembershipMetadataTable.TABLE,
                                                MembershipMetadataTable.joiningKey(host.self()))
                                        .build()))
                .work("join: clean", "", directories::discardFormer)
                .work("join: done", "this node is a member and votes", () -> {
                    host.notice(null); // After a failed flush the journal is gone, so no later attempt would get here.
                    journal.clear();
                    LOG.info("joined the cluster as node={}", host.self());
                })
                .end();
    }

    private CompletionStage<Void> vote(Consumer<String> progress) throws IOException {
        // The previous release admits this one at any level. A voter that does not serve could cost it its quorum.
        if (host.hasMemberBelowOldestLevel()) {
            return abandon(
                    "this release needs feature level " + Cluster.OLDEST_LEVEL
                            + ", which the cluster reaches when each member runs " + Cluster.PREVIOUS_RELEASE
                            + " or is removed",
                    progress);
        }
        List<NodeId> seeds = seeds();
        return Retry.within(
                        host.timers(),
                        RETRY_DELAY,
                        VOTER_TIMEOUT,
                        () -> host.log().join(seeds).thenCompose(joined -> votes()),
                        failure -> !(failure instanceof MembershipException) && !areMembersIncompatible())
                .handleAsync(
                        (voting, failure) -> failure == null
                                ? CompletableFuture.<Void>completedStage(null)
                                : abandon(FailureCauses.describe(failure), progress),
                        host.files())
                .thenCompose(stage -> stage);
    }

    private CompletionStage<Void> votes() {
        boolean voting = host.log().status().members().stream()
                .anyMatch(member -> member.id().equals(host.self()) && member.voting());
        return voting
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(
                        new RetryLaterException("the cluster has not made this node a voter yet"));
    }

    /** Members of earlier releases admit any node, which then finds that it can form no link with them. */
    private boolean areMembersIncompatible() {
        List<ClusterStatus.Peer> others = host.status().peers().stream()
                .filter(peer -> !peer.id().equals(host.self()))
                .toList();
        return others.stream().anyMatch(peer -> peer.dialFailure() == DialFailure.INCOMPATIBLE)
                && others.stream().allMatch(peer -> peer.dialFailure() != null);
    }

    private CompletionStage<Void> abandon(String reason, Consumer<String> progress) {
        if (areMembersIncompatible()) {
            NodeId self = host.self();
            return rollBack(progress)
                    .thenCompose(undone -> MembershipStepRunner.refuse("joining failed: this node's release forms no "
                            + "cluster with that of the members. This node runs stand-alone as before. Upgrade the "
                            + "cluster, and join again. If a member lists this node, run \"xmpp cluster remove "
                            + self + "\" there."));
        }
        String addresses = " This node advertises " + host.cluster() + ", and the members "
                + host.status().peers().stream()
                        .filter(peer -> !peer.id().equals(host.self()))
                        .map(ClusterStatus.Peer::cluster)
                        .toList()
                + ". If a node cannot be reached there, open that port, or set its trestle.node.address and restart it.";
        CompletionStage<Void> undone;
        try {
            undone = cancel(progress);
        } catch (IOException unreadable) {
            undone = CompletableFuture.failedFuture(unreadable);
        }
        return undone.handle((rollBack, failure) -> failure == null
                        ? MembershipStepRunner.<Void>refuse("joining failed: " + reason
                                + ". The cluster has discarded this attempt, and this node runs stand-alone as before. "
                                + "Print a new token and try again." + addresses)
                        : MembershipStepRunner.<Void>refuse("joining failed: " + reason
                                + ", and no member confirmed that the attempt was discarded ("
                                + FailureCauses.describe(failure)
                                + "). This node refuses connections until it is a voter: run the same command again "
                                + "once the members can be reached, or cancel the join with \"xmpp cluster remove\"."
                                + addresses))
                .thenCompose(stage -> stage);
    }

    private List<NodeId> seeds() throws IOException {
        List<NodeId> seeds = new ArrayList<>();
        for (AdmissionProtocol.Member member : MemberListFile.read(directories.current)) {
            if (!member.id().equals(host.self())) {
                seeds.add(member.id());
            }
        }
        return seeds;
    }

    /** Asks the members to remove this node and then rolls the join back. Fails if no member confirms the removal. */
    CompletionStage<Void> cancel(Consumer<String> progress) throws IOException {
        return leaveNotice.send(seeds()).thenCompose(forgotten -> rollBack(progress));
    }

    /** Restores the state from before the join. */
    CompletionStage<Void> rollBack(Consumer<String> progress) {
        return new MembershipStepRunner(host.files(), crashes, progress)
                .then("join: stop again", "going back to the stand-alone node", host::stop)
                .work("join: undo", "", () -> {
                    journal.write(new MembershipJournal.Entry(MembershipJournal.Kind.JOIN, UNDOING, Map.of()));
                    directories.unswap(directories.former, crashes);
                })
                .work("join: undone", "", () -> {
                    DurableFiles.deleteTree(directories.next);
                    journal.clear();
                })
                .then("join: as before", "", () -> host.start(ReplicatedLogFactory.Start.RESUME))
                .work("join: told", "", () -> host.notice(null))
                .end();
    }
}
