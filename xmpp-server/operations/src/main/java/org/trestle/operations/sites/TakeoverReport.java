package org.trestle.operations.sites;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.Plurals;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.SiteRecovery.Survivor;
import org.trestle.cluster.api.SiteRecovery.TakeoverPlan;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/**
 * The output of {@code site takeover}.
 *
 * @param filesLost the number of uploaded files without a copy in this site, or null if this node cannot count them
 * @param archivesComplete whether the source has confirmed that its copy of the store is complete
 * @param done false if the command has only shown the plan
 */
record TakeoverReport(TakeoverPlan plan, @Nullable Long filesLost, boolean archivesComplete, boolean done) {
    private static final OutputFields<Survivor> SURVIVOR = OutputFields.of(fields -> fields.with(
                    "name", OutputSchema.TEXT, survivor -> survivor.member().name())
            .with(
                    "witness",
                    OutputSchema.FLAG,
                    survivor -> survivor.member().placement().witness())
            .with("lastTerm", OutputSchema.NUMBER, Survivor::term)
            .with("lastIndex", OutputSchema.NUMBER, Survivor::index));

    private static final OutputFields<Peer> LOST =
            OutputFields.of(fields -> fields.with("name", OutputSchema.TEXT, Peer::name)
                    .with("site", OutputSchema.TEXT, peer -> peer.placement().site())
                    .with("lastHeardMillis", OutputSchema.NUMBER, peer -> {
                        Duration silence = peer.lastHeard();
                        return silence == null ? null : silence.toMillis();
                    }));

    static final OutputFields<TakeoverReport> FIELDS = OutputFields.of(fields -> fields.with(
                    "done", OutputSchema.FLAG, TakeoverReport::done)
            .with("site", OutputSchema.TEXT, report -> report.plan().site())
            .with(
                    "source",
                    OutputSchema.TEXT,
                    report -> report.plan().source().member().name())
            .with(
                    "survivors",
                    OutputSchema.list(SURVIVOR),
                    report -> report.plan().survivors())
            .with("lost", OutputSchema.list(LOST), report -> report.plan().lost())
            .with(
                    "mayLoseAcknowledgedChanges",
                    OutputSchema.FLAG,
                    report -> report.plan().mayLoseAcknowledgedChanges())
            .with("filesWithoutCopy", OutputSchema.NUMBER, TakeoverReport::filesLost)
            .with("archivesComplete", OutputSchema.FLAG, TakeoverReport::archivesComplete)
            .withText(TakeoverReport::text)
            .exit(report -> report.done() ? 0 : 1));

    TakeoverReport asDone() {
        return new TakeoverReport(plan, filesLost, archivesComplete, true);
    }

    private String text() {
        List<String> lines = new ArrayList<>(done ? List.of() : planLines());
        lines.add(
                done
                        ? "SUCCESS: site " + plan.site() + " has taken over, with " + Site.names(plan.servers())
                                + ". When the other site is back, run \"trestle site rejoin\" on one of its nodes"
                        : "Nothing was changed. Make sure that every node that does not answer is stopped: one that is "
                                + "only cut off may go on serving. Then repeat the command with --force.");
        return lines.stream().map(line -> TerminalEscaper.of(line) + "\n").collect(Collectors.joining());
    }

    /** Describes the members and the possible loss. */
    List<String> planLines() {
        List<String> lines = new ArrayList<>();
        lines.add("Members that answer:");
        for (Survivor survivor : plan.survivors()) {
            lines.add("  " + describe(survivor.member()) + ": its log ends at entry " + survivor.index() + " of term "
                    + survivor.term()
                    + (survivor.equals(plan.source()) ? "; the new cluster starts from this log" : ""));
        }
        lines.add("Members that do not answer:");
        for (Peer member : plan.lost()) {
            Duration silence = member.lastHeard();
            lines.add("  " + describe(member) + ": "
                    + (silence == null
                            ? "no contact since this node started"
                            : "last contact " + DurationText.format(silence) + " ago"));
        }
        lines.add("What may be lost:");
        lines.add(
                plan.mayLoseAcknowledgedChanges()
                        ? "  Changes: the other members are a majority, and may have acknowledged messages and changes "
                                + "shortly before the last contact, or after it."
                        : "  Changes: none that were acknowledged, because every majority includes a node of this site.");
        lines.add("  Uploads: " + uploads());
        if (!archivesComplete) {
            lines.add("  Archives: " + plan.source().member().name() + " has not confirmed that its copy is complete, "
                    + "and that copy replaces the others (\"xmpp store status\").");
        }
        lines.add("  Sessions: all clients must log in again, and cannot resume.");
        return lines;
    }

    private String uploads() {
        if (filesLost == null) {
            return "unknown, because this node has not had a quorum since it started. Afterwards, \"xmpp upload list "
                    + "--lost\" shows the files without a copy.";
        }
        return filesLost == 0
                ? "no file is stored only in another site."
                : Plurals.count(filesLost, "file is", "files are")
                        + " stored only in another site, and cannot be read until it rejoins.";
    }

    private static String describe(Peer member) {
        String site = member.placement().site();
        return member.name() + " ("
                + (member.placement().witness() ? "witness" : site.isEmpty() ? "no site label" : "site " + site) + ")";
    }
}
