package org.trestle.cluster.liveness;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Backoff;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.BrokenLink;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.StandbyAssignment;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Takes this node out of service while it cannot exchange data with another one that serves, although both have a quorum.
 * Their clients could not reach each other.
 *
 * <p>The node reports the findings of its {@link LinkProber}, and the leader's {@link BrokenLinkArbiter} tells one end
 * of the link that it must withdraw. That node fences itself, is declared lost, and keeps voting. It returns when the
 * link has worked for a while, or when the other end no longer serves. The public methods are thread-safe, and everything
 * else runs on the control executor.
 */
public final class BrokenLinkHandler {
    private static final Logger LOG = LoggerFactory.getLogger(BrokenLinkHandler.class);
    private static final String SUBJECT = "link-report";

    /** For how long a link must work before this node returns. The time grows, so that an unstable link causes no flapping. */
    private static final Backoff PROBATION = new Backoff(Duration.ofSeconds(5), Duration.ofMinutes(5));

    /** After this time in service, earlier withdrawals no longer lengthen the probation. */
    private static final Duration STABLE_TIME = Duration.ofMinutes(10);

    /** A member counts as heard for this long. A leader hears its followers more often, even in an idle cluster. */
    private static final Duration HEARD_WITHIN = Duration.ofMillis(500);

    /** If no end of a link has withdrawn after this many leases, delivery continues without the standby behind it. */
    private static final int MAX_LEASES_FOR_REPAIR = 4;

    /** A serving member because of which this node is out of service. */
    private static final class Rival {
        Duration linkWorksFor = Duration.ZERO;
        /** The time since any member has heard from it. */
        Duration silentFor = Duration.ZERO;
    }

    private final PeerTransport transport;
    private final ReplicatedLog log;
    private final MemberEpochView members;
    private final Liveness liveness;
    private final Duration lease;
    private final Executor loop;
    private final LeaderResignation resignation;
    private final LinkProber prober;
    private final BrokenLinkArbiter arbiter;
    private final Map<NodeId, Rival> rivals = new TreeMap<>();
    private final Set<NodeId> answeringReports = new HashSet<>();
    private volatile List<BrokenLink> brokenLinks = List.of();
    private volatile Map<NodeId, Duration> failingLinks = Map.of();
    private long epochToEnd;
    private int earlierWithdrawals;
    private Duration inServiceFor = STABLE_TIME;
    private boolean hasReported;

    /** @param suspendRaft receives whether this node's Raft traffic is to be dropped */
    public BrokenLinkHandler(
            PeerTransport transport,
            ReplicatedLog log,
            MemberEpochView members,
            StandbyAssignment standbys,
            Liveness liveness,
            Timers timers,
            Executor loop,
            Consumer<Boolean> suspendRaft) {
        this.transport = transport;
        this.log = log;
        this.members = members;
        this.liveness = liveness;
        this.lease = liveness.timing().lease();
        this.loop = loop;
        resignation = new LeaderResignation(log, suspendRaft);
        prober = new LinkProber(transport, members, liveness.timing(), loop);
        arbiter = new BrokenLinkArbiter(transport.self(), members, standbys, liveness.timing(), timers);
        transport.handle(
                SUBJECT,
                (from, body) -> CompletableFuture.supplyAsync(
                        () -> {
                            receive(from, LinkReport.decode(body));
                            return reportFor(from).encode();
                        },
                        loop));
        liveness.onPingRound(this::round);
    }

    private void round(Duration interval) {
        prober.round(interval);
        failingLinks = prober.failing();
        arbiter.round(interval);
        if (rivals.isEmpty()) {
            inServiceFor = inServiceFor.plus(interval);
        } else {
            checkRivals(interval);
        }
        avoidLeadership();
        answeringReports.retainAll(members.members());
        boolean matters = links().keySet().stream().anyMatch(member -> members.isUp(member) || isHeard(member, lease));
        if (matters || hasReported) {
            members.members().forEach(this::exchangeReports);
        }
        hasReported = matters;
        brokenLinks = arbiter.brokenLinks();
    }

