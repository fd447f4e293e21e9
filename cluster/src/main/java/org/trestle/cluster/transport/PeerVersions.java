package org.trestle.cluster.transport;

import io.netty.channel.Channel;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;

/**
 * Keeps releases that are too old off the links. A peer must support the cluster's feature level, and at least
 * {@link Cluster#OLDEST_LEVEL}. Thread-safe.
 *
 * <p>The greeting of the previous release has the {@link FrameWireFormat#SHARED_VERSION}, so each process that sends it is
 * asked for its release before this node sends it anything else. Only an outbound link can carry that question. Until
 * the answer has come, the inbound links of that process stay open, because it may have to announce a new address.
 */
final class PeerVersions {
    /** The RPC that answers with a node's release. A node knows it only once it has started completely. */
    static final String RELEASE_SUBJECT = "node-build";

    private static final String PREVIOUS_RELEASE_PREFIX = "1.3.";

    /** Whether this node forms links with a process. */
    enum Support {
        SUPPORTED,
        TOO_OLD,
        UNKNOWN
    }

    private record Answer(long instance, Support support) {}

    private final Map<NodeId, Answer> answers = new ConcurrentHashMap<>();
    private final Map<Channel, Integer> agreed = new ConcurrentHashMap<>();
    private volatile int oldest = FrameWireFormat.SHARED_VERSION;

    /** Returns the oldest protocol version that this node accepts. */
    int oldest() {
        return oldest;
    }

    /** See {@link PeerTransport#requireLevel}. */
    void require(int level) {
        if (level > Cluster.OLDEST_LEVEL) {
            oldest = level;
            agreed.forEach((channel, version) -> {
                if (version < level) {
                    channel.close();
                }
            });
        }
    }

    /** Returns whether a connection may use the version. If so, it is closed when the feature level rises above that. */
    boolean agree(Channel channel, int version) {
        // The connection is registered before the check, so that a concurrent rise cannot miss it.
        agreed.put(channel, version);
        channel.closeFuture().addListener(closed -> agreed.remove(channel));
        return version >= oldest && version <= FrameWireFormat.VERSION;
    }

    /** Judges a {@linkplain PeerInstances process} that has agreed on the version. */
    Support supportOf(NodeId node, long instance, int version) {
        if (version != FrameWireFormat.SHARED_VERSION) {
            return Support.SUPPORTED;
        }
        if (instance == PeerInstances.UNKNOWN) {
            return Support.TOO_OLD;
        }
        Answer answer = answers.get(node);
        return answer != null && answer.instance() == instance ? answer.support() : Support.UNKNOWN;
    }

    /** Records the answer of a process to {@link #RELEASE_SUBJECT}. */
    void recordRelease(NodeId node, long instance, String release) {
        answers.put(
                node,
                new Answer(
                        instance, release.startsWith(PREVIOUS_RELEASE_PREFIX) ? Support.SUPPORTED : Support.TOO_OLD));
    }
}
