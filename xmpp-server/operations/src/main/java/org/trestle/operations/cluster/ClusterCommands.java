package org.trestle.operations.cluster;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.address.IdnConverter;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.LogEnd;
import org.trestle.cluster.api.Membership;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.SiteRecovery;
import org.trestle.cluster.api.StateFingerprint;
import org.trestle.operations.floating.FloatingAddressHealth.AddressStatus;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CheckResult;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ProductionAdvice;
import org.trestle.runtime.console.SecretFileParser;
import org.trestle.runtime.console.StateReadGuard;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.console.TimeArgument;
import org.trestle.runtime.pki.PkiFile;
import org.trestle.runtime.pki.PkiFileResolver;
import org.trestle.runtime.shell.BuildInfo;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.policy.DrainingNodes;

/** The {@code xmpp cluster} commands, which form, join, leave and inspect the cluster. */
public final class ClusterCommands implements Subsystem {
    private static final int CLUSTER_PORT = 5290;
    private static final Duration DEFAULT_TOKEN_VALIDITY = Duration.ofMinutes(30);
    private static final Duration MAX_TOKEN_VALIDITY = Duration.ofDays(7);
    private static final String FORCE = "--force";
    private static final String DROP_DATA = "--drop-data";
    private static final String VALID = "--valid";

    /**
     * The checksum of the replicated state. Two nodes with the same applied log index must have the same checksum.
     *
     * @param logEnd null if this node has a quorum, because the end of its log then differs from moment to moment
     */
    private record Fingerprint(
            StateFingerprint state, @Nullable LogEnd logEnd) {}

    private static final OutputFields<Fingerprint> FINGERPRINT = OutputFields.of(fields -> fields.with(
                    "Applied",
                    "applied",
                    OutputSchema.NUMBER,
                    shown -> shown.state().index())
            .with(
                    "Fingerprint",
                    "fingerprint",
                    OutputSchema.TEXT,
                    shown -> shown.state().digest())
            .optional(
                    "Last log term",
                    "lastLogTerm",
                    OutputSchema.NUMBER,
                    shown -> shown.logEnd() == null ? null : shown.logEnd().term())
            .optional(
                    "Last log entry",
                    "lastLogEntry",
                    OutputSchema.NUMBER,
                    shown -> shown.logEnd() == null ? null : shown.logEnd().index()));

    /**
     * An invitation to join.
     *
     * @param memberAddress the address of the member that the new node contacts
     */
    private record InviteResult(Membership.Invitation invitation, NodeAddress memberAddress) {}

    private static final OutputFields<InviteResult> INVITED = OutputFields.of(fields -> fields.with(
                    "Token",
                    "token",
                    OutputSchema.TEXT,
                    invited -> invited.invitation().token())
            .with(
                    "Valid until",
                    "validUntil",
                    OutputSchema.TEXT,
                    invited -> invited.invitation().expires().truncatedTo(ChronoUnit.SECONDS))
            .with(
                    "Type on the new node",
                    "command",
                    OutputSchema.TEXT,
                    invited -> "xmpp cluster join " + invited.memberAddress() + " "
                            + invited.invitation().token()));

    private final Cluster cluster;
    private final Membership membership;
    private final PkiFileResolver files;
    private final XmppServiceToggle service;
    private final AlarmTracker.Source blockedRestarts;
    private final Supplier<List<AddressStatus>> floatingAddresses;
    private final @Nullable NodeInvitationCreators creators;
    private final Consumer<ConsoleRequest> afterJoin;
    private final MemberBuilds builds;
    private final LeaderTenure tenure;

    /**
     * Creates the commands.
     *
     * @param creators null on a witness, which has no accounts
     * @param afterJoin warns the operator about this node's options when it has become a member
     */
    public ClusterCommands(
            Cluster cluster,
            Membership membership,
            PkiFileResolver files,
            XmppServiceToggle service,
            AlarmTracker.Source blockedRestarts,
            Supplier<List<AddressStatus>> floatingAddresses,
            @Nullable NodeInvitationCreators creators,
            Consumer<ConsoleRequest> afterJoin) {
        this.cluster = cluster;
        this.membership = membership;
        this.files = files;
        this.service = service;
        this.blockedRestarts = blockedRestarts;
        this.floatingAddresses = floatingAddresses;
        this.creators = creators;
        this.afterJoin = afterJoin;
        this.builds = new MemberBuilds(cluster, BuildInfo.CURRENT);
        this.tenure = new LeaderTenure(cluster);
    }

