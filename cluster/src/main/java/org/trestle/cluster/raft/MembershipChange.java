package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.ConfigurationResponse;
import io.atomix.protocols.raft.protocol.JoinRequest;
import io.atomix.protocols.raft.protocol.LeaveRequest;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.protocol.ReconfigureRequest;
import io.atomix.protocols.raft.storage.system.Configuration;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.CatchUpMonitor;
import org.trestle.cluster.log.CatchUpProgress;

/**
 * Changes the Raft configuration: adds this node as a voter, or removes a member. Each step is retried until its effect
 * is observed. A response alone does not prove success, because Atomix updates its in-memory configuration before the
 * change is committed. Runs on the Raft thread.
 */
final class MembershipChange {
    private static final Logger LOG = LoggerFactory.getLogger(MembershipChange.class);
    private static final Duration RETRY_DELAY = Duration.ofMillis(50);
    /**
     * This node repeats its request for promotion to voter after this many checks in which the leader has not confirmed
     * the promotion.
     */
    private static final int MAX_UNCONFIRMED_CHECKS = 10;

    private static final int WAITS_PER_ANNOUNCEMENT = 10;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final RaftContext raft;
    private final RaftMessageSender link;
    private final Timers timers;
    private final Supplier<CatchUpProgress> progress;

    MembershipChange(RaftContext raft, RaftMessageSender link, Timers timers, Supplier<CatchUpProgress> progress) {
        this.progress = progress;
        this.raft = raft;
        this.link = link;
        this.timers = timers;
    }

    /** Joins through any of {@code seeds}. Completes when this node is a voter. */
    CompletableFuture<Void> join(Collection<NodeId> seeds) {
        Attempt attempt = new Attempt(seeds.stream().map(MemberIds::member).toList());
        new CatchUpMonitor(timers, progress, step -> {})
                .limit(
                        attempt.done,
                        TIMEOUT,
                        () -> new ClusterUnavailableException(
                                "the cluster has not admitted this node, which has made no progress for "
                                        + TIMEOUT.toSeconds() + " s"
                                        + (attempt.lastError == null ? "" : ": " + attempt.lastError)));
        raft.getThreadContext().execute(attempt::begin);
        return attempt.done;
    }

    /** Tells the leader that this node runs, because the leader retries absent members with increasing backoff. */
    void announce() {
        MemberId self = raft.getCluster().getMember().memberId();
        raft.getCluster().getMembers().stream()
                .map(RaftMember::memberId)
                .filter(member -> !member.equals(self))
                .forEach(member -> link.request(member, RaftMessageDispatcher.MEMBER_STARTED));
    }

