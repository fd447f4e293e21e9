package org.trestle.operations.cluster;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.cluster.api.BrokenLink;
import org.trestle.cluster.api.Clone;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterIdentity;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.DialFailure;
import org.trestle.cluster.api.HistoryFork;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.ReplicatedStateMemoryUsage;
import org.trestle.operations.floating.FloatingAddressHealth.AddressStatus;
import org.trestle.operations.sites.Site;
import org.trestle.operations.sites.SiteCommands;
import org.trestle.runtime.console.CheckResult;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.shell.BuildInfo;

/**
 * The output of {@code xmpp cluster status}. It begins with the lines that the legacy product printed, because scripts
 * parse them; further details follow. A node without a quorum shows its last known state and the age of that state.
 *
 * @param election the latest election; null if this node has never known a leader
 * @param draining the nodes that are draining
 * @param builds the builds of the members that have reported one
 * @param blockedRestarts the reasons why no node gets the restart slot
 * @param level the cluster's feature level
 * @param checked whether the command exits with an error code if this node has no quorum or is still joining
 */
public record ClusterReport(
        ClusterStatus status,
        LeaderTenure.@Nullable Election election,
        Set<NodeId> draining,
        Map<NodeId, BuildInfo> builds,
        List<Alarm> blockedRestarts,
        List<AddressStatus> floatingAddresses,
        int level,
        boolean checked) {
    /** Tells the operator how to recover the cluster when this is the only surviving node. */
    static final String RECOVERY_ADVICE =
            "If the other nodes and their disks are permanently lost, recover from this node's "
                    + "disk: run \"xmpp cluster disable --force\", \"xmpp cluster initialize\", \"xmpp cluster fence\" "
                    + "and \"xmpp enable\" here, then \"xmpp cluster join\" on new nodes. Never do this if another "
                    + "node may come back: the result would be two separate clusters.";

    private static final String RELOCATION_ADVICE =
            "If the addresses of the nodes have changed, run \"xmpp cluster relocate NAME=ADDRESS…\" on each of them.";

    private static final OutputFields<ClusterReport> QUORUM = OutputFields.of(fields -> fields.with(
                    "up", OutputSchema.NUMBER, report -> report.status().votersUp())
            .with("voters", OutputSchema.NUMBER, report -> report.status().voters())
            .with("mayLose", OutputSchema.NUMBER, report -> report.status().failureTolerance())
            .with("words", OutputSchema.TEXT, ClusterReport::quorum));

    private static final OutputFields<ReplicatedStateMemoryUsage.Part> PART =
            OutputFields.of(fields -> fields.with("name", OutputSchema.TEXT, ReplicatedStateMemoryUsage.Part::name)
                    .with("bytes", OutputSchema.NUMBER, ReplicatedStateMemoryUsage.Part::bytes)
                    .with("limit", OutputSchema.NUMBER, ReplicatedStateMemoryUsage.Part::limit));

    private static final OutputFields<ReplicatedStateMemoryUsage> MEMORY =
            OutputFields.of(fields -> fields.with("bytes", OutputSchema.NUMBER, ReplicatedStateMemoryUsage::bytes)
                    .with("limit", OutputSchema.NUMBER, ReplicatedStateMemoryUsage::limit)
                    .with("alarm", OutputSchema.FLAG, ReplicatedStateMemoryUsage::alarm)
                    .with("parts", OutputSchema.list(PART), ReplicatedStateMemoryUsage::parts));

    private static final OutputFields<HistoryFork.Branch> BRANCH = OutputFields.of(
            fields -> fields.with("nodes", OutputSchema.list(OutputSchema.TEXT), HistoryFork.Branch::names)
                    .with("entries", OutputSchema.NUMBER, HistoryFork.Branch::entries)
                    .with("time", OutputSchema.TEXT, HistoryFork.Branch::time));

    private static final OutputFields<HistoryFork> HISTORIES = OutputFields.of(fields -> fields.with(
                    "cause", OutputSchema.TEXT, fork -> fork.cause().name().toLowerCase(Locale.ROOT))
            .with("own", BRANCH, HistoryFork::own)
            .with("other", BRANCH, HistoryFork::other));

    private static final OutputFields<Clone> CLONE = OutputFields.of(fields ->
            fields.with("of", OutputSchema.TEXT, Clone::original).with("host", OutputSchema.TEXT, Clone::host));

    private static final OutputFields<AddressStatus> FLOATING_ADDRESS =
            OutputFields.of(fields -> fields.with("address", OutputSchema.TEXT, AddressStatus::address)
                    .with("holders", OutputSchema.list(OutputSchema.TEXT), AddressStatus::holders)
                    .optional("problem", OutputSchema.TEXT, AddressStatus::problem));

    /**
     * A member of the cluster.
     *
     * @param isLeader whether it is the leader
     */
    private record Member(
            ClusterStatus.Peer peer,
            boolean isLeader,
            boolean draining,
            @Nullable BuildInfo build) {}

    private static final OutputFields<Member> MEMBER = OutputFields.of(fields -> fields.with(
                    "id", OutputSchema.TEXT, member -> member.peer().id())
            .with("name", OutputSchema.TEXT, member -> member.peer().name())
            .with("client", OutputSchema.TEXT, member -> member.peer().client())
            .with("cluster", OutputSchema.TEXT, member -> member.peer().cluster())
            .with("leader", OutputSchema.FLAG, Member::isLeader)
            .with("voting", OutputSchema.FLAG, member -> member.peer().voting())
            .with("up", OutputSchema.FLAG, member -> member.peer().up())
            .optional("site", OutputSchema.TEXT, member -> {
                String site = member.peer().placement().site();
                return site.isEmpty() ? null : site;
            })
            .optional(
                    "witness",
                    OutputSchema.FLAG,
                    member -> member.peer().placement().witness() ? true : null)
            .optional("roundTripMicros", OutputSchema.NUMBER, member -> {
                Duration roundTrip = roundTrip(member.peer());
                return roundTrip == null ? null : roundTrip.toNanos() / 1000;
            })
            .optional("draining", OutputSchema.FLAG, member -> member.draining() ? true : null)
            .optional("diskStalled", OutputSchema.FLAG, member -> member.peer().diskStalled() ? true : null)
            .optional("stuckThread", OutputSchema.TEXT, member -> member.peer().stuckThread())
            .with(
                    "lastHeardMillis",
                    OutputSchema.NUMBER,
                    member -> millis(member.peer().lastHeard()))
            .with(
                    "version",
                    OutputSchema.TEXT,
                    member -> member.build() == null ? null : member.build().version())
            .with(
                    "commit",
                    OutputSchema.TEXT,
                    member -> member.build() == null ? null : member.build().commit()));

    public static final OutputFields<ClusterReport> FIELDS = OutputFields.of(fields -> fields.with(
                    "state", OutputSchema.TEXT, ClusterReport::state)
            .with("clustered", OutputSchema.FLAG, report -> report.status().clustered())
            .optional("clusterId", OutputSchema.TEXT, report -> report.identity(ClusterIdentity::id))
            .optional("created", OutputSchema.TEXT, report -> report.identity(ClusterIdentity::created))
            .with("self", OutputSchema.TEXT, report -> report.status().self())
            .with("leader", OutputSchema.TEXT, report -> report.status().leader())
            .with("term", OutputSchema.NUMBER, report -> report.status().term())
            .with(
                    "sinceLeaderChangeMillis",
                    OutputSchema.NUMBER,
                    report -> report.election() == null
                            ? null
                            : millis(report.election().age()))
            .with(
                    "lastLeaderChange",
                    OutputSchema.TEXT,
                    report ->
                            report.election() == null ? null : report.election().at())
            .with("commitIndex", OutputSchema.NUMBER, report -> report.status().commitIndex())
            .with("featureLevel", OutputSchema.NUMBER, ClusterReport::knownLevel)
            .with("supportedFeatureLevel", OutputSchema.NUMBER, report -> Cluster.CURRENT_LEVEL)
            .with("quorum", QUORUM, report -> report)
            .with("notice", OutputSchema.TEXT, report -> report.status().notice())
            .optional("mayTakeOver", OutputSchema.FLAG, report -> Site.mayTakeOver(report.status()) ? true : null)
            .optional(
                    "blockedRestarts",
                    OutputSchema.list(OutputSchema.TEXT),
                    report -> report.blockedRestarts().isEmpty()
                            ? null
                            : report.blockedRestarts().stream()
                                    .map(Alarm::description)
                                    .toList())
            .optional("histories", HISTORIES, report -> report.status().fork())
            .optional(
                    "clones",
                    OutputSchema.list(CLONE),
                    report -> report.status().clones().isEmpty()
                            ? null
                            : report.status().clones())
            .optional(
                    "floatingAddresses",
                    OutputSchema.list(FLOATING_ADDRESS),
                    report -> report.floatingAddresses().isEmpty() ? null : report.floatingAddresses())
            .optional("memory", MEMORY, report -> report.status().state())
            .with("peers", OutputSchema.list(MEMBER), ClusterReport::members)
            .withText(ClusterReport::text)
            .exit(report -> report.checked() && !report.serves() ? CheckResult.EXIT_NOT_SERVING : 0));

    private static @Nullable Long millis(@Nullable Duration time) {
        return time == null ? null : time.toMillis();
    }

    /** Returns the round-trip time to a member that is up and has a site or is a witness, and otherwise null. */
    private static @Nullable Duration roundTrip(ClusterStatus.Peer peer) {
        return peer.up() && !peer.placement().equals(Placement.NONE) ? peer.roundTrip() : null;
    }

    private @Nullable Object identity(Function<ClusterIdentity, Object> part) {
        ClusterIdentity identity = status.identity();
        return identity == null ? null : part.apply(identity);
    }

    /** Returns the ID and the age of a cluster. */
    static String describe(ClusterIdentity identity) {
        return identity.id() + ", created " + DurationText.format(identity.age()) + " ago";
    }

    private List<Member> members() {
        return status.peers().stream()
                .map(peer -> new Member(peer, isLeader(peer), draining.contains(peer.id()), builds.get(peer.id())))
                .toList();
    }

    /** A node that does not serve yet may have replayed only the beginning of its log, with a level of long ago. */
    private @Nullable Integer knownLevel() {
        return level >= Cluster.OLDEST_LEVEL ? level : null;
    }

    private boolean serves() {
        return status.role() != NodeRole.NO_QUORUM && status.role() != NodeRole.JOINING;
    }

    private String text() {
        StringBuilder text = new StringBuilder();
        text.append("State: ").append(state()).append('\n');
        text.append("List of peers\n");
        for (ClusterStatus.Peer peer : status.servers()) {
            text.append(peer.client()).append(isLeader(peer) ? " (Leader)\n" : "\n");
        }
        text.append("\nQuorum: ").append(quorum()).append('\n');
        ClusterIdentity identity = status.identity();
        if (identity != null) {
            text.append("Cluster ID: ").append(describe(identity)).append('\n');
        }
        text.append("Term: ").append(status.term()).append('\n');
        if (status.leader() == null) {
            text.append("Leader: none known\n");
        } else if (election != null) {
            text.append("Leader since: ")
                    .append(DurationText.format(election.age()))
                    .append('\n');
        }
        if (election != null) {
            text.append("Last leader change: ")
                    .append(election.at().truncatedTo(ChronoUnit.SECONDS))
                    .append('\n');
        }
        text.append(lacksQuorum() ? "Nodes, as last known:\n" : "Nodes:\n");
        nodes(text);
        floatingLines().forEach(line -> text.append(line).append('\n'));
        sites(text);
        versions(text);
        if (knownLevel() != null) {
            text.append("Feature level: ")
                    .append(level)
                    .append(
                            level < Cluster.CURRENT_LEVEL
                                    ? "; " + Cluster.CURRENT_LEVEL + " when all nodes are upgraded\n"
                                    : "\n");
        }
        ReplicatedStateMemoryUsage state = status.state();
        if (state != null) {
            text.append("Replicated state: ").append(state.summary()).append('\n');
            if (state.alarm()) {
                text.append("The replicated state is nearly full: give all nodes more memory "
                                + "(TRESTLE_JAVA_OPTS=-Xmx...) and restart ")
                        .append("them one by one, or delete data that is not needed.\n");
            }
        }
        advice(text);
        connectionProblems().forEach(problem -> text.append(problem).append(".\n"));
        copies(text);
        blockedRestarts.forEach(
                alarm -> text.append("Warning: " + alarm.description() + "; " + alarm.remedy() + ".\n"));
        if (status.notice() != null) {
            text.append("Notice: ").append(status.notice()).append('\n');
        }
        return text.toString();
    }

    /** Returns the lines for an overview: the quorum, and the condition and version of each member. */
    public List<String> summary() {
        List<String> lines = new ArrayList<>();
        lines.add("Cluster: "
                + (serves() && status.clustered() ? "" : state() + ", ")
                + quorum()
                + (serves() ? "" : "; \"xmpp cluster status\" shows what to do"));
        for (ClusterStatus.Peer peer : status.peers()) {
            BuildInfo build = builds.get(peer.id());
            lines.add("  " + peer.name() + ": " + condition(peer) + location(peer)
                    + (build == null ? "" : ", version " + build.version()));
        }
        floatingLines().forEach(line -> lines.add("  " + line));
        if (status.notice() != null) {
            lines.add("  Notice: " + status.notice());
        }
        return lines;
    }

    private List<String> floatingLines() {
        return floatingAddresses.stream()
                .map(address -> "Floating address " + address.text())
                .toList();
    }

    private void nodes(StringBuilder text) {
        int width = status.peers().stream()
                .mapToInt(peer -> peer.name().length())
                .max()
                .orElse(0);
        for (ClusterStatus.Peer peer : status.peers()) {
            text.append("  ")
                    .append(peer.name())
                    .append(" ".repeat(width - peer.name().length() + 2))
                    .append(peer.id())
                    .append("  ")
                    .append(condition(peer))
                    .append(peer.diskStalled() ? ", DISK STALLED" : "")
                    .append(peer.stuckThread() != null ? ", THREAD STUCK" : "")
                    .append(location(peer))
                    .append('\n');
        }
    }

    private static String location(ClusterStatus.Peer peer) {
        Placement placement = peer.placement();
        Duration roundTrip = roundTrip(peer);
        return (placement.witness() ? ", witness" : "")
                + (placement.site().isEmpty() ? "" : ", site " + placement.site())
                + (roundTrip == null ? "" : ", round trip " + Site.format(roundTrip));
    }

    private void sites(StringBuilder text) {
        for (Site site : Site.of(status)) {
            if (serves() && site.members().stream().anyMatch(ClusterStatus.Peer::up)) {
                text.append(
                        "If site " + site.label() + " fails: " + site.outcome().description() + "\n");
            }
        }
    }

    /** Lists the members by build, so that a cluster that is not being upgraded needs one line. */
    private void versions(StringBuilder text) {
        Map<String, List<String>> namesByBuild = new LinkedHashMap<>();
        for (ClusterStatus.Peer peer : status.peers()) {
            BuildInfo build = builds.get(peer.id());
            namesByBuild
                    .computeIfAbsent(build == null ? "not reported" : build.text(), first -> new ArrayList<>())
                    .add(peer.name());
        }
        namesByBuild.forEach((build, names) -> text.append("Version of ")
                .append(String.join(", ", names))
                .append(": ")
                .append(build)
                .append('\n'));
    }

    private void copies(StringBuilder text) {
        HistoryFork fork = status.fork();
        if (fork != null) {
            text.append("Histories: " + fork.summary() + "\n")
                    .append("  this one:   " + fork.describe(fork.own()) + "\n")
                    .append("  the other:  " + fork.describe(fork.other()) + "\n")
                    .append("To continue, " + HistoryFork.REMEDY + ".\n");
        }
        for (Clone clone : status.clones()) {
            text.append("Clone: " + CloneNotices.describe(clone, status) + ": " + CloneNotices.remedy(status) + ".\n");
        }
    }

    private void advice(StringBuilder text) {
        for (List<BrokenLink> links : BrokenLinkNotices.byNode(status)) {
            text.append("Broken link: " + BrokenLinkNotices.describe(links, status) + ": "
                    + BrokenLinkNotices.remedy(links) + ".\n");
        }
        if (lacksQuorum() && (status.isImpaired() || status.fork() != null || status.isClone())) {
            text.append("This node refuses logins.\n");
        } else if (lacksQuorum()) {
            text.append("This node cannot reach a majority of its cluster and refuses logins.");
            if (status.notice() != null) {
                // Omit the general recovery advice. The report prints status.notice() later, which gives the specific
                // cause and remedy.
                text.append('\n');
                return;
            }
            if (status.peers().stream()
                            .filter(peer -> peer.dialFailure() == DialFailure.REJECTED
                                    || peer.dialFailure() == DialFailure.INCOMPATIBLE
                                    || peer.dialFailure() == DialFailure.OTHER_CLUSTER)
                            .count()
                    > status.voters() / 2) {
                // The majority may be running without this node, so the advice to recover would split the cluster.
                text.append('\n');
                return;
            }
            text.append(" It recovers automatically ");
            if (status.failureTolerance() >= 0) {
                text.append("as soon as a leader is elected.\n");
                return;
            }
            long missing = -status.failureTolerance();
            text.append(missing == 1 ? "when one more node is" : "when " + missing + " more nodes are")
                    .append(" up; check that the other nodes are running and that port ")
                    .append(status.peers().stream()
                            .findFirst()
                            .map(peer -> peer.cluster().port())
                            .orElse(5290))
                    .append(" is reachable on them.\n")
                    .append(hasHeardNobody() ? RELOCATION_ADVICE + "\n" : "")
                    .append(Site.mayTakeOver(status) ? SiteCommands.TAKEOVER_ADVICE : RECOVERY_ADVICE)
                    .append('\n');
        } else if (status.awaitsCluster()) {
            text.append("This node waits for its cluster, and refuses connections until it is a member.\n");
        } else if (!status.clustered()) {
            text.append("This node is not in a cluster: \"xmpp cluster initialize\" creates one, ")
                    .append("\"xmpp cluster join\" joins an existing one.\n");
        }
    }

    private List<String> connectionProblems() {
        if (status.isClone() || status.notice() != null) {
            return List.of();
        }
        return status.peers().stream()
                .filter(peer -> !status.hasDiverged(peer))
                .flatMap(peer -> Stream.ofNullable(MissingMemberAdvice.ofConnection(status, peer))
                        .map(advice -> advice.describe(peer)))
                .toList();
    }

    private boolean hasHeardNobody() {
        return status.peers().stream().allMatch(peer -> peer.id().equals(status.self()) || peer.lastHeard() == null);
    }

    private boolean lacksQuorum() {
        return status.role() == NodeRole.NO_QUORUM;
    }

    private String state() {
        return switch (status.role()) {
            case LEADER -> status.clustered() ? "LEADER" : "STANDALONE";
            case FOLLOWER -> "FOLLOWER";
            case CANDIDATE -> "CANDIDATE";
            case NO_QUORUM -> "NO QUORUM";
            case JOINING -> "JOINING";
        };
    }

    private String quorum() {
        if (status.awaitsCluster()) {
            return "no cluster yet";
        }
        String up = status.votersUp() + " of " + status.voters() + " up; ";
        if (status.failureTolerance() < 0) {
            return up + "needs " + -status.failureTolerance() + " more";
        }
        return up
                + (lacksQuorum() && !status.isImpaired()
                        ? "no leader yet"
                        : "may lose " + status.failureTolerance() + " more");
    }

    private boolean isLeader(ClusterStatus.Peer peer) {
        return peer.id().equals(status.leader());
    }

    private String role(ClusterStatus.Peer peer) {
        if (!peer.voting()) {
            return "joining";
        }
        if (isLeader(peer)) {
            return "leader";
        }
        if (draining.contains(peer.id())) {
            return "draining";
        }
        return status.clustered() ? "follower" : "alone";
    }

    private String condition(ClusterStatus.Peer peer) {
        Duration lastContact = peer.lastHeard();
        if (peer.id().equals(status.self())) {
            return (lacksQuorum() ? "no quorum" : role(peer)) + ", this node";
        }
        if (status.hasDiverged(peer)) {
            return "HAS ANOTHER HISTORY";
        }
        if (status.isClone()) {
            return "refuses this clone";
        }
        String age = lastContact == null ? "never seen" : "seen " + DurationText.format(lastContact) + " ago";
        if (!peer.up()) {
            return "DOWN, " + age;
        }
        return (lacksQuorum() ? "up, " : role(peer) + ", up, ") + age;
    }
}
