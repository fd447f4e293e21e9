package org.trestle.cluster.takeover;

import java.util.Collection;
import org.trestle.cluster.api.Placement;

/** What the members' reports say about the question whether another site has taken over while this node was out of service. */
enum TakeoverEvidence {
    /** A member is superseded, or a takeover is in progress. */
    TAKEN_OVER,
    /** Every member answers, or one of them vouches for the cluster. */
    RULED_OUT,
    /** A witness or another site answers. A silent member may still have taken over, and would then send a notice. */
    UNLIKELY,
    /** Only this node's own site answers. */
    UNKNOWN;

    /**
     * Evaluates the reports of the members that answered.
     *
     * @param others the number of other members
     */
    static TakeoverEvidence of(Placement own, int others, Collection<MemberReport> reports) {
        if (reports.stream().anyMatch(report -> report.superseded() || report.takeoverBy() != null)) {
            return TAKEN_OVER;
        }
        if (reports.size() == others || reports.stream().anyMatch(MemberReport::vouches)) {
            return RULED_OUT;
        }
        return reports.stream().anyMatch(report -> !report.placement().site().equals(own.site())) ? UNLIKELY : UNKNOWN;
    }
}