    @Override
    public String name() {
        return "cluster";
    }

    /**
     * Reports a cluster of two voters, which is less available than a single node and should only be a step towards
     * three.
     */
    @Override
    public List<DiagnosticFinding> findings() {
        long voters = cluster.status().peers().stream()
                .filter(ClusterStatus.Peer::voting)
                .count();
        return voters != 2
                ? List.of()
                : List.of(new DiagnosticFinding(
                        DiagnosticFinding.Layer.CLUSTER,
                        Set.of(),
                        "this cluster has two voting nodes: losing either one stops both",
                        "add a third node: \"xmpp cluster invite\" prints the command to run on it"));
    }

    @Override
    public List<ProductionAdvice> advice() {
        return MembershipAdvice.of(cluster.status());
    }

    public static List<CommandDefinition<ClusterCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp cluster status",
                        "[--check]",
                        "shows the cluster as this node sees it; --check: exit code 2 if it has no quorum",
                        ClusterReport.FIELDS,
                        ClusterCommands::status),
                CommandDefinition.readOnly(
                        "xmpp cluster fingerprint",
                        "",
                        "shows a checksum of this node's replicated state; it is equal on all nodes at the "
                                + "same log index",
                        FINGERPRINT,
                        ClusterCommands::fingerprint),
                CommandDefinition.change(
                        "xmpp cluster enable",
                        "",
                        "enables clustering; optional, because initialize and join also enable it",
                        (commands, request) -> commands.enable()),
                CommandDefinition.change(
                        "xmpp cluster disable",
                        "[--force]",
                        "leaves the cluster; the node becomes standalone and refuses XMPP connections until "
                                + "\"xmpp enable\"",
                        ClusterCommands::leave),
                CommandDefinition.change(
                        "xmpp cluster initialize",
                        "",
                        "creates a cluster with this node as its first member",
                        ClusterCommands::initialize),
                CommandDefinition.change(
                        "xmpp cluster invite",
                        "[--valid MINUTES]",
                        "prints a token that allows one node to join",
                        INVITED,
                        ClusterCommands::invite),
                CommandDefinition.change(
                        "xmpp cluster join",
                        "<address> [<token>] [--drop-data] [--force]",
                        "joins a cluster through any of its members; --drop-data: discards this node's own data",
                        ClusterCommands::join),
                CommandDefinition.change(
                        "xmpp cluster form",
                        "<address>…",
                        "for automation: forms one cluster from the new nodes at these addresses, or joins "
                                + "their existing cluster",
                        ClusterCommands::form),
                CommandDefinition.change(
                        "xmpp cluster remove",
                        "[<node>] [--force]",
                        "removes a dead node from the cluster; without an argument, this node leaves",
                        ClusterCommands::remove),
                CommandDefinition.change(
                        "xmpp cluster trust",
                        "<bundle>",
                        "allows nodes that present these certificates to join",
                        ClusterCommands::trust));
    }

    public ClusterReport status(ConsoleRequest request) {
        Map<NodeId, BuildInfo> memberBuilds = builds.query(cluster.status());
        ClusterStatus status = cluster.status();
        return new ClusterReport(
                status,
                tenure.query(status),
                new DrainingNodes(cluster.tables()).all().keySet(),
                memberBuilds,
                blockedRestarts.now(),
                floatingAddresses.get(),
                cluster.level(),
                request.has(CheckResult.OPTION));
    }

    private Confirmation enable() throws ConsoleException {
        return Confirmation.of(
                cluster.status().clustered()
                        ? "clustering enabled; this node is a member of a cluster"
                        : "clustering enabled; next: \"xmpp cluster initialize\" on the first node, "
                                + "\"xmpp cluster join <address> <token>\" on the others");
    }

    private Confirmation initialize(ConsoleRequest request) throws ConsoleException {
        ClusterStatus status = cluster.status();
        if (status.role() == NodeRole.NO_QUORUM && status.peers().size() > 1) {
            throw new ConsoleException(
                    ErrorCategory.BUSY,
                    "this node is in a cluster of " + status.peers().size() + " that has no quorum. "
                            + ClusterReport.RECOVERY_ADVICE);
        }
        int before = status.clustered() ? status.peers().size() : 1;
        Await.membership(membership.initialize(request::progress));
        warnOfUnfencedMembers(request);
        return Confirmation.of((before > 1
                        ? "this node is in a cluster of " + before
                        : "this node is the first member of a new cluster")
                + "; \"xmpp cluster invite\" prints the command for the next node");
    }

    private void warnOfUnfencedMembers(ConsoleRequest request) {
        List<String> names = cluster.formerMembers().stream()
                .filter(member -> member.givenUp() && !member.notified())
                .map(SiteRecovery.FormerMember::name)
                .toList();
        if (!names.isEmpty()) {
            request.progress(
                    "WARNING: the former members " + String.join(", ", names) + " are not fenced, and may serve as a "
                            + "separate cluster. If they are permanently lost, continue with \"xmpp cluster fence\"");
        }
    }

    private InviteResult invite(ConsoleRequest request) throws ConsoleException {
        Duration validity = validity(request);
        ClusterStatus status = cluster.status();
        // If this node is standalone, create a cluster first. A node that is still joining is not clustered either, but
        // unlike a standalone node it is not the leader.
        if (!status.clustered() && status.role() == NodeRole.LEADER) {
            Await.membership(membership.initialize(request::progress));
        }
        warnOfUnfencedMembers(request);
        Membership.Invitation invitation = Await.appliedEverywhere(cluster, membership.invite(validity));
        String caller = request.caller();
        if (creators != null && caller != null) {
            Await.appliedEverywhere(cluster, creators.record(invitation.token(), caller));
        }
        NodeAddress address = cluster.status().peers().stream()
                .filter(peer -> peer.id().equals(cluster.self()))
                .map(ClusterStatus.Peer::cluster)
                .findFirst()
                .orElseThrow(() -> new ConsoleException("this node is still joining a cluster; try again in a moment"));
        return new InviteResult(invitation, address);
    }

    private static Duration validity(ConsoleRequest request) throws ConsoleException {
        String minutes = request.option(VALID);
        if (minutes == null) {
            return DEFAULT_TOKEN_VALIDITY;
        }
        Duration validity = TimeArgument.parseDuration(minutes, "m", MAX_TOKEN_VALIDITY);
        if (validity.toMinutes() < 1) {
            throw new ConsoleException("a token is valid for at least a minute, not " + minutes);
        }
        return validity;
    }

    private Confirmation join(ConsoleRequest request) throws ConsoleException, IOException {
        NodeAddress member = address(request.argument(0), "join <address> <token>");
        String token = request.argumentOrNull(1);
        if (token != null && token.equals("-")) {
            token = SecretFileParser.token(request.terminal().file("-"), "standard input");
        }
        String invitation = token == null ? "" : token;
        Await.membership(request, steps -> membership.join(member, invitation, request.has(DROP_DATA), steps));
        afterJoin.accept(request);
        List<String> lines = new ArrayList<>();
        long voters = cluster.status().voters();
        lines.add(
                "this node is a voting member; the cluster has " + voters + " voting nodes" + evenSizeWarning(voters));
        if (!service.enabled() && !cluster.sites().isWitness(cluster.self())) {
            lines.add("XMPP is disabled on this node; \"xmpp enable\" starts it");
        }
        return new Confirmation(lines);
    }

    private Confirmation form(ConsoleRequest request) throws ConsoleException {
        List<NodeAddress> nodes = new ArrayList<>();
        for (String address : request.arguments()) {
            nodes.add(address(address, "form <address> <address>…"));
        }
        Await.membership(request, steps -> membership.form(nodes, steps));
        afterJoin.accept(request);
        return Confirmation.of(
                "this node is in a cluster of " + cluster.status().peers().size());
    }

    private static NodeAddress address(String text, String usage) throws ConsoleException {
        return address(text, CLUSTER_PORT, usage);
    }

    static NodeAddress address(String text, int defaultPort, String usage) throws ConsoleException {
        try {
            NodeAddress address = NodeAddress.parse(text, defaultPort);
            IdnConverter.requireAscii(address.host());
            return address;
        } catch (IllegalArgumentException notAnAddress) {
            throw new ConsoleException(notAnAddress.getMessage() + "; usage: xmpp cluster " + usage, notAnAddress);
        }
    }

    /** Returns a warning if the number of voters is even, and otherwise an empty string. */
    private static String evenSizeWarning(long voters) {
        if (voters % 2 != 0) {
            return "";
        }
        return voters == 2
                ? ". Losing either node stops both: add a third node now"
                : ". They tolerate no more failures than " + (voters - 1)
                        + " nodes: add another node, or remove one that is down";
    }

    private Confirmation leave(ConsoleRequest request) throws ConsoleException {
        if (!cluster.status().clustered()) {
            return Confirmation.of("this node is not in a cluster; clustering disabled");
        }
        return Confirmation.of(
                new ClusterLeaveProcedure(cluster, membership, service).leave(request)
                        ? "this node has left its cluster, is standalone, and refuses XMPP connections; "
                                + ClusterLeaveProcedure.ENABLE_HINT
                        : "this node has left its cluster and is standalone");
    }

    private Confirmation remove(ConsoleRequest request) throws ConsoleException {
        String name = request.argumentOrNull(0);
        if (name == null) {
            return leave(request);
        }
        Membership.RemovedNode former = former(name);
        if (former != null) {
            Await.membership(membership.remove(former.id(), true, request::progress));
            return Confirmation.of("node " + former.name() + " (" + former.id()
                    + ") is not a member; it was removed at " + former.removed().truncatedTo(ChronoUnit.SECONDS));
        }
        ClusterStatus.Peer peer = peer(cluster.status().peers(), name);
        if (peer.id().equals(cluster.self())) {
            return leave(request);
        }
        Await.membership(membership.remove(peer.id(), request.has(FORCE), request::progress));
        return Confirmation.of("node " + peer.name() + " (" + peer.id() + ") is no longer a member");
    }

    /**
     * Returns the removed member with this ID or name. Returns null if there is none, or if a current member matches.
     */
    private Membership.@Nullable RemovedNode former(String text) {
        boolean member = cluster.status().peers().stream()
                .anyMatch(peer -> peer.name().equals(text) || peer.id().value().equals(text));
        return membership.removedNodes().stream()
                .filter(gone -> !member
                        && (gone.name().equals(text) || gone.id().value().equals(text)))
                .findFirst()
                .orElse(null);
    }

    /** Finds a member by name, ID or ID prefix, address, or address and port. */
    static ClusterStatus.Peer peer(List<ClusterStatus.Peer> peers, String text) throws ConsoleException {
        List<ClusterStatus.Peer> found = peers.stream()
                .filter(peer -> peer.name().equals(text)
                        || peer.id().value().startsWith(text)
                        || peer.client().host().equals(text)
                        || peer.client().toString().equals(text)
                        || peer.cluster().toString().equals(text))
                .toList();
        if (found.size() == 1) {
            return found.get(0);
        }
        String all = String.join(
                ", ",
                peers.stream().map(peer -> peer.name() + " (" + peer.id() + ")").toList());
        throw new ConsoleException(
                ErrorCategory.MISSING,
                found.isEmpty()
                        ? "there is no member \"" + text + "\"; members: " + all
                        : "\"" + text + "\" matches more than one member; use its ID: " + all);
    }

    private Confirmation trust(ConsoleRequest request) throws ConsoleException, IOException {
        PkiFile bundle = files.find(request.terminal(), request.argument(0));
        Await.appliedEverywhere(cluster, membership.trust(new String(bundle.bytes(), StandardCharsets.US_ASCII)));
        return Confirmation.of("the certificates in " + bundle.name() + " are trusted");
    }

    private Fingerprint fingerprint(ConsoleRequest request) throws ConsoleException {
        if (cluster.serving()) {
            return new Fingerprint(cluster.fingerprint(), null);
        }
        if (!cluster.isLoaded()) {
            request.progress(StateReadGuard.notLoadedReason(cluster));
        }
        return new Fingerprint(
                cluster.fingerprint(),
                Await.local(cluster.logEnd(), Await.CHANGE_TIMEOUT, "this node cannot read its log; check its disk"));
    }
}
