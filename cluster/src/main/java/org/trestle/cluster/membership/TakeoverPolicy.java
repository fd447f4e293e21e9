package org.trestle.cluster.membership;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.SiteRecovery.Survivor;
import org.trestle.cluster.api.SiteRecovery.TakeoverPlan;
import org.trestle.cluster.log.LastEntry;
import org.trestle.cluster.takeover.MemberReport;

/** Decides from the members' reports whether this node's site may take over, and from which log. */
final class TakeoverPolicy {
    private TakeoverPolicy() {}

    /**
     * Returns the plan, or throws the refusal. Among equal logs, this node's own is chosen.
     *
     * @param reports the reports of the members that answered, including this node's
     */
    static TakeoverPlan plan(NodeId self, List<Peer> members, Map<NodeId, MemberReport> reports)
            throws MembershipException {
        String site = Objects.requireNonNull(reports.get(self)).placement().site();
        long votersAnswering = members.stream()
                .filter(member -> member.voting() && reports.containsKey(member.id()))
                .count();
        long voters = members.stream().filter(Peer::voting).count();
        if (reports.values().stream().anyMatch(MemberReport::superseded)) {
            throw new MembershipException("a takeover has already superseded this cluster. To join the new cluster, "
                    + "run \"trestle site rejoin\".");
        }
        if (reports.values().stream().anyMatch(report -> report.takeoverBy() != null)) {
            throw new MembershipException(
                    "a takeover is already in progress in this site; \"xmpp cluster status\" shows when it has finished.");
        }
        if (votersAnswering > voters / 2 || reports.values().stream().anyMatch(MemberReport::serving)) {
            throw new MembershipException("the cluster has a quorum (" + votersAnswering + " of " + voters
                    + " voters answer), so no takeover is needed. If this node does not serve, \"xmpp cluster status\" "
                    + "shows why.");
        }
        List<Survivor> survivors = new ArrayList<>();
        List<Peer> lost = new ArrayList<>();
        for (Peer member : members) {
            MemberReport report = reports.get(member.id());
            if (report == null && !member.up()) {
                lost.add(member);
            } else {
                survivors.add(survivor(site, member, report));
            }
        }
        if (site.isEmpty()) {
            throw new MembershipException(
                    "this node has no site label. Set trestle.site and restart it, or run the command on a node that has one.");
        }
        Survivor source = survivors.stream()
                .filter(survivor -> !survivor.member().placement().witness())
                .sorted(Comparator.comparing(survivor -> !survivor.member().id().equals(self)))
                .reduce((best, next) -> endOf(next).isNewerThan(endOf(best)) ? next : best)
                .orElseThrow(() -> new MembershipException("a witness cannot take over, because it has no store."));
        return new TakeoverPlan(site, source, survivors, lost);
    }

    private static Survivor survivor(String site, Peer member, @Nullable MemberReport report)
            throws MembershipException {
        Placement placement = report == null ? member.placement() : report.placement();
        if (!placement.witness() && !placement.site().equals(site)) {
            throw new MembershipException(MembershipPolicy.describe(member) + " is not in this site and still answers. "
                    + "Start enough nodes for a quorum; or stop that node, and repeat the command.");
        }
        LastEntry end = report == null ? null : report.log();
        if (end == null) {
            throw new MembershipException(
                    MembershipPolicy.describe(member) + " is running, but does not report how far "
                            + "its log reaches. Wait until it has started; or stop it, and repeat the command.");
        }
        return new Survivor(member, end.term(), end.index());
    }

    private static LastEntry endOf(Survivor survivor) {
        return new LastEntry(survivor.term(), survivor.index());
    }
}
