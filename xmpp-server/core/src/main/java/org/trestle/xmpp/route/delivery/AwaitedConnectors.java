package org.trestle.xmpp.route.delivery;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.xmpp.endpoint.ConnectorSessions;

/**
 * The components without a lease (behind a connector of release 1.1) that have lost all connections
 * through a fault of the cluster, and are expected back. Such a
 * component has noticed nothing and will not send its presence again, so that presence stays valid for a while. Thread-safe.
 */
final class AwaitedConnectors {
    private static final int TIMEOUT_SECONDS = 10;

    private final Map<String, Integer> secondsLeft = new ConcurrentHashMap<>();

    /** For this many more seconds of service, a closed connection is attributed to the last loss of the quorum. */
    private final AtomicInteger recoverySeconds = new AtomicInteger();

    void onQuorumLost() {
        recoverySeconds.set(TIMEOUT_SECONDS);
    }

    /** Handles the end of a component's last connection, and returns whether the component is awaited. */
    boolean await(ComponentConnectionEntry last, ClusterSessionDirectory.Cause cause) {
        boolean isExpected = ConnectorSessions.isConnector(last)
                && (cause == ClusterSessionDirectory.Cause.NODE_LOST || recoverySeconds.get() > 0);
        if (isExpected) {
            secondsLeft.put(last.domain(), TIMEOUT_SECONDS);
        }
        return isExpected;
    }

    boolean contains(String domain) {
        return secondsLeft.containsKey(domain);
    }

    /** Stops waiting for a component, and returns whether it was awaited. */
    boolean remove(String domain) {
        return secondsLeft.remove(domain) != null;
    }

    /** Counts one second in which this node has served, and returns the components that are no longer awaited. */
    List<String> tick() {
        recoverySeconds.updateAndGet(left -> Math.max(0, left - 1));
        secondsLeft.replaceAll((domain, left) -> left - 1);
        return secondsLeft.keySet().stream()
                .filter(domain -> secondsLeft.remove(domain, 0))
                .toList();
    }
}
