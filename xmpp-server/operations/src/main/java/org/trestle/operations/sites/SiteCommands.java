package org.trestle.operations.sites;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.SiteRecovery;
import org.trestle.cluster.api.SiteRecovery.TakeoverPlan;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.policy.ClusterWideSetting;
import org.trestle.xmpp.policy.DrainingSites;

/** The {@code site} commands, except those that drain a site, the {@link FenceCommands}, and the doctor's checks of the sites. */
public final class SiteCommands implements Subsystem {
    /** Tells the operator how to continue when only this site is left. */
    public static final String TAKEOVER_ADVICE =
            "If the other site is lost, \"trestle site takeover\" shows how this site can continue alone.";

    private static final Duration STORE_TIMEOUT = Duration.ofSeconds(5);

    private final SiteAnalyzer analyzer;
    private final Cluster cluster;
    private final SiteRecovery recovery;
    private final TimeoutCheck timeouts;
    private final Function<NodeId, CompletionStage<Boolean>> isStoreComplete;

    public SiteCommands(
            SiteAnalyzer analyzer,
            SiteRecovery recovery,
            TimeoutCheck timeouts,
            Function<NodeId, CompletionStage<Boolean>> isStoreComplete) {
        this.analyzer = analyzer;
        this.cluster = analyzer.cluster();
        this.recovery = recovery;
        this.timeouts = timeouts;
        this.isStoreComplete = isStoreComplete;
    }

    @Override
    public String name() {
        return "sites";
    }

