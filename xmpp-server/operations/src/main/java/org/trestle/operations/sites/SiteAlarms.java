package org.trestle.operations.sites;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.SiteRecovery;
import org.trestle.cluster.api.SiteRecovery.FormerMember;
import org.trestle.xmpp.policy.ClusterWideSetting;

/**
 * Raises alarms for a layout that would not survive the loss of a site. They depend only on the layout, because a member
 * that is down has an alarm of its own.
 */
public record SiteAlarms(SiteAnalyzer analyzer, SiteRecovery recovery) implements AlarmTracker.Source {

    public static final String SITE_NOT_REDUNDANT = "siteNotRedundant";
    public static final String SITE_LABEL_MISSING = "siteLabelMissing";
    public static final String SITE_NOT_REJOINED = "siteNotRejoined";

    /** Whether an operator has accepted a layout that does not survive the loss of every site. */
    static final ClusterWideSetting<Boolean> REDUNDANCY_OPTIONAL = ClusterWideSetting.flag("site_redundancy_optional");

    private static final String ACCEPT = "; if this layout is deliberate, run \"site redundancy optional\"";

    @Override
    public List<Alarm> now() {
        Cluster cluster = analyzer.cluster();
        ClusterStatus status = cluster.status();
        if (status.fork() != null) {
            return List.of(); // The alarm for the two histories has the only useful remedy.
        }
        List<FormerMember> former = recovery.formerMembers();
        if (!former.isEmpty()) {
            return List.of(former.stream().allMatch(FormerMember::givenUp) ? givenUp(former) : notRejoined(former));
        }
        if (!cluster.serving() || status.voters() == 1) {
            return List.of();
        }
        List<Peer> unlabeled = Site.unlabeled(status);
        if (!unlabeled.isEmpty()) {
            return List.of(new Alarm(
                    SITE_LABEL_MISSING,
                    "nodes",
                    "error",
                    "some nodes have a site label, but not " + Site.names(unlabeled)
                            + ", so standbys and copies of files may be in the same site",
                    "set trestle.site on these nodes, and restart them one by one"));
        }
        return REDUNDANCY_OPTIONAL.isSet(cluster.tables())
                ? List.of()
                : analyzer.failuresIgnoringFiles(status).stream()
                        .flatMap(failure -> Stream.ofNullable(notRedundant(failure)))
                        .toList();
    }

    private static @Nullable Alarm notRedundant(SiteFailure failure) {
        Site site = failure.site();
        List<String> onlyHere = failure.services().stream()
                .filter(SiteFailure.Spread::isOnlyHere)
                .map(SiteFailure.Spread::name)
                .toList();
        Site.Outcome outcome = site.outcomeOfLayout();
        if (outcome == Site.Outcome.CONTINUES && onlyHere.isEmpty()) {
            return null;
        }
        String effect = outcome == Site.Outcome.CONTINUES
                ? "no " + String.join(" and no ", onlyHere) + " are left"
                : outcome.description();
        String remedy = switch (outcome) {
            case CONTINUES -> "add " + String.join(" and ", onlyHere) + " in another site";
            case TAKEOVER -> "give both sites the same number of nodes, and add a witness at a third location";
            case STOPS -> "add nodes in another site, so that no site has half of the voters";
        };
        return new Alarm(
                SITE_NOT_REDUNDANT,
                site.label(),
                "error",
                "if site " + site.label() + " fails, " + effect,
                remedy + ACCEPT);
    }

    private static Alarm givenUp(List<FormerMember> former) {
        boolean isRecovered = former.stream().allMatch(FormerMember::notified);
        String states = former.stream()
                .map(member -> member.name()
                        + (!isRecovered ? "" : member.fenced() ? " (has returned, and is fenced)" : " (not reached)"))
                .collect(Collectors.joining(", "));
        return isRecovered
                ? new Alarm(
                        SITE_NOT_REJOINED,
                        "nodes",
                        "connectFailure",
                        "after a forced recovery, these former members still have the old cluster's data: " + states,
                        "this cluster fences each one that it reaches; join it again with \"xmpp cluster invite\", or erase "
                                + "its disk and run \"site forget <name>\"")
                : new Alarm(
                        SITE_NOT_REJOINED,
                        "nodes",
                        "connectFailure",
                        "this node has left its cluster without a quorum, and these members may serve without it: "
                                + states,
                        "if they are lost, \"xmpp cluster fence\" shows how to keep them from serving; to leave their cluster "
                                + "working, join it again or run \"site forget <name>\"");
    }

    private static Alarm notRejoined(List<FormerMember> former) {
        String names = former.stream().map(FormerMember::name).collect(Collectors.joining(", "));
        return new Alarm(
                SITE_NOT_REJOINED,
                "nodes",
                "connectFailure",
                "after a takeover, these former members have not rejoined: " + names,
                "when their site is back, run \"site rejoin\" on one of them; \"site status\" shows which are fenced, and "
                        + "\"site forget <name>\" gives up a node or site that is permanently lost");
    }
}
