package org.trestle.operations.diagnostics.alarms;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.BrokenLink;
import org.trestle.cluster.api.Clone;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterListener;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.HistoryFork;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.operations.cluster.BrokenLinkNotices;
import org.trestle.operations.cluster.CloneNotices;
import org.trestle.operations.cluster.ClusterCapability;
import org.trestle.operations.cluster.MissingMemberAdvice;
import org.trestle.operations.sites.Site;

/** Raises alarms for unreachable members, stalled disks, stuck threads, broken links, duplicate members, clones, two histories and the loss of quorum. */
public final class ClusterAlarms implements AlarmTracker.Source {

    public static final String DISK_STALLED = "diskStalled";
    public static final String THREAD_STUCK = "threadStuck";

    private final Cluster cluster;
    private final MemberStartCommandCache startCommands;

    private final Function<NodeId, @Nullable NodeDownReason> endings;

    /** The members that have reported a full disk, and have not served since. Their epoch may have ended for another reason. */
    private final Set<NodeId> fullDisks = ConcurrentHashMap.newKeySet();

    /** @param endings returns why a member's latest epoch ended, or null if that is unknown */
    public ClusterAlarms(
            Cluster cluster,
            MemberStartCommandCache startCommands,
            Function<NodeId, @Nullable NodeDownReason> endings) {
        this.endings = endings;
        this.startCommands = startCommands;
        this.cluster = cluster;
        cluster.observe(new ClusterListener() {
            @Override
            public void nodeUp(NodeId node, String name, long epoch) {
                fullDisks.remove(node);
            }

            @Override
            public void nodeDown(NodeId node, String name, long epoch, NodeDownReason reason, Duration ago) {
                if (reason == NodeDownReason.DISK_FULL) {
                    fullDisks.add(node);
                } else if (reason == NodeDownReason.REMOVED) {
                    fullDisks.remove(node);
                }
            }
        });
    }

    @Override
    public List<Alarm> now() {
        ClusterStatus status = cluster.status();
        startCommands.refresh(status.servers());
        List<Alarm> alarms = new ArrayList<>();
        addCopies(status, alarms);
        if (status.awaitsCluster()) {
            alarms.add(quorumLost("it waits for its cluster", String.valueOf(status.notice())));
        }
        if (status.isClone()) {
            alarms.add(quorumLost("it is a clone", CloneNotices.remedy(status)));
            return alarms;
        }
        if (cluster.isSuperseded() && status.notice() != null) {
            // Advice about the missing members would assume that this node has the current data.
            alarms.add(quorumLost("a newer cluster has superseded its own", status.notice()));
            return alarms;
        }
        if (status.role() == NodeRole.NO_QUORUM && status.fork() != null) {
            alarms.add(quorumLost("other members have another history", HistoryFork.REMEDY));
        } else if (status.role() == NodeRole.NO_QUORUM
                && !status.isOutForLink(status.self())
                && !((status.diskStalled() || status.hasStuckThread()) && status.failureTolerance() >= 0)) {
            alarms.add(quorumLost(
                    status.votersUp() + " of " + status.voters() + " nodes are reachable", quorumRemedy(status)));
        }
        for (ClusterStatus.Peer peer : status.peers()) {
            if (peer.diskStalled()) {
                alarms.add(new Alarm(
                        DISK_STALLED,
                        peer.name(),
                        "error",
                        "a disk of the node " + peer.name() + " makes no progress"
                                + (peer.up() ? "" : ", so the node refuses connections"),
                        "check its storage and its kernel log; \"xmpp cluster status\" on that node names the directory,"
                                + " and the node recovers by itself when the disk works again"));
            } else if (peer.stuckThread() != null) {
                alarms.add(new Alarm(
                        THREAD_STUCK,
                        peer.name(),
                        "error",
                        "the thread " + peer.stuckThread() + " of the node " + peer.name() + " makes no progress"
                                + (peer.up() ? "" : ", so the node refuses connections"),
                        "its log has the thread's stack; the node recovers by itself when the thread continues,"
                                + " and otherwise needs a restart"));
            } else if (isMissing(status, peer)) {
                MissingMemberAdvice advice = advice(status, peer);
                alarms.add(new Alarm(
                        ClusterCapability.PEER_MISSING,
                        peer.name(),
                        advice.reason(),
                        (peer.placement().witness() ? "the witness " : "the node ") + peer.name() + " ("
                                + peer.cluster() + ") " + advice.cause() + consequence(status, peer),
                        advice.remedy()));
            }
        }
        for (List<BrokenLink> links : BrokenLinkNotices.byNode(status)) {
            alarms.add(new Alarm(
                    ClusterCapability.LINK_BROKEN,
                    BrokenLinkNotices.nameOf(links.get(0).node(), status),
                    "error",
                    BrokenLinkNotices.describe(links, status),
                    BrokenLinkNotices.remedy(links)));
        }
        addDuplicateMembers(status, alarms);
        return alarms;
    }

