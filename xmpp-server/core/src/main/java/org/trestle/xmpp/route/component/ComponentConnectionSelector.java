package org.trestle.xmpp.route.component;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.delivery.AwaitedComponents;

/** Knows which connections of a component can get stanzas, and whether a component without one is expected back. Thread-safe. */
final class ComponentConnectionSelector {
    private static final Logger LOG = LoggerFactory.getLogger(ComponentConnectionSelector.class);

    /** How long the node of a removed connection may take to report whether its component is expected back. */
    private static final int LEAVING_TIMEOUT_SECONDS = 10;

    /** How long a closed connection is remembered. This node's directory may still list it, if it applies the log late. */
    private static final int CLOSED_RETENTION_SECONDS = 30;

    private final Cluster cluster;
    private final ConnectorLeases leases;
    private final AwaitedComponents awaited;
    private final Endpoints endpoints;
    private final RouteMeters meters;

    /** The connections that have left the directory for a reason that is not known yet, with the seconds left to learn it. */
    private final Map<ComponentConnectionEntry, Integer> leaving = new ConcurrentHashMap<>();

    /** The connections that will confirm no more stanzas, with the seconds until they are forgotten. */
    private final Map<String, Integer> closed = new ConcurrentHashMap<>();

    /** For each component, the number of stanzas that were returned since the last log message. */
    private final Map<String, Integer> bouncedCounts = new ConcurrentHashMap<>();

    private volatile boolean isStopping;

    ComponentConnectionSelector(
            Cluster cluster,
            ConnectorLeases leases,
            AwaitedComponents awaited,
            Endpoints endpoints,
            RouteMeters meters) {
        this.cluster = cluster;
        this.leases = leases;
        this.awaited = awaited;
        this.endpoints = endpoints;
        this.meters = meters;
    }

    /** Returns the connections to try, newest first. */
    List<ComponentConnectionEntry> of(String domain) {
        List<ComponentConnectionEntry> listed = cluster.directory().attachments(domain);
        return closed.isEmpty()
                ? listed
                : listed.stream().filter(each -> !isClosed(each)).toList();
    }

    /** Returns the connections of one instance of a pool, newest first. */
    List<ComponentConnectionEntry> of(String domain, String session) {
        String link = ConnectorSessions.connectionIdSuffix(session.substring(session.indexOf('/') + 1));
        List<ComponentConnectionEntry> own = new ArrayList<>(2);
        for (ComponentConnectionEntry each : cluster.directory().attachments(domain)) {
            if (each.connection().endsWith(link) && !isClosed(each)) {
                own.add(each);
            }
        }
        return own;
    }

    boolean isActive(ComponentConnectionEntry connection) {
        String domain = connection.domain();
        String session = ConnectorSessions.sessionOf(domain, connection.connection());
        ComponentConnectionEntry active = leases.addressInPool(domain, session) == null
                ? cluster.directory().active(domain)
                : ConnectorSessions.newestConnection(cluster.directory(), session);
        return active != null && active.connection().equals(connection.connection());
    }

    /** Records that the last node is stopping, so that no connection may be waited for any more. */
    void markStopping() {
        isStopping = true;
    }

    boolean isStopping() {
        return isStopping;
    }

    boolean isOpenHere(ComponentConnectionEntry connection) {
        Endpoint here = endpoints.get(connection.connection());
        return here != null && here.isOpen();
    }

    boolean isClosed(ComponentConnectionEntry connection) {
        return !closed.isEmpty() && closed.containsKey(connection.connection());
    }

    /** Records that no more receipts can arrive from a connection. */
    void closed(String connection) {
        closed.put(connection, CLOSED_RETENTION_SECONDS);
        leaving.keySet().removeIf(each -> each.connection().equals(connection));
    }

    /** Waits until the node of a removed connection reports it closed. By then it has said whether the component is expected back. */
    void leaves(ComponentConnectionEntry connection) {
        leaving.put(connection, LEAVING_TIMEOUT_SECONDS);
        if (isClosed(connection)) {
            leaving.remove(connection);
        }
    }

    boolean mayReconnect(String domain) {
        return isReconnecting(domain)
                || leaving.keySet().stream().anyMatch(each -> each.domain().equals(domain));
    }

    boolean isReconnecting(String domain) {
        return awaited.contains(domain) || leases.hasLease(domain, Lease::isInUse);
    }

    /** Returns whether a component has been away for so long that requests must not wait for the rest of its grace period. */
    boolean isOverdue(String domain) {
        return awaited.isOverdue(domain) && !leases.hasLease(domain, Lease::isInUse);
    }

    /** Starts to wait for a component that has lost a connection. */
    void expectReconnect(String domain) {
        awaited.expectReconnect(domain);
    }

    void reconnected(String domain) {
        leaving.keySet().removeIf(each -> each.domain().equals(domain));
    }

    /** Counts a stanza that was returned because its component did not reconnect in time, or its queue was full. */
    void recordBounced(String domain) {
        bouncedCounts.merge(domain, 1, Integer::sum);
        meters.componentUnavailable(1);
    }

    /** Applies the timeouts, and logs the returned stanzas. Called about once a second. */
    void tick() {
        for (String domain : List.copyOf(bouncedCounts.keySet())) {
            LOG.warn(
                    "component={} did not reconnect in time, or its buffer was full: {} stanzas for it were returned to "
                            + "their senders; a second connection to another node would prevent this",
                    domain,
                    bouncedCounts.remove(domain));
        }
        countDown(leaving);
        countDown(closed);
    }

    private static <K> void countDown(Map<K, Integer> secondsLeft) {
        for (K key : secondsLeft.keySet()) {
            secondsLeft.computeIfPresent(key, (same, left) -> left > 1 ? left - 1 : null);
        }
    }
}
