package org.trestle.xmpp.route.delivery;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.NodeId;
import org.trestle.xmpp.endpoint.ConnectorSessions;

/**
 * The components that have lost a connection, and are expected back. Their stanzas wait for them. If a component has not ended its last
 * connection itself, the wait is a <em>grace period</em>, in which its presence stays valid too: its program still has its calls, and
 * will not announce them again. A lease has this effect for a connector. Thread-safe.
 *
 * <p>The log entry that removes a connection says who has ended it, so every node begins the same grace period. A node that is
 * drained or stopped removes the connection first, ends its stream 100 ms later, and reads on until the component closes it.
 *
 * <p>A grace period counts only the time in which the component could have returned. Libraries multiply their delay by up to 2.7
 * after each failed attempt, so every second in which they could not adds {@link #BACKOFF_FACTOR} seconds.
 */
public final class AwaitedComponents {
    /** The wait for a peer that tries all nodes at once, or that has ended its connection itself. */
    public static final Duration SHORT_WAIT = Duration.ofSeconds(10);

    private static final int BACKOFF_FACTOR = 2;
    private static final int MAX_BACKOFF_SECONDS = 600;

    /** A component may have died with its node, so the absence of that node is awaited for only this many grace periods. */
    private static final int PERIODS_WITHOUT_NODE = 2;

    /** @param last the connection whose end has begun the grace period, if this node knows it */
    private record Wait(
            long seconds,
            boolean isGracePeriod,
            @Nullable ComponentConnectionEntry last,
            int ticksWithNode,
            int ticksWithoutNode) {

        Wait(Duration length, boolean isGracePeriod, @Nullable ComponentConnectionEntry last) {
            this(length.toSeconds(), isGracePeriod, last, 0, 0);
        }

        /** Returns whether the component's library may know only one node, and may back off. */
        boolean isOfPlainComponent() {
            return isGracePeriod && (last == null || !ConnectorSessions.isConnector(last));
        }

        Wait afterTick(Predicate<NodeId> acceptsComponents) {
            return last != null && isOfPlainComponent() && !acceptsComponents.test(last.node())
                    ? new Wait(seconds, isGracePeriod, last, ticksWithNode, ticksWithoutNode + 1)
                    : new Wait(seconds, isGracePeriod, last, ticksWithNode + 1, ticksWithoutNode);
        }

        /** The first tick may follow at once, so it does not count. */
        boolean isOver(int backoffSeconds) {
            long backoff = Math.min(backoffSeconds + (long) BACKOFF_FACTOR * ticksWithoutNode, MAX_BACKOFF_SECONDS);
            return ticksWithNode > seconds + backoff
                    || ticksWithoutNode > PERIODS_WITHOUT_NODE * seconds + backoffSeconds;
        }
    }

    private final Function<String, Duration> gracePeriods;
    private final Predicate<NodeId> acceptsComponents;
    private final Map<String, Wait> waits = new ConcurrentHashMap<>();

    /** The components whose presence this node has withdrawn since their last connection. */
    private final Set<String> ended = ConcurrentHashMap.newKeySet();

    /** The time that the latest outages of this node add to a grace period. Only the ticks use it. */
    private int backoffSeconds;

    /** @param gracePeriods returns the grace period of a plain component */
    AwaitedComponents(Function<String, Duration> gracePeriods, Predicate<NodeId> acceptsComponents) {
        this.gracePeriods = gracePeriods;
        this.acceptsComponents = acceptsComponents;
    }

    /** Lets a component's stanzas wait. A grace period is not extended, so that it ends for stanzas and presence together. */
    public void expectReconnect(String domain) {
        waits.compute(
                domain, (_, wait) -> wait != null && wait.isGracePeriod ? wait : new Wait(SHORT_WAIT, false, null));
    }

    /**
     * Returns false if the operator has turned the component's grace period off.
     *
     * @param last null if this node has not seen the connection end
     */
    boolean beginGracePeriod(String domain, @Nullable ComponentConnectionEntry last) {
        Duration length = gracePeriods.apply(domain);
        if (length.isPositive()) {
            waits.put(
                    domain,
                    new Wait(last != null && ConnectorSessions.isConnector(last) ? SHORT_WAIT : length, true, last));
        }
        return length.isPositive();
    }

    /** Begins a grace period for a component that another node has awaited, unless this node has one or has seen its end. */
    void continueGracePeriod(String domain) {
        if (!ended.contains(domain) && !isInGracePeriod(domain)) {
            beginGracePeriod(domain, null);
        }
    }

    void onEnded(String domain) {
        ended.add(domain);
    }

    public boolean contains(String domain) {
        return waits.containsKey(domain);
    }

    boolean isInGracePeriod(String domain) {
        Wait wait = waits.get(domain);
        return wait != null && wait.isGracePeriod;
    }

    /** Returns whether a component is still awaited after the {@link #SHORT_WAIT}. */
    public boolean isOverdue(String domain) {
        Wait wait = waits.get(domain);
        return wait != null && wait.ticksWithNode + wait.ticksWithoutNode > SHORT_WAIT.toSeconds();
    }

    /**
     * Ends the wait for a component that has connected. Returns whether it has evidently replaced the program whose presence was
     * kept, because only one of the two uses a connector.
     */
    boolean onConnected(ComponentConnectionEntry connection) {
        ended.remove(connection.domain());
        Wait wait = waits.remove(connection.domain());
        ComponentConnectionEntry last = wait == null ? null : wait.last;
        return last != null && ConnectorSessions.isConnector(last) != ConnectorSessions.isConnector(connection);
    }

    /** Counts one second in which this node has not served. The grace periods of its own components begin only afterwards. */
    void tickWithoutQuorum() {
        backoffSeconds = Math.min(backoffSeconds + BACKOFF_FACTOR, MAX_BACKOFF_SECONDS);
    }

    /** Counts one second in which this node has served, and returns the components whose grace period has ended. */
    List<String> tick() {
        if (waits.values().stream().noneMatch(Wait::isOfPlainComponent)) {
            backoffSeconds = Math.max(backoffSeconds - 1, 0);
        }
        waits.replaceAll((_, wait) -> wait.afterTick(acceptsComponents));
        return waits.entrySet().stream()
                .filter(each -> each.getValue().isOver(each.getValue().isOfPlainComponent() ? backoffSeconds : 0)
                        && waits.remove(each.getKey(), each.getValue())
                        && each.getValue().isGracePeriod)
                .map(Map.Entry::getKey)
                .toList();
    }
}
