package org.trestle.cluster.membership;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Backoff;
import org.trestle.cluster.formation.ConfiguredPeers;
import org.trestle.cluster.formation.FormationPolicy;
import org.trestle.cluster.formation.PeerState;
import org.trestle.cluster.formation.PeerState.Stage;
import org.trestle.cluster.formation.PeerSurvey;
import org.trestle.cluster.pki.ClusterSecret;

/**
 * Makes this node a member of the cluster that its configuration names, by carrying out the decisions of the
 * {@link FormationPolicy}. It runs from the node's start until the node first serves, so it does not undo an operator's
 * removal of a running node. Each round runs on the file I/O thread.
 */
public final class ClusterFormation implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterFormation.class);

    /** With this pause for each listed node, the surveys use half of the connections that a node allows to non-members. */
    private static final Duration SURVEY_PAUSE_PER_PEER = Duration.ofSeconds(1);

    private static final Duration LOCAL_CHECK_INTERVAL = Duration.ofMillis(250);
    private static final Backoff JOIN_BACKOFF = new Backoff(Duration.ofMillis(500), Duration.ofSeconds(20));

    private final JoinLeaveNodeOperations host;
    private final MembershipCommands commands;
    private final ConfiguredPeers peers;
    private final PeerDiscovery discovery;
    private volatile @Nullable PeerSurvey lastSurvey;
    private volatile boolean closed;
    private String lastReason = "";
    private int joinAttempts;

    public ClusterFormation(
            JoinLeaveNodeOperations host, MembershipCommands commands, NonMemberClient client, ConfiguredPeers peers) {
        this.host = host;
        this.commands = commands;
        this.peers = peers;
        this.discovery = new PeerDiscovery(host, client, peers, commands::isBusy);
    }

    public PeerDiscovery discovery() {
        return discovery;
    }

    /** Starts the rounds. Called once the node's log is open. */
    public void start() {
        schedule(Duration.ZERO);
    }

    /**
     * Fails if this node waits for a cluster that exists or is being created, so that an operator's command does not create
     * a second one. It runs within that command, during which this node reports {@link Stage#JOINING}. Of two nodes that
     * run the command at once, at least one therefore sees the other.
     */
    public CompletionStage<Void> requireNoCluster() {
        if (!host.status().awaitsCluster()) {
            return CompletableFuture.completedFuture(null);
        }
        try {
            return discovery.survey(discovery.ownState(), peers.secret().read()).thenCompose(this::requireNoClusterIn);
        } catch (IOException unreadable) {
            return requireNoClusterIn(null); // The peers cannot be asked, so they count as silent.
        }
    }

    private CompletionStage<Void> requireNoClusterIn(@Nullable PeerSurvey current) {
        PeerSurvey.Answer member = Stream.concat(Stream.ofNullable(current), Stream.ofNullable(lastSurvey))
                .flatMap(survey -> survey.matching(PeerState::isMember).stream())
                .findFirst()
                .orElse(null);
        if (member != null) {
            return MembershipStepRunner.refuse(
                    "the cluster of this node (trestle.cluster.peers) exists at " + member.address()
                            + ", and this command would create a second one. \"xmpp cluster status\" says why this node has not joined it.");
        }
        List<PeerSurvey.Answer> rivals = current == null
                ? List.of()
                : current.matching(state -> state.stage() == Stage.JOINING
                        && state.process() != current.own().process());
        return rivals.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : MembershipStepRunner.refuse("the node at " + rivals.get(0).address()
                        + " is creating or joining a cluster at this moment. Run this command on one node only.");
    }

    private void schedule(Duration pause) {
        host.timers().after(pause, () -> {
            if (!closed) {
                CompletableFuture.supplyAsync(this::round, host.files())
                        .thenCompose(round -> round)
                        .exceptionallyAsync(failure -> waitFor(FailureCauses.describe(failure)), host.files())
                        .thenAccept(this::schedule);
            }
        });
    }

    /** Completes with the pause before the next round. */
    private CompletionStage<Duration> round() {
        try {
            if (commands.isBusy()) {
                return CompletableFuture.completedFuture(LOCAL_CHECK_INTERVAL);
            }
            PeerState own = discovery.ownState();
            if (own.stage() == Stage.SERVING && JoinProcedure.hasSwapped(new MembershipJournal(host.data()).read())) {
                return commands.resume().thenApply(finished -> Duration.ZERO);
            }
            if (own.stage() == Stage.SERVING || own.stage() == Stage.LEFT) {
                close();
            }
            if (closed || own.stage() == Stage.STARTING || (own.stage() == Stage.NO_QUORUM && !commands.wasRemoved())) {
                return CompletableFuture.completedFuture(LOCAL_CHECK_INTERVAL);
            }
            ClusterSecret secret = peers.secret().read();
            return discovery.survey(own, secret).thenComposeAsync(survey -> act(survey, secret), host.files());
        } catch (IOException unreadable) {
            return MembershipStepRunner.refuse(String.valueOf(unreadable.getMessage()));
        }
    }

    private CompletionStage<Duration> act(PeerSurvey survey, ClusterSecret secret) {
        if (closed || commands.isBusy() || !discovery.ownState().equals(survey.own())) {
            return CompletableFuture.completedFuture(LOCAL_CHECK_INTERVAL); // An operator's command has intervened.
        }
        FormationPolicy.Decision decision = FormationPolicy.decide(survey, lastSurvey, peers.allowsNew());
        lastSurvey = survey;
        advertiseOwnEntry(survey);
        return switch (decision) {
            case FormationPolicy.Wait wait -> CompletableFuture.completedFuture(waitFor(wait.reason()));
            case FormationPolicy.Join join ->
                join(join.members().get(joinAttempts % join.members().size()), survey.own(), secret);
            case FormationPolicy.Create _ -> create();
            case FormationPolicy.Confirm _ -> CompletableFuture.completedFuture(LOCAL_CHECK_INTERVAL);
        };
    }

    private CompletionStage<Duration> create() {
        try {
            peers.secret().checkForNewCluster();
        } catch (IOException refused) {
            return CompletableFuture.completedFuture(waitFor(String.valueOf(refused.getMessage())));
        }
        return commands.initialize(LOG::info).thenApply(created -> Duration.ZERO);
    }

    /**
     * Prefers the listed address, which the peers can reach, to the one that this host would choose. The exception is a
     * node whose predecessor joined by hand under the latter, because a node replaces only the member with its address.
     */
    private void advertiseOwnEntry(PeerSurvey survey) {
        NodeAddress entry = survey.ownEntry();
        if (entry == null || !peers.advertisesListedAddress()) {
            return;
        }
        NodeAddress automatic = new NodeAddress(host.client().host(), entry.port());
        try {
            host.advertise(survey.hasMemberAt(automatic) && !survey.hasMemberAt(entry) ? automatic : entry);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private CompletionStage<Duration> join(PeerSurvey.Answer member, PeerState own, ClusterSecret secret) {
        if (own.isMember() && !own.ca().equals(member.state().ca())) {
            return MembershipStepRunner.refuse(
                    "this node was removed from another cluster than that of " + member.address()
                            + ". To discard its data, use \"xmpp cluster invite\" there and \"xmpp cluster join\" here");
        }
        boolean isRetry = joinAttempts > 0;
        Duration pause = surveyPause().plus(JOIN_BACKOFF.pause(joinAttempts++));
        if (!isRetry) {
            waitFor("it is joining through " + member.address());
        }
        return commands.join(
                        member.address(),
                        new JoinCredential.Shared(secret, member.state().ca()),
                        isRetry ? LOG::debug : LOG::info)
                .handleAsync(
                        (joined, failure) -> {
                            if (failure == null) {
                                return LOCAL_CHECK_INTERVAL;
                            }
                            waitFor("it could not join, and will retry: " + FailureCauses.describe(failure));
                            return pause;
                        },
                        host.files());
    }

    /** Reports the reason, and returns the pause before the next survey. */
    private Duration waitFor(String reason) {
        if (!closed && !reason.equals(lastReason)) {
            lastReason = reason;
            host.waitingReason(reason);
            LOG.info("this node waits for its cluster: {}", reason);
        }
        return surveyPause();
    }

    private Duration surveyPause() {
        return SURVEY_PAUSE_PER_PEER.multipliedBy(peers.addresses().size());
    }

    @Override
    public void close() {
        closed = true;
    }
}
