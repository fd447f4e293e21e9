package org.trestle.operations.sites;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.HistoryFork;
import org.trestle.cluster.api.SiteRecovery.FormerMember;
import org.trestle.operations.sites.SiteFailure.Effect;
import org.trestle.operations.sites.SiteFailure.Spread;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/**
 * The output of {@code site status}.
 *
 * @param preferred the site that should have the leader, or an empty string
 * @param drained the sites that an operator has drained
 */
record SiteReport(
        ClusterStatus status,
        List<SiteFailure> failures,
        String preferred,
        boolean redundancyRequired,
        List<String> drained,
        List<FormerMember> former) {

    private static final OutputFields<Effect> EFFECT =
            OutputFields.of(fields -> fields.with("subject", OutputSchema.TEXT, Effect::subject)
                    .with("survives", OutputSchema.FLAG, Effect::survives)
                    .with("words", OutputSchema.TEXT, Effect::description));

    private static final OutputFields<Spread> SPREAD =
            OutputFields.of(fields -> fields.with("here", OutputSchema.NUMBER, Spread::here)
                    .with("elsewhere", OutputSchema.NUMBER, Spread::elsewhere)
                    .with("left", OutputSchema.NUMBER, Spread::left));

    private static final OutputFields<SiteFailure> FAILURE = OutputFields.of(fields -> fields.with(
                    "outcome",
                    OutputSchema.TEXT,
                    failure -> failure.site().outcome().jsonName())
            .with("survives", OutputSchema.FLAG, SiteFailure::survives)
            .with("votersLeft", OutputSchema.NUMBER, failure -> failure.site().votersLeft())
            .with("votersNeeded", OutputSchema.NUMBER, failure -> failure.site().quorum())
            .with("nodesWithoutRemoteStandby", OutputSchema.list(OutputSchema.TEXT), SiteFailure::withoutRemoteStandby)
            .with("filesOnlyHere", OutputSchema.NUMBER, SiteFailure::filesOnlyHere)
            .with("relays", SPREAD, SiteFailure::relays)
            .with("edges", SPREAD, SiteFailure::edges)
            .with("bridges", SPREAD, SiteFailure::bridges)
            .with("effects", OutputSchema.list(EFFECT), SiteFailure::effects));

    private static final OutputFields<Peer> MEMBER =
            OutputFields.of(fields -> fields.with("name", OutputSchema.TEXT, Peer::name)
                    .with("witness", OutputSchema.FLAG, peer -> peer.placement().witness())
                    .with("up", OutputSchema.FLAG, Peer::up));

    private record Entry(SiteFailure failure, boolean drained) {}

    private static final OutputFields<Entry> SITE = OutputFields.of(fields -> fields.with(
                    "site", OutputSchema.TEXT, entry -> entry.failure().site().label())
            .with(
                    "members",
                    OutputSchema.list(MEMBER),
                    entry -> entry.failure().site().members())
            .with("drained", OutputSchema.FLAG, Entry::drained)
            .with("roundTripMicros", OutputSchema.NUMBER, entry -> {
                Duration roundTrip = entry.failure().site().roundTrip();
                return roundTrip == null ? null : roundTrip.toNanos() / 1000;
            })
            .with("ifItFails", FAILURE, Entry::failure));

    private static final OutputFields<FormerMember> FORMER = OutputFields.of(fields -> fields.with(
                    "name", OutputSchema.TEXT, FormerMember::name)
            .with("address", OutputSchema.TEXT, FormerMember::address)
            .with("site", OutputSchema.TEXT, member -> member.placement().site())
            .with("fenced", OutputSchema.FLAG, FormerMember::fenced));

    static final OutputFields<SiteReport> FIELDS = OutputFields.of(fields -> fields.with(
                    "sites", OutputSchema.list(SITE), SiteReport::entries)
            .with("unlabeled", OutputSchema.list(MEMBER), SiteReport::unlabeled)
            .with("preferred", OutputSchema.TEXT, report -> report.preferred().isEmpty() ? null : report.preferred())
            .with("redundancyRequired", OutputSchema.FLAG, SiteReport::redundancyRequired)
            .with("formerMembers", OutputSchema.list(FORMER), SiteReport::former)
            .with("notice", OutputSchema.TEXT, report -> report.status().notice())
            .withText(SiteReport::text));

    private List<Entry> entries() {
        return failures.stream()
                .map(failure ->
                        new Entry(failure, drained.contains(failure.site().label())))
                .toList();
    }

    private List<Peer> unlabeled() {
        return status.peers().stream()
                .filter(peer -> peer.placement().site().isEmpty())
                .toList();
    }

    private String condition(FormerMember member) {
        HistoryFork fork = status.fork();
        if (fork != null && fork.other().names().contains(member.name())) {
            return "has taken over too, and belongs to another cluster";
        }
        if (!status.clustered()) {
            return "not fenced, because this node is in no cluster";
        }
        if (!member.notified()) {
            return "not fenced, and may serve with its own data; see \"xmpp cluster fence\"";
        }
        return member.fenced()
                ? "fenced"
                : "not reached, so it does not know of the " + (member.givenUp() ? "recovery" : "takeover");
    }

    private String text() {
        List<String> lines = new ArrayList<>();
        if (failures.isEmpty()) {
            lines.add("No member has a site label; the option trestle.site sets one.");
        }
        for (Entry entry : entries()) {
            addSite(entry, lines);
            lines.add("");
        }
        if (!failures.isEmpty()) {
            if (!unlabeled().isEmpty()) {
                lines.add("Without a site label: " + describe(unlabeled()));
            }
            lines.add("Preferred site of the leader: " + (preferred.isEmpty() ? "none" : preferred));
            lines.add("Redundancy: " + (redundancyRequired ? "required" : "optional"));
        }
        if (!former.isEmpty()) {
            lines.add("Former members that have not rejoined:");
            former.forEach(
                    member -> lines.add("  " + member.name() + " (" + member.address() + "): " + condition(member)));
        }
        HistoryFork fork = status.fork();
        if (fork != null) {
            lines.add("Histories: " + fork.describe() + ". To continue, " + HistoryFork.REMEDY + ".");
        }
        if (status.notice() != null) {
            lines.add("Notice: " + status.notice());
        } else if (Site.mayTakeOver(status)) {
            lines.add("This node has no quorum. " + SiteCommands.TAKEOVER_ADVICE);
        }
        return lines.stream().map(line -> TerminalEscaper.of(line) + "\n").collect(Collectors.joining());
    }

    private void addSite(Entry entry, List<String> lines) {
        Site site = entry.failure().site();
        Duration roundTrip = site.roundTrip();
        lines.add("Site " + site.label() + ": " + describe(site.members())
                + (site.contains(status.self()) || roundTrip == null ? "" : "; round trip " + Site.format(roundTrip))
                + (entry.drained() ? "; drained" : ""));
        if (site.members().stream().noneMatch(Peer::up)) {
            lines.add("  It is down.");
            return;
        }
        lines.add("  If it fails, " + site.outcome().description() + ":");
        for (Effect effect : entry.failure().effects()) {
            lines.add(String.format(
                    Locale.ROOT,
                    "    %-4s  %s: %s",
                    effect.survives() ? "ok" : "LOST",
                    effect.subject(),
                    effect.description()));
        }
    }

    private String describe(List<Peer> members) {
        return members.stream().map(this::describe).collect(Collectors.joining(", "));
    }

    private String describe(Peer member) {
        List<String> remarks = new ArrayList<>();
        if (member.placement().witness()) {
            remarks.add("witness");
        }
        if (member.id().equals(status.leader())) {
            remarks.add("leader");
        }
        if (!member.up()) {
            remarks.add("DOWN");
        }
        return remarks.isEmpty() ? member.name() : member.name() + " (" + String.join(", ", remarks) + ")";
    }
}
