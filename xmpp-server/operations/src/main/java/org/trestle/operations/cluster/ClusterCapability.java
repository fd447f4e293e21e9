package org.trestle.operations.cluster;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.admin.capability.Capability;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.cluster.api.ClusterCertificates;
import org.trestle.cluster.api.MachineRecovery;
import org.trestle.cluster.api.Membership;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.bus.FrameMemoryBudget;
import org.trestle.operations.floating.FloatingAddressHealth.AddressStatus;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.pki.PkiFileResolver;

/** Declares the membership of the cluster, its CA and the replacement of its secrets. Its own tables are in {@link TableCatalog}. */
public final class ClusterCapability {
    public static final String QUORUM_LOST = "xmppClusterQuorumLost";
    public static final String PEER_MISSING = "xmppClusterPeerMissing";
    public static final String PEER_DOUBLE = "xmppClusterPeerDouble";
    public static final String PEER_CLONED = "xmppClusterPeerCloned";
    public static final String LINK_BROKEN = "xmppClusterLinkBroken";
    public static final String HISTORY_FORKED = "xmppClusterHistoryForked";
    public static final String VERSIONS_MIXED = "xmppClusterVersionsMixed";

    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands(
                    "xmpp cluster",
                    ClusterCommands::definitions,
                    (node, parts) -> new ClusterCommands(
                            node.cluster(),
                            parts.membership(),
                            parts.files(),
                            parts.xmpp(),
                            parts.blockedRestarts(),
                            parts.floatingAddresses(),
                            new NodeInvitationCreators(node),
                            parts.afterJoin()))
            .commands(
                    "xmpp cluster",
                    MachineCommands::definitions,
                    (node, parts) -> new MachineCommands(node.cluster(), parts.machines(), parts.ownAddress()))
            .commands(
                    "xmpp cluster ca",
                    ClusterCaCommands::definitions,
                    (node, parts) -> new ClusterCaCommands(
                            node.cluster(), parts.certificates(), parts.clusterKey(), node.capabilities()))
            .commands(
                    "xmpp cluster secrets",
                    SecretCommands::definitions,
                    node -> new SecretCommands(node, node.capabilities()))
            .install(NodeInvitationCreators::install)
            .liveTable(
                    NodeInvitationCreators.TABLE,
                    "It belongs to the invitations for nodes, which are valid in only one cluster.")
            .access((node, jid) -> new NodeInvitationCreators(node).grantsOf(jid), NodeInvitationCreators.TABLE)
            .metric("cluster.bus.received", "Frames received from other nodes.")
            .metric("cluster.bus.repeated", "Duplicate frames from other nodes that were discarded.")
            .metric(
                    "cluster.bus.returned",
                    "Unacknowledged frames returned to the router because their destination was lost.")
            .metric("cluster.bus.sent", "Frames sent to other nodes.")
            .metric("cluster.bus.stale", "Frames discarded because they belong to an epoch that has ended.")
            .metric("cluster.bus.unreachable", "Frames that could not be sent to another node.")
            .metric(
                    "cluster.commit.duration",
                    "Time from the submission of a change on this node until it was applied here or failed.")
            .metric("cluster.flush.duration", "Time that this node's disk took for a flush of the Raft log.")
            .metric("cluster.commit.index", "Highest index of the Raft log that this node knows to be committed.")
            .metric(
                    "cluster.failure.tolerance",
                    "Further voters that may fail without loss of quorum; negative if quorum is lost.")
            .metric("cluster.feature.level", "Feature level that the cluster has reached.")
            .metric("cluster.has.leader", "1 if this node knows a leader, otherwise 0.")
            .metric(
                    "cluster.has.quorum",
                    "1 while this node holds a lease from a quorum; 0 while it is fenced or starting.")
            .metric("cluster.is.leader", "1 if this node is the leader, otherwise 0.")
            .metric(
                    "cluster.member.up",
                    "1 if this node has heard from a member within the lease, otherwise 0, by `member` and `id`.")
            .metric("cluster.state.bytes", "Estimated memory use of the replicated state.")
            .metric(
                    "cluster.state.limit",
                    "Limit of the replicated state in bytes, set by the member with the smallest heap; 0 while it is unknown.")
            .metric("cluster.term", "Raft term, which rises with every election.")
            .metric("cluster.transport.guests", "Requests from joining nodes, by `outcome`.")
            .metric("cluster.transport.links", "Open connections to other nodes.")
            .metric(
                    "cluster.transport.rejected",
                    "Connections to the cluster port that were closed because of the other side's identity or behavior, by `reason`.")
            .metric("cluster.transport.requests", "Requests sent to other nodes.")
            .metric("cluster.transport.requests.failed", "Requests to other nodes that failed, by `kind`.")
            .metric("cluster.transport.sent.bytes", "Bytes sent to other nodes.")
            .metric("cluster.transport.tells", "One-way messages sent to other nodes.")
            .metric("cluster.transport.tells.dropped", "One-way messages that could not be sent, by `reason`.")
            .metric("cluster.transport.told", "One-way messages received from other nodes.")
            .metric("cluster.voters", "Voting members of the cluster.")
            .metric(
                    "cluster.voters.up",
                    "Voting members that this node has heard from within the lease, including itself.")
            .alarm(
                    QUORUM_LOST,
                    Layer.CLUSTER,
                    "The node cannot reach a majority of its cluster, so it refuses clients and call bridges.",
                    HealthCheckCategory.LOGINS,
                    HealthCheckCategory.BRIDGES)
            .alarm(
                    PEER_MISSING,
                    Layer.CLUSTER,
                    "A member of the cluster, which may be a witness, is down or unreachable. The alarm lasts until the member serves again.")
            .alarm(
                    PEER_DOUBLE,
                    Layer.CLUSTER,
                    "Two members have the same address. A reinstalled node has joined before its old identity was removed.")
            .alarm(
                    PEER_CLONED,
                    Layer.CLUSTER,
                    "A copy of a member's machine runs beside that member, and the cluster refuses it.")
            .alarm(
                    LINK_BROKEN,
                    Layer.CLUSTER,
                    "Two running members cannot exchange packets, or only small ones, or only one can connect. One of them leaves its clients to the other nodes, unless the link leads to a witness.")
            .alarm(
                    HISTORY_FORKED,
                    Layer.CLUSTER,
                    "Members have committed different changes, after a restore of machines or two takeovers. One history must be chosen.")
            .alarm(
                    VERSIONS_MIXED,
                    Layer.CLUSTER,
                    "The members have run different releases for an hour, so the cluster does not use the newer one's features and fixes.")
            .alarm(
                    ClusterCertificateAlarms.CLUSTER_CERTIFICATE_NOT_RENEWED,
                    Layer.CLUSTER,
                    "The cluster's CA or a certificate between members expires within a year, or a member has missed a rotation of the CA.")
            .limits(() -> List.of(
                    StateBudgets.STATE,
                    StateBudgets.STATE_MESSAGES,
                    StateBudgets.STATE_ACCOUNT_DATA,
                    StateBudgets.STATE_SESSIONS,
                    StateBudgets.STATE_ACCOUNTS,
                    StateBudgets.STATE_SETTINGS,
                    StateBudgets.STATE_ROOMS,
                    FrameMemoryBudget.BUS_FRAMES))
            .build();

    private ClusterCapability() {}

    public record Parts(
            Membership membership,
            PkiFileResolver files,
            XmppServiceToggle xmpp,
            AlarmTracker.Source blockedRestarts,
            Supplier<List<AddressStatus>> floatingAddresses,
            MachineRecovery machines,
            MachineCommands.OwnAddress ownAddress,
            ClusterCertificates certificates,
            ClusterKey clusterKey,
            Consumer<ConsoleRequest> afterJoin) {}
}