    public static List<CommandDefinition<SiteCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "site status",
                        "",
                        "shows the sites, and what happens if each of them fails",
                        SiteReport.FIELDS,
                        SiteCommands::status),
                CommandDefinition.change(
                        "site prefer",
                        "<site>",
                        "sets the site that should have the leader; none: any site may",
                        SiteCommands::prefer),
                CommandDefinition.change(
                        "site redundancy",
                        "<required|optional>",
                        "sets whether a layout that would not survive the loss of a site raises an alarm",
                        SiteCommands::redundancy),
                CommandDefinition.change(
                        "site takeover",
                        "[--force]",
                        "shows what may be lost if this site continues without the lost ones; --force: takes over",
                        TakeoverReport.FIELDS,
                        SiteCommands::takeOver),
                CommandDefinition.change(
                        "site rejoin",
                        "",
                        "joins this site to the cluster of the site that has taken over; keeps the old log aside",
                        SiteCommands::rejoin),
                CommandDefinition.change(
                        "site resume",
                        "",
                        "confirms that no other site has taken over, so that this site serves without hearing from one",
                        SiteCommands::resume),
                CommandDefinition.change(
                        "site forget",
                        "<name>",
                        "after a takeover or a forced recovery, stops waiting for a node or site that is permanently lost",
                        SiteCommands::forget),
                CommandDefinition.change(
                        "xmpp cluster fence",
                        "[<node>…] [--force]",
                        "after a forced recovery, stops the named former members from serving; --force: even if their cluster has continued",
                        (commands, request) -> new FenceCommands(commands.recovery).fence(request)),
                CommandDefinition.change(
                        "xmpp cluster unfence",
                        "",
                        "lets this node serve with its own data again after a mistaken fence",
                        (commands, request) -> new FenceCommands(commands.recovery).unfence()));
    }

    public static List<SettingsSection<?>> settings() {
        return List.of(SettingsSection.<Cluster>single("sites", NodeContext::cluster)
                .storedIn(ClusterWideSetting.TABLE, "cluster")
                .field(
                        "prefer",
                        SettingType.TEXT.orNone(),
                        cluster -> cluster.sites().preferred())
                .field(
                        "redundancy",
                        SettingType.choice("required", "optional"),
                        cluster -> SiteAlarms.REDUNDANCY_OPTIONAL.isSet(cluster.tables()) ? "optional" : "required")
                .check(sites -> {
                    if (!sites.text("prefer").isEmpty()) {
                        requireServers(sites.node().cluster(), sites.text("prefer"));
                    }
                })
                .change("site prefer <prefer>")
                .change("site redundancy <redundancy>"));
    }

    private SiteReport status(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        ClusterStatus status = cluster.status();
        return new SiteReport(
                status,
                analyzer.failures(status),
                cluster.sites().preferred(),
                !SiteAlarms.REDUNDANCY_OPTIONAL.isSet(cluster.tables()),
                new DrainingSites(cluster).all(),
                recovery.formerMembers());
    }

    private Confirmation prefer(ConsoleRequest request) throws ConsoleException {
        if (request.isNone()) {
            Await.appliedEverywhere(cluster, cluster.sites().prefer(""));
            return Confirmation.of("any site may have the leader");
        }
        String label = request.argument(0);
        requireServers(cluster, label);
        Await.appliedEverywhere(cluster, cluster.sites().prefer(label));
        return Confirmation.of("the leader moves to site " + label + " whenever a node there can lead");
    }

    private static void requireServers(Cluster cluster, String label) throws ConsoleException {
        List<String> known = Site.of(cluster.status()).stream()
                .filter(Site::hasServers)
                .map(Site::label)
                .toList();
        if (!known.contains(label)) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "no node that serves clients is in the site \"" + label + "\"; "
                            + (known.isEmpty()
                                    ? "the option trestle.site gives a node its site"
                                    : "sites: " + String.join(", ", known)));
        }
    }

    private Confirmation redundancy(ConsoleRequest request) throws ConsoleException {
        String word = request.argument(0).toLowerCase(Locale.ROOT);
        if (!word.equals("required") && !word.equals("optional")) {
            throw new ConsoleException("expected required or optional, not \"" + word + "\"; nothing was changed");
        }
        boolean optional = word.equals("optional");
        Await.appliedEverywhere(cluster, SiteAlarms.REDUNDANCY_OPTIONAL.set(cluster.tables(), optional ? true : null));
        return Confirmation.of(
                "a layout that would not survive the loss of a site raises " + (optional ? "no alarm" : "an alarm"));
    }

    private TakeoverReport takeOver(ConsoleRequest request) throws ConsoleException {
        TakeoverPlan plan = Await.membership(recovery.planTakeover());
        boolean archivesComplete = Await.done(
                isStoreComplete.apply(plan.source().member().id()).exceptionally(silent -> false), STORE_TIMEOUT);
        TakeoverReport report = new TakeoverReport(plan, countFilesElsewhere(plan), archivesComplete, false);
        if (!request.has(DataLossGuard.FORCE)) {
            return report;
        }
        report.planLines().forEach(line -> request.progress(TerminalEscaper.of(line)));
        Await.membership(request, recovery::takeOver);
        return report.asDone();
    }

    /** Returns null on a node that started without a quorum, because its tables lack the entries after its snapshot. */
    private @Nullable Long countFilesElsewhere(TakeoverPlan plan) {
        if (plan.lost().stream().allMatch(member -> member.lastHeard() == null)) {
            return null;
        }
        return analyzer.filesInOneSite().get().entrySet().stream()
                .filter(files -> !files.getKey().equals(plan.site()))
                .mapToLong(Map.Entry::getValue)
                .sum();
    }

    private Confirmation rejoin(ConsoleRequest request) throws ConsoleException {
        Await.membership(request, recovery::rejoin);
        return Confirmation.of(
                "this site has joined the new cluster, whose members are now "
                        + Site.names(cluster.status().peers()),
                "each node keeps its old log in the directory cluster.superseded, and its old store for seven days");
    }

    private Confirmation resume(ConsoleRequest request) throws ConsoleException {
        Await.membership(recovery.resumeAlone());
        return Confirmation.of("this node has a quorum, and serves");
    }

    private Confirmation forget(ConsoleRequest request) throws ConsoleException {
        List<SiteRecovery.FormerMember> before = recovery.formerMembers();
        List<String> names = Await.appliedEverywhere(cluster, recovery.forget(request.argument(0)));
        if (before.stream().anyMatch(member -> names.contains(member.name()) && !member.notified())) {
            return Confirmation.of("this node has forgotten " + String.join(", ", names)
                    + ", and can no longer fence them; their cluster is not affected");
        }
        return Confirmation.of("the cluster no longer notifies or invites " + String.join(", ", names)
                + "; move their data aside with \"trestle data set-aside\" before you start them again");
    }

    /** Reports what is at risk at the moment. {@link SiteAlarms} report the faults of the layout. */
    @Override
    public List<DiagnosticFinding> findings() {
        ClusterStatus status = cluster.status();
        List<DiagnosticFinding> findings = new ArrayList<>(timeouts.findings(status));
        if (!cluster.serving() || !Site.unlabeled(status).isEmpty()) {
            return findings;
        }
        for (SiteFailure failure : analyzer.failures(status)) {
            Site site = failure.site();
            String condition = "if site " + site.label() + " fails";
            if (site.members().stream().noneMatch(ClusterStatus.Peer::up)) {
                continue;
            }
            if (failure.survives()) {
                findings.add(DiagnosticFinding.verified(
                        DiagnosticFinding.Layer.CLUSTER,
                        Set.of(),
                        condition + ", " + site.outcome().description()));
            } else if (site.outcomeOfLayout() == Site.Outcome.CONTINUES
                    && failure.services().stream().noneMatch(SiteFailure.Spread::isOnlyHere)) {
                findings.add(new DiagnosticFinding(
                        DiagnosticFinding.Layer.CLUSTER,
                        Set.of(),
                        condition + " now, " + site.outcome().description() + "; " + losses(failure),
                        "start the members, edges and call bridges that are down; standbys and copies of files then "
                                + "move to another site by themselves, which \"site status\" shows"));
            }
        }
        return findings;
    }

    private static String losses(SiteFailure failure) {
        return failure.effects().stream()
                .filter(effect -> !effect.survives())
                .map(effect -> effect.subject() + ": " + effect.description())
                .collect(Collectors.joining("; "));
    }

    @Override
    public Set<HealthCheckCategory> diagnosedFunctions() {
        return Set.of();
    }
}
