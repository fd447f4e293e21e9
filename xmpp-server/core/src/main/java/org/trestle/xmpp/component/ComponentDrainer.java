package org.trestle.xmpp.component;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.stream.StreamRedirector;

/**
 * Redirects the components of a draining node to other nodes, one connection at a time. It waits for each component to
 * connect elsewhere before it redirects the next connection, so a component with two connections to this node always
 * keeps one. Calls must not overlap.
 */
public final class ComponentDrainer {
    private static final Logger LOG = LoggerFactory.getLogger(ComponentDrainer.class);
    /**
     * How long to wait for a redirected component to connect to another node. The limit keeps a component that knows no
     * other node from blocking the drain.
     */
    private static final Duration RECONNECT_TIMEOUT = Duration.ofSeconds(10);

    private final Cluster cluster;
    private final Endpoints endpoints;
    private final Components components;
    private final Timers timers;
    private final StreamRedirector toAnyHost;
    private final StreamRedirector toCertifiedHost;
    private final Set<String> redirected = new HashSet<>();
    private volatile @Nullable String moving;
    private long redirectedAtNanos;

    /** @param hosts returns the destinations for a peer, given whether it may verify their certificates for their names */
    public ComponentDrainer(
            Cluster cluster,
            Endpoints endpoints,
            Components components,
            Timers timers,
            BooleanSupplier hasTargets,
            BiFunction<ConnectionPeer, Boolean, List<String>> hosts) {
        this.cluster = cluster;
        this.endpoints = endpoints;
        this.components = components;
        this.timers = timers;
        this.toAnyHost = new StreamRedirector(hasTargets, peer -> hosts.apply(peer, false));
        this.toCertifiedHost = new StreamRedirector(hasTargets, peer -> hosts.apply(peer, true));
    }

    /** Returns the redirected component that has not reached another node yet, or null. Thread-safe. */
    public @Nullable String moving() {
        return moving;
    }

    /**
     * Redirects the next connection once the previous component has reconnected elsewhere or timed out. Called a few
     * times a second.
     */
    public void step() {
        String last = moving;
        if (last != null) {
            boolean timedOut = timers.nanos() - redirectedAtNanos > RECONNECT_TIMEOUT.toNanos();
            if (!isConnectedElsewhere(last) && !timedOut) {
                return;
            }
            if (timedOut) {
                LOG.warn(
                        "component={} was redirected but has not connected to another node; check that it is "
                                + "configured with their addresses",
                        last);
            }
            moving = null;
        }
        ComponentConnection next = toAnyHost.hasTargets() ? next() : null;
        if (next != null) {
            String domain = next.address().domain();
            redirected.add(domain);
            moving = domain;
            redirectedAtNanos = timers.nanos();
            redirect(next);
        }
    }

    private boolean isConnectedElsewhere(String domain) {
        return attachments(domain).stream().anyMatch(each -> !each.node().equals(cluster.self()));
    }

    private List<ComponentConnectionEntry> attachments(String domain) {
        return cluster.directory().attachments(domain);
    }

    /**
     * Returns the next connection to redirect, or null. Components are taken in alphabetical order. A component's
     * oldest connection is redirected first, so that its newest one, which receives its stanzas, stays open longest. A
     * component that was already redirected is skipped until it has connected to another node.
     */
    private @Nullable ComponentConnection next() {
        TreeMap<String, ComponentConnection> oldest = new TreeMap<>();
        for (Endpoint endpoint : endpoints.all()) {
            if (endpoint instanceof ComponentConnection connection && connection.isOpen()) {
                oldest.merge(
                        connection.address().domain(),
                        connection,
                        (one, other) -> one.since().isAfter(other.since()) ? other : one);
            }
        }
        for (ComponentConnection connection : oldest.values()) {
            String domain = connection.address().domain();
            if (!redirected.contains(domain) || isConnectedElsewhere(domain)) {
                return connection;
            }
        }
        return null;
    }

    private void redirect(ComponentConnection connection) {
        LOG.info("component={} is being redirected to another node", connection.address());
        // A connector trusts the nodes by the cluster's domain or CA, whichever address it dials.
        StreamRedirector redirector =
                connection.stream().secured() && !connection.resendsUnacknowledged() ? toCertifiedHost : toAnyHost;
        components.interrupt(connection, () -> redirector.next(connection.connectionPeer()));
    }
}
