package org.trestle.xmpp.route.delivery;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.xmpp.endpoint.ConnectorSessions;

/**
 * The components that have lost a connection, and are expected back. Their stanzas wait for them. If the cluster has ended the last
 * connection, the wait is a <em>grace period</em>, in which the component's presence stays valid too: its program still has its calls, and
 * will not announce them again. A lease has this effect for a connector. Thread-safe.
 *
 * <p>The log entry that removes a connection says whether the cluster has ended it, so every node begins the same grace period. A node that is
 * drained or stopped removes the connection first, ends its stream 100 ms later, and reads on until the component closes it.
 */
public final class AwaitedComponents {
    /** The first tick may follow at once, so a component has between 10 and 11 s. */
    private static final int TIMEOUT_TICKS = 11;

    /** @param last the connection whose end has begun the grace period, if this node knows it */
    private record Wait(
            int ticksLeft, boolean isGracePeriod, @Nullable ComponentConnectionEntry last) {}

    private final Map<String, Wait> waits = new ConcurrentHashMap<>();

    /** Lets a component's stanzas wait. A grace period is not extended, so that it ends for stanzas and presence together. */
    public void expectReconnect(String domain) {
        waits.compute(
                domain,
                (same, wait) -> wait != null && wait.isGracePeriod ? wait : new Wait(TIMEOUT_TICKS, false, null));
    }

    void beginGracePeriod(String domain, @Nullable ComponentConnectionEntry last) {
        waits.put(domain, new Wait(TIMEOUT_TICKS, true, last));
    }

    public boolean contains(String domain) {
        return waits.containsKey(domain);
    }

    boolean isInGracePeriod(String domain) {
        Wait wait = waits.get(domain);
        return wait != null && wait.isGracePeriod;
    }

    /**
     * Ends the wait for a component that has connected. Returns whether it has evidently replaced the program whose presence was
     * kept, because only one of the two uses a connector.
     */
    boolean onConnected(ComponentConnectionEntry connection) {
        Wait wait = waits.remove(connection.domain());
        ComponentConnectionEntry last = wait == null ? null : wait.last;
        return last != null && ConnectorSessions.isConnector(last) != ConnectorSessions.isConnector(connection);
    }

    /** Counts one second in which this node has served, and returns the components whose grace period has ended. */
    List<String> tick() {
        waits.replaceAll((domain, wait) -> new Wait(wait.ticksLeft - 1, wait.isGracePeriod, wait.last));
        return waits.entrySet().stream()
                .filter(each -> each.getValue().ticksLeft == 0
                        && waits.remove(each.getKey(), each.getValue())
                        && each.getValue().isGracePeriod)
                .map(Map.Entry::getKey)
                .toList();
    }
}