    /** Removes {@code node}; completes when the configuration without it is committed. */
    CompletableFuture<Void> remove(NodeId node) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        long deadline = timers.nanos() + TIMEOUT.toNanos();
        raft.getThreadContext().execute(() -> leave(MemberIds.member(node), deadline, done));
        return done;
    }

    private void leave(MemberId node, long deadline, CompletableFuture<Void> done) {
        RaftMember leader = raft.getLeader();
        if (timers.nanos() - deadline > 0) {
            done.completeExceptionally(new ClusterUnavailableException(
                    "node " + node.id() + " was not removed: no quorum of the cluster answered"));
            return;
        }
        if (leader == null) {
            later(() -> leave(node, deadline, done));
            return;
        }
        LeaveRequest request = LeaveRequest.builder()
                .withMember(new DefaultRaftMember(node, RaftMember.Type.ACTIVE, Instant.EPOCH))
                .build();
        link.request(leader.memberId(), request)
                .whenCompleteAsync(
                        (envelope, error) -> {
                            if (error == null
                                    && envelope.message() instanceof RaftResponse response
                                    && response.status() == RaftResponse.Status.OK) {
                                left(node);
                                done.complete(null);
                            } else {
                                later(() -> leave(node, deadline, done));
                            }
                        },
                        raft.getThreadContext());
    }

    private void left(MemberId node) {
        if (node.equals(raft.getCluster().getMember().memberId())) {
            link.retire();
            raft.transition(RaftServer.Role.INACTIVE);
        }
    }

    private void later(Runnable task) {
        timers.after(RETRY_DELAY, () -> raft.getThreadContext().execute(task));
    }

    /** One attempt to join the cluster. */
    private final class Attempt {
        final CompletableFuture<Void> done = new CompletableFuture<>();
        final List<MemberId> seeds;

        int turn;
        int unconfirmedChecks;
        int waits;

        volatile @Nullable String lastError;

        Attempt(List<MemberId> seeds) {
            this.seeds = seeds;
        }

        void begin() {
            MemberId self = self();
            if (raft.getCluster().getConfiguration() == null) {
                List<RaftMember> members = new ArrayList<>();
                members.add(new DefaultRaftMember(self, RaftMember.Type.PROMOTABLE, Instant.now()));
                seeds.stream()
                        .filter(seed -> !seed.equals(self))
                        .forEach(seed ->
                                members.add(new DefaultRaftMember(seed, RaftMember.Type.ACTIVE, Instant.now())));
                raft.getCluster().configure(new Configuration(0, 0, System.currentTimeMillis(), members));
            }
            step();
        }

        private void step() {
            if (done.isDone()) {
                return;
            }
            if (link.retired()) {
                done.completeExceptionally(new IllegalStateException("node " + self().id()
                        + " was removed from this cluster and cannot come back with the same id"));
            } else if (!isMember()) {
                sendRequest(membership(), known -> step());
            } else if (!votes()) {
                promote();
            } else {
                verify();
            }
        }

        private void promote() {
            Configuration known = raft.getCluster().getConfiguration();
            // Request promotion to voter only after this node has applied the entry that added it to the cluster. A
            // voter that lags behind would delay every commit.
            if (raft.getLeader() == null || raft.getLastApplied() < known.index()) {
                awaitEntries();
                return;
            }
            become(RaftMember.Type.ACTIVE);
        }

        /**
         * After failed requests, the leader pauses for up to a minute unless it hears from the member. A voter ends that pause with its
         * pre-votes, but this node sends none yet.
         */
        private void awaitEntries() {
            if (++waits % WAITS_PER_ANNOUNCEMENT == 0) {
                announce();
            }
            later(this::step);
        }

        private void verify() {
            Configuration known = raft.getCluster().getConfiguration();
            boolean hasVotingRole =
                    raft.getRole() == RaftServer.Role.FOLLOWER || raft.getRole() == RaftServer.Role.LEADER;
            RaftMember leader = raft.getLeader();
            if (!hasVotingRole || leader == null || raft.getLastApplied() < known.index()) {
                awaitEntries();
                return;
            }
            link.request(leader.memberId(), RaftMessageDispatcher.VOTERS)
                    .whenCompleteAsync(
                            (envelope, error) -> {
                                if (error != null || !(envelope.message() instanceof String voters)) {
                                    later(this::step);
                                } else if (List.of(voters.split(" ")).contains(self().id())) {
                                    LOG.info("joined the cluster: node={} votes, voters={}", self().id(), voters);
                                    done.complete(null);
                                } else {
                                    promotionUnconfirmed();
                                }
                            },
                            raft.getThreadContext());
        }

        /**
         * Handles the case in which the leader does not list this node as a voter. Either the promotion is not
         * committed yet, or it was lost when the leader changed.
         */
        private void promotionUnconfirmed() {
            if (++unconfirmedChecks % MAX_UNCONFIRMED_CHECKS != 0) {
                later(this::step);
                return;
            }
            LOG.warn("the promotion of node={} to voter is not committed; requesting it again", self().id());
            become(RaftMember.Type.PROMOTABLE);
        }

        /**
         * Asks the leader to change this node's member type. The request must state the index and term of the current
         * Raft configuration, so this method first sends a join request and takes both values from the response. This
         * node's own copy of the configuration may have the wrong term, because a leader labels the configurations that
         * it sends to followers with its own term.
         */
        private void become(RaftMember.Type type) {
            sendRequest(
                    membership(),
                    known -> sendRequest(
                            ReconfigureRequest.builder()
                                    .withIndex(known.index())
                                    .withTerm(known.term())
                                    .withMember(new DefaultRaftMember(self(), type, Instant.now()))
                                    .build(),
                            changed -> step()));
        }

        private JoinRequest membership() {
            return JoinRequest.builder()
                    .withMember(new DefaultRaftMember(self(), RaftMember.Type.PROMOTABLE, Instant.now()))
                    .build();
        }

        private MemberId self() {
            return raft.getCluster().getMember().memberId();
        }

        private boolean isMember() {
            Configuration known = raft.getCluster().getConfiguration();
            return known.index() > 0
                    && known.members().stream()
                            .anyMatch(member -> member.memberId().equals(self()));
        }

        private boolean votes() {
            return raft.getCluster().getConfiguration().members().stream()
                    .anyMatch(member -> member.memberId().equals(self()) && member.getType() == RaftMember.Type.ACTIVE);
        }

        private void sendRequest(Object request, Consumer<ConfigurationResponse> next) {
            RaftMember leader = raft.getLeader();
            MemberId target =
                    leader != null && turn % 2 == 0 ? leader.memberId() : seeds.get((turn / 2) % seeds.size());
            turn++;
            link.request(target, request)
                    .whenCompleteAsync(
                            (envelope, error) -> {
                                if (error == null
                                        && envelope.message() instanceof ConfigurationResponse response
                                        && response.status() == RaftResponse.Status.OK) {
                                    turn = 0;
                                    raft.getCluster()
                                            .configure(new Configuration(
                                                    response.index(),
                                                    response.term(),
                                                    response.timestamp(),
                                                    response.members()));
                                    next.accept(response);
                                } else {
                                    lastError = error == null ? "refused by " + target.id() : error.getMessage();
                                    later(this::step);
                                }
                            },
                            raft.getThreadContext());
        }
    }
}