    private Map<NodeId, LinkReport.Link> links() {
        Map<NodeId, LinkReport.Link> links = new TreeMap<>();
        for (NodeId rival : rivals.keySet()) {
            links.put(rival, new LinkReport.Link(BrokenLink.Fault.UNSTABLE, Duration.ZERO, true));
        }
        prober.failing()
                .forEach((member, time) ->
                        links.put(member, new LinkReport.Link(diagnose(member), time, rivals.containsKey(member))));
        return links;
    }

    private BrokenLink.Fault diagnose(NodeId member) {
        if (!isHeard(member, lease)) {
            return BrokenLink.Fault.NO_PACKETS;
        }
        return prober.isUnanswered(member) && answeringReports.contains(member)
                ? BrokenLink.Fault.NO_LARGE_PACKETS
                : BrokenLink.Fault.ONE_DIRECTION;
    }

    private LinkReport reportFor(NodeId recipient) {
        // A witness leads only for a moment, and its successor could choose differently.
        boolean decides = isElected() && liveness.serving() && !members.isWitness(transport.self());
        long withdrawnEpoch = liveness.withdrawnEpoch();
        return new LinkReport(
                links(),
                members.members().stream()
                        .filter(member -> member.equals(transport.self()) || isHeard(member, HEARD_WITHIN))
                        .toList(),
                // A node that gets no entries may know its latest epoch only from the leader.
                withdrawnEpoch == Liveness.NONE ? Liveness.NONE : Math.max(withdrawnEpoch, epochToEnd),
                decides ? arbiter.decide(recipient) : Liveness.NONE);
    }

    /** Completes with the member's report. */
    private CompletionStage<LinkReport> exchangeReports(NodeId member) {
        LinkReport own = reportFor(member);
        CompletionStage<LinkReport> answer = member.equals(transport.self())
                ? CompletableFuture.completedFuture(own)
                : transport
                        .request(member, SUBJECT, own.encode(), lease.dividedBy(2))
                        .thenApply(LinkReport::decode);
        return answer.whenCompleteAsync(
                (report, failure) -> {
                    if (failure == null) {
                        answeringReports.add(member);
                        receive(member, report);
                    } else {
                        answeringReports.remove(member);
                    }
                },
                loop);
    }

    private boolean isHeard(NodeId member, Duration within) {
        Duration silence = liveness.sinceHeard(member);
        return silence != null && silence.compareTo(within) < 0;
    }

    private void receive(NodeId from, LinkReport report) {
        arbiter.record(from, report);
        brokenLinks = arbiter.brokenLinks();
        if (report.withdrawnEpoch() != Liveness.NONE) {
            liveness.recordWithdrawal(from, report.withdrawnEpoch());
        }
        rivals.forEach((member, rival) -> {
            if (report.heard().contains(member)) {
                rival.silentFor = Duration.ZERO;
            }
        });
        boolean wasInService = rivals.isEmpty();
        if (wasInService && !isCurrent(report.epochToEnd())) {
            return;
        }
        epochToEnd = Math.max(epochToEnd, report.epochToEnd());
        prober.failing().forEach((member, time) -> {
            if (time.compareTo(lease) >= 0 && serves(member) && report.heard().contains(member)) {
                rivals.putIfAbsent(member, new Rival());
            }
        });
        if (wasInService && !rivals.isEmpty()) {
            withdraw();
        }
    }

    private boolean isCurrent(long epoch) {
        return epoch != Liveness.NONE && !members.ended(transport.self(), epoch);
    }

    private boolean serves(NodeId member) {
        return members.isUp(member) && !members.isWitness(member);
    }

