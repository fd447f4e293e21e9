package org.trestle.cluster.node;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.membership.AdmissionProtocol;
import org.trestle.cluster.membership.ClusterDataDirectorySwitcher;
import org.trestle.cluster.membership.MemberListFile;
import org.trestle.cluster.pki.NodeIdentity;
import org.trestle.cluster.transport.FeatureLevelProbe;

/**
 * Refuses a rolling upgrade of a cluster below {@link Cluster#OLDEST_LEVEL} before the node opens its data, so that the earlier
 * release can start again. If this check misses a running member, {@link NodeUpAnnouncer} keeps the node from serving.
 */
public final class UpgradeCheck {
    /** The two ways to continue, for operator messages. */
    static final String REMEDY = "Either run " + Cluster.PREVIOUS_RELEASE
            + " on every node, and remove the members that do not return, until"
            + " \"xmpp cluster status\" shows feature level " + Cluster.OLDEST_LEVEL
            + ". Or take a backup, stop all nodes, and start them all with this release.";

    private UpgradeCheck() {}

    /** Fails while other members run an earlier release below that level. It only reads the data directory, and blocks. */
    public static void requireSupportedCluster(Path data) throws IOException {
        List<String> older = olderMembers(data);
        if (!older.isEmpty()) {
            throw new IOException("a rolling upgrade to this release needs feature level " + Cluster.OLDEST_LEVEL
                    + ", but an earlier release runs below that level on " + String.join(", ", older)
                    + ". This node's data is unchanged, so its earlier release can start again. " + REMEDY);
        }
    }

    /** Returns the names of the members that run below that level. Blocks. */
    static List<String> olderMembers(Path data) throws IOException {
        Path directory = new ClusterDataDirectorySwitcher(data).current;
        if (!NodeIdentity.exists(directory) || MemberListFile.level(directory) >= Cluster.OLDEST_LEVEL) {
            return List.of();
        }
        NodeIdentity identity = NodeIdentity.load(directory);
        return olderMembers(identity.node(), MemberListFile.read(directory), new FeatureLevelProbe(identity)::probe);
    }

    static List<String> olderMembers(
            NodeId self,
            List<AdmissionProtocol.Member> members,
            Function<NodeAddress, FeatureLevelProbe.Result> probe) {
        List<String> older = new ArrayList<>();
        for (AdmissionProtocol.Member member : members) {
            FeatureLevelProbe.Result result =
                    member.id().equals(self) ? FeatureLevelProbe.Result.UNKNOWN : probe.apply(member.cluster());
            if (result == FeatureLevelProbe.Result.OLDEST_LEVEL_REACHED) {
                return List.of(); // The level has risen while this node was down.
            }
            if (result == FeatureLevelProbe.Result.BELOW_OLDEST_LEVEL) {
                older.add(member.name());
            }
        }
        return older;
    }
}
