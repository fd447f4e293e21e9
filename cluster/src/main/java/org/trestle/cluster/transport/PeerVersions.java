package org.trestle.cluster.transport;

import io.netty.channel.Channel;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.trestle.cluster.api.Cluster;

/**
 * Keeps releases that are too old off the links. A peer must support the cluster's feature level, and at least
 * {@link Cluster#OLDEST_LEVEL}. Thread-safe.
 */
final class PeerVersions {
    private final Map<Channel, Integer> agreed = new ConcurrentHashMap<>();
    private volatile int oldest = Cluster.OLDEST_LEVEL;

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
}