    private void withdraw() {
        earlierWithdrawals = inServiceFor.compareTo(STABLE_TIME) < 0 ? earlierWithdrawals + 1 : 0;
        inServiceFor = Duration.ZERO;
        liveness.withdraw(NodeDownReason.LINK_BROKEN, true);
        avoidLeadership();
        members.members().forEach(this::exchangeReports);
        LOG.warn(
                "fenced: this node cannot exchange data with {}; it leaves its clients to the other nodes until that"
                        + " has worked for {} s; check the firewalls, the routes and the MTU",
                rivals.keySet(),
                PROBATION.pause(earlierWithdrawals).toSeconds());
    }

    private void checkRivals(Duration interval) {
        Set<NodeId> failing = prober.failing().keySet();
        rivals.forEach((member, rival) -> {
            rival.linkWorksFor = failing.contains(member) ? Duration.ZERO : rival.linkWorksFor.plus(interval);
            rival.silentFor = rival.silentFor.plus(interval);
        });
        rivals.entrySet()
                .removeIf(each -> !serves(each.getKey())
                        || each.getValue().silentFor.compareTo(lease) > 0
                        || each.getValue().linkWorksFor.compareTo(PROBATION.pause(earlierWithdrawals)) >= 0);
        if (rivals.isEmpty()) {
            LOG.info("this node reaches all nodes that serve, and accepts clients again");
            liveness.withdraw(NodeDownReason.LINK_BROKEN, false);
        }
    }

    /** A node that is out of service must not lead, because a member that serves would get no entries. */
    private void avoidLeadership() {
        resignation.round(isElected() && (!rivals.isEmpty() || cannotCommitFirstEntry()));
    }

    /** Includes a leader that has not committed its first entry, which a broken link may prevent forever. */
    private boolean isElected() {
        return transport.self().equals(log.status().leader());
    }

    /** Votes and heartbeats are small, so a wrong MTU neither prevents an election nor ends the term. */
    private boolean cannotCommitFirstEntry() {
        LogStatus status = log.status();
        if (status.leading()) {
            return false;
        }
        List<LogStatus.Member> voters =
                status.members().stream().filter(LogStatus.Member::voting).toList();
        long reachable = voters.stream()
                .filter(voter ->
                        failingLinks.getOrDefault(voter.id(), Duration.ZERO).compareTo(lease.multipliedBy(2)) < 0)
                .count();
        return reachable <= voters.size() / 2;
    }

    /** See {@link org.trestle.cluster.api.Cluster#mayContinueWithout}. */
    public CompletionStage<Boolean> mayContinueWithout(NodeId standby) {
        return CompletableFuture.completedFuture(standby).thenComposeAsync(this::isFaultOfStandby, loop);
    }

    private CompletionStage<Boolean> isFaultOfStandby(NodeId standby) {
        Duration failingFor = prober.failing().getOrDefault(standby, Duration.ZERO);
        if ((failingFor.isZero() && isHeard(standby, HEARD_WITHIN))
                || failingFor.compareTo(lease.multipliedBy(MAX_LEASES_FOR_REPAIR)) > 0) {
            return CompletableFuture.completedFuture(true);
        }
        NodeId leader = log.status().leader();
        return leader == null
                ? CompletableFuture.completedFuture(false)
                : exchangeReports(leader)
                        .handle((answer, failure) ->
                                failure == null && !answer.heard().contains(standby));
    }

    /** See {@link org.trestle.cluster.api.Cluster#isLinkImpaired}. */
    public boolean isLinkImpaired(NodeId member) {
        return failingLinks.containsKey(member) && isHeard(member, HEARD_WITHIN);
    }

    /** Returns the broken links that this node knows of. */
    public List<BrokenLink> brokenLinks() {
        return brokenLinks;
    }

    /** Returns whether a member has reported that it is out of service because of a link. */
    public boolean isWithdrawn(NodeId member) {
        return brokenLinks.stream()
                .anyMatch(link -> link.withdrawn() && link.node().equals(member));
    }
}
