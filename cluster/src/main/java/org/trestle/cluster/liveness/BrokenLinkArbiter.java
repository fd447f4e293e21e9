package org.trestle.cluster.liveness;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.BrokenLink;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.StandbyAssignment;

/**
 * Collects the members' {@link LinkReport}s and, on the leader, chooses which end of a broken link gives up its clients.
 *
 * <p>A link counts as broken only after <em>both</em> ends have reported it for one and a half leases. A member that is
 * down, paused or isolated reports nothing, and one that has just returned gets that time to connect. Confined to the
 * control executor.
 *
 * <p>The leader chooses the node with more broken links, and otherwise a follower, preferably one that is draining or outside its own site. A
 * broken link to a witness only raises the alarm.
 */
final class BrokenLinkArbiter {
    /** The latest report of a member. */
    private static final class Reporter {
        /** For how long each of its links has been reported by both ends, while both were up. */
        final Map<NodeId, Duration> confirmedFor = new TreeMap<>();

        LinkReport report = LinkReport.EMPTY;
        long receivedNanos;
        /** The epoch for which {@link #confirmedFor} counts. A member that begins another has just regained its quorum. */
        long epoch;
        /** The epoch that this node has told the member to end. The choice stands, so that both ends never withdraw. */
        long epochToEnd;
    }

    private final NodeId self;
    private final MemberEpochView members;
    private final StandbyAssignment standbys;
    private final Timers timers;
    private final Duration reportValidity;
    private final Duration timeout;
    private final Map<NodeId, Reporter> reporters = new TreeMap<>();

    BrokenLinkArbiter(
            NodeId self, MemberEpochView members, StandbyAssignment standbys, LeaseTiming lease, Timers timers) {
        this.self = self;
        this.members = members;
        this.standbys = standbys;
        this.timers = timers;
        reportValidity = lease.lease().dividedBy(2);
        timeout = lease.lease().multipliedBy(3).dividedBy(2);
    }

    void record(NodeId member, LinkReport report) {
        Reporter reporter = reporters.computeIfAbsent(member, first -> new Reporter());
        reporter.report = report;
        reporter.receivedNanos = timers.nanos();
    }

    void round(Duration interval) {
        long now = timers.nanos();
        reporters.values().removeIf(each -> now - each.receivedNanos > reportValidity.toNanos());
        reporters.forEach((member, reporter) -> {
            List<NodeId> peers = reporter.report.links().keySet().stream()
                    .filter(peer -> members.isUp(member)
                            && members.isUp(peer)
                            && !failingFor(member, peer).isZero()
                            && !failingFor(peer, member).isZero())
                    .toList();
            reporter.confirmedFor.keySet().retainAll(reporter.epoch == members.epoch(member) ? peers : List.of());
            reporter.epoch = members.epoch(member);
            peers.forEach(peer -> reporter.confirmedFor.merge(peer, interval, Duration::plus));
            if (peers.isEmpty()) {
                reporter.epochToEnd = Liveness.NONE;
            }
        });
    }

    private Duration failingFor(NodeId member, NodeId peer) {
        Reporter reporter = reporters.get(member);
        return reporter == null ? Duration.ZERO : reporter.report.failingFor(peer);
    }

    private Map<NodeId, Duration> confirmedLinksOf(NodeId member) {
        Reporter reporter = reporters.get(member);
        return reporter == null ? Map.of() : reporter.confirmedFor;
    }

    private boolean isBroken(NodeId member, NodeId peer) {
        return Stream.of(
                        confirmedLinksOf(member).getOrDefault(peer, Duration.ZERO),
                        failingFor(member, peer),
                        failingFor(peer, member))
                .allMatch(time -> time.compareTo(timeout) >= 0);
    }

    /** If either end has just regained its quorum, the link may have recovered with it. */
    private boolean isBrokenInCurrentEpoch(NodeId member, NodeId peer) {
        Reporter reporter = reporters.get(member);
        return reporter != null && reporter.epoch == members.epoch(member) && isBroken(member, peer);
    }

    /** Returns the epoch that the member must end, or 0 if it may keep its clients. Only the leader may call this. */
    long decide(NodeId member) {
        Reporter reporter = reporters.get(member);
        if (reporter == null || !members.isUp(member) || members.isWitness(member)) {
            return Liveness.NONE;
        }
        boolean isChosen = survivors().stream()
                .anyMatch(peer -> isBrokenInCurrentEpoch(member, peer) && isBrokenInCurrentEpoch(peer, member));
        if (!isLeaving(member) && !isChosen) {
            return Liveness.NONE;
        }
        reporter.epochToEnd = members.epoch(member);
        return reporter.epochToEnd;
    }

    private boolean isLeaving(NodeId member) {
        Reporter reporter = reporters.get(member);
        return reporter != null && (reporter.report.isWithdrawn() || reporter.epochToEnd == members.epoch(member));
    }

    /** Returns the reporting members that keep their clients. They all reach each other. */
    private List<NodeId> survivors() {
        List<NodeId> survivors = new ArrayList<>();
        reporters.keySet().stream()
                .filter(member -> members.isUp(member) && !members.isWitness(member) && !isLeaving(member))
                .sorted(preference())
                .forEachOrdered(member -> {
                    if (survivors.stream().noneMatch(confirmedLinksOf(member)::containsKey)) {
                        survivors.add(member);
                    }
                });
        return survivors;
    }

    /**
     * Puts the member first that should rather keep its clients: the one with fewer failing links, the leader, one in
     * the leader's site, one that is not draining, one whose newest sessions have no replica, and the one that has served
     * for longer.
     */
    private Comparator<NodeId> preference() {
        return Comparator.comparingInt(
                        (NodeId member) -> confirmedLinksOf(member).size())
                .thenComparing(member -> !member.equals(self))
                .thenComparing(member -> !members.siteOf(member).equals(members.siteOf(self)))
                .thenComparing(member -> !standbys.acceptsReplicas(member))
                .thenComparing(this::reachesStandby)
                .thenComparingLong(members::epoch);
    }

    private boolean reachesStandby(NodeId member) {
        NodeId standby = standbys.standbyOf(member);
        return standby != null && failingFor(member, standby).isZero();
    }

    /** Returns each link that is broken, or keeps a member out of service, once. */
    List<BrokenLink> brokenLinks() {
        List<BrokenLink> broken = new ArrayList<>();
        reporters.forEach((member, reporter) -> reporter.report.links().forEach((peer, link) -> {
            if (link.causesWithdrawal() || (member.compareTo(peer) < 0 && isBroken(member, peer) && !isLeaving(peer))) {
                broken.add(new BrokenLink(member, peer, link.fault(), link.causesWithdrawal()));
            }
        }));
        return List.copyOf(broken);
    }
}