    private static Alarm quorumLost(String cause, String remedy) {
        return new Alarm(
                ClusterCapability.QUORUM_LOST,
                "",
                "serviceUnavailable",
                "this node has no quorum and refuses connections: " + cause,
                remedy);
    }

    private static void addCopies(ClusterStatus status, List<Alarm> alarms) {
        HistoryFork fork = status.fork();
        if (fork != null) {
            alarms.add(new Alarm(
                    ClusterCapability.HISTORY_FORKED, "cluster", "error", fork.describe(), HistoryFork.REMEDY));
        }
        for (Clone clone : status.clones()) {
            alarms.add(new Alarm(
                    ClusterCapability.PEER_CLONED,
                    CloneNotices.nameOf(clone, status),
                    "error",
                    CloneNotices.describe(clone, status),
                    CloneNotices.remedy(status)));
        }
    }

    private String quorumRemedy(ClusterStatus status) {
        String notice = status.notice();
        if (notice != null && (!Site.of(status).isEmpty() || status.failureTolerance() >= 0)) {
            return notice;
        }
        for (ClusterStatus.Peer peer : status.peers()) {
            if (isMissing(status, peer)) {
                MissingMemberAdvice advice = advice(status, peer);
                if (!advice.isConnectFailure()) {
                    return notice == null ? advice.describe(peer) : notice;
                }
            }
        }
        return "start the nodes that are down, and check that their cluster port is reachable; "
                + "\"xmpp cluster status\" lists them and explains what to do if they are permanently lost";
    }

    /** No client notices that a witness is missing, so its alarm says why it matters. */
    private static String consequence(ClusterStatus status, ClusterStatus.Peer missing) {
        return missing.placement().witness()
                        && status.failureTolerance() >= 0
                        && Site.of(status).stream().anyMatch(site -> site.outcome() != Site.Outcome.CONTINUES)
                ? ", so the loss of a site would now stop the cluster"
                : "";
    }

    /** A member is missing until it serves again, because a process that fails at each start answers for a moment. */
    private boolean isMissing(ClusterStatus status, ClusterStatus.Peer peer) {
        return (!peer.up() || fullDisks.contains(peer.id()) || (cluster.serving() && cluster.hasEpochEnded(peer.id())))
                && !peer.id().equals(status.self())
                && !status.hasDiverged(peer)
                && status.brokenLinks().stream()
                        .noneMatch(link ->
                                link.node().equals(peer.id()) || link.peer().equals(peer.id()));
    }

    private MissingMemberAdvice advice(ClusterStatus status, ClusterStatus.Peer peer) {
        NodeDownReason ending = fullDisks.contains(peer.id()) ? NodeDownReason.DISK_FULL : endings.apply(peer.id());
        return MissingMemberAdvice.of(status, peer, ending, startCommands.of(peer));
    }

    /** Detects a reinstalled node that joined with its old address while its former identity is still a member. */
    private static void addDuplicateMembers(ClusterStatus status, List<Alarm> alarms) {
        Map<NodeAddress, ClusterStatus.Peer> byAddress = new HashMap<>();
        for (ClusterStatus.Peer peer : status.peers()) {
            ClusterStatus.Peer other = byAddress.putIfAbsent(peer.cluster(), peer);
            if (other != null) {
                ClusterStatus.Peer gone = peer.up() ? other : peer;
                alarms.add(new Alarm(
                        ClusterCapability.PEER_DOUBLE,
                        gone.id().value(),
                        "error",
                        peer.cluster() + " is a member twice, as " + other.id() + " and " + peer.id()
                                + ": a node that no longer exists is counted in the quorum size",
                        "remove the stale member: \"xmpp cluster remove " + gone.id() + "\""));
            }
        }
    }
}
