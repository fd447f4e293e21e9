package org.trestle.xmpp.component;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.xmpp.component.UnmovedComponent.State;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.handover.CallParticipants;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamRedirector;

/**
 * Moves the components of a draining node to other nodes, one connection at a time, so that a component with two connections to this
 * node always keeps one. Calls must not overlap.
 *
 * <p>Many libraries ignore a redirect, and retry the one address that they know. If that is a floating address, it must move. Its
 * components therefore go last and together, when the move can harm no other connection. If a component still reaches no other node, this
 * node opens its port again and takes it back, unless the drain is forced.
 */
public final class ComponentDrainer {
    private static final Logger LOG = LoggerFactory.getLogger(ComponentDrainer.class);

    /** How long the next connection waits for a redirected component to connect to another node. */
    private static final Duration RECONNECT_TIMEOUT = Duration.ofSeconds(10);

    /** A component that follows a redirect connects within this time, so its floating address need not move. */
    private static final Duration RELEASE_DELAY = Duration.ofSeconds(1);

    /** This is longer than a floating address needs to move. It precedes the attempt that Whack, Twisted and slixmpp make after 10 s. */
    private static final Duration TAKE_BACK_DELAY = Duration.ofSeconds(7);

    /** A load balancer may lead a component back to this node by chance. */
    private static final int MAX_ATTEMPTS_BEHIND_BALANCER = 3;

    /** The first attempt may be a reset, which names no other node. */
    private static final int MAX_ATTEMPTS_AT_FLOATING_ADDRESS = 2;

    /** A component of which the drain has ended a connection. */
    private static final class Move {
        int attemptsLeft;
        long redirectedAtNanos;
        long connectedAtNanos;
        int calls;
        int endedCalls;
        boolean hasArrived;

        /** Changes only together with {@link #state}, so that a report always has one of them for an absent component. */
        boolean isMoving;

        /** Its connections to this node that the drain is not ending. */
        int connections;

        /** The endpoint that the component may retry, if that has a floating address. */
        @Nullable
        InetSocketAddress floating;

        @Nullable
        State state;
    }

    private final Cluster cluster;
    private final Endpoints endpoints;
    private final Components components;
    private final Timers timers;
    private final ComponentTargets targets;
    private final Predicate<String> mayReturn;
    private final StreamRedirector toAnyHost;
    private final StreamRedirector toCertifiedHost;
    private final Map<String, Move> moves = new TreeMap<>();

    /** The IDs of the connections that the drain is ending. */
    private final Set<String> ending = new HashSet<>();

    private boolean takesBack;

    /** @param mayReturn whether a component that has no connection may still continue its calls */
    public ComponentDrainer(
            Cluster cluster,
            Endpoints endpoints,
            Components components,
            Timers timers,
            ComponentTargets targets,
            Predicate<String> mayReturn) {
        this.cluster = cluster;
        this.endpoints = endpoints;
        this.components = components;
        this.timers = timers;
        this.targets = targets;
        this.mayReturn = mayReturn;
        this.toAnyHost = new StreamRedirector(targets::hasNodes, peer -> targets.forComponent(peer, false));
        this.toCertifiedHost = new StreamRedirector(targets::hasNodes, peer -> targets.forComponent(peer, true));
    }

    /** Returns a component that has just been redirected, and has not reached another node yet, or null. */
    public @Nullable String moving() {
        return moves.entrySet().stream()
                .filter(each -> each.getValue().isMoving)
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(null);
    }

    private boolean hasPassed(Duration time, long sinceNanos) {
        return timers.nanos() - sinceNanos >= time.toNanos();
    }

    /** Returns the components that the drain has failed to move, in alphabetical order. */
    public List<UnmovedComponent> unmoved() {
        List<UnmovedComponent> unmoved = new ArrayList<>();
        moves.forEach((domain, move) -> {
            if (move.endedCalls > 0) {
                unmoved.add(new UnmovedComponent(domain, State.CALLS_ENDED, move.endedCalls, 0));
            }
            if (move.state != null && (move.state != State.ABSENT || move.endedCalls == 0)) {
                unmoved.add(new UnmovedComponent(domain, move.state, move.calls, move.connections));
            }
        });
        return unmoved;
    }

    /** Returns whether the component port must be open, because a component has found no other node. */
    public boolean takesBack() {
        return takesBack && !targets.isForced();
    }

    /**
     * Follows the redirected components, and redirects the next one. Called a few times a second.
     *
     * @param haveClientsLeft whether the clients no longer need this host's floating addresses
     */
    public void step(boolean haveClientsLeft) {
        ending.removeIf(id -> endpoints.get(id) == null);
        List<ComponentConnection> remaining = remaining();
        Set<InetSocketAddress> retried = new HashSet<>();
        takesBack = false;
        moves.forEach((domain, move) -> {
            move.connections = (int) remaining.stream()
                    .filter(each -> domainOf(each).equals(domain))
                    .count();
            follow(domain, move);
            takesBack |= hasPassed(TAKE_BACK_DELAY, move.connectedAtNanos);
            if (move.floating != null && hasPassed(RELEASE_DELAY, move.connectedAtNanos)) {
                retried.add(move.floating);
            }
        });
        targets.releaseAddresses(retried);
        if (moving() == null && targets.hasNodes()) {
            redirectNext(remaining.stream().filter(this::mayRedirect).toList(), haveClientsLeft);
        }
    }

    private void follow(String domain, Move move) {
        boolean isHere = move.connections > 0;
        boolean isElsewhere = components.isConnectedElsewhere(domain);
        if (isElsewhere || isHere) {
            move.connectedAtNanos = timers.nanos();
            move.calls = 0;
            move.floating = null;
        } else if (move.calls > 0 && cluster.directory().active(domain) == null && !mayReturn.test(domain)) {
            move.endedCalls += move.calls;
            move.calls = 0;
            LOG.warn("{}", new UnmovedComponent(domain, State.CALLS_ENDED, move.endedCalls, 0).describe());
        }
        move.hasArrived |= isElsewhere;
        move.isMoving = !move.hasArrived && !hasPassed(RECONNECT_TIMEOUT, move.redirectedAtNanos);
        State state = move.hasArrived || move.isMoving ? null : stateOf(move, isHere);
        if (state != null && state != move.state && move.endedCalls == 0) {
            LOG.warn(
                    "{}; give it a connector, a load balancer or floating addresses",
                    new UnmovedComponent(domain, state, move.calls, move.connections).describe());
        }
        move.state = state;
    }

    private @Nullable State stateOf(Move move, boolean isHere) {
        if (isHere) {
            return move.attemptsLeft > 0 || targets.isForced() ? null : State.STAYING;
        }
        return move.calls > 0 ? State.AWAITED : State.ABSENT;
    }

    /** A component's oldest connection comes first, so that its newest one, which receives its stanzas, stays open longest. */
    private List<ComponentConnection> remaining() {
        List<ComponentConnection> open = new ArrayList<>();
        for (Endpoint endpoint : endpoints.all()) {
            if (endpoint instanceof ComponentConnection connection
                    && connection.isOpen()
                    && !ending.contains(connection.id())) {
                open.add(connection);
            }
        }
        open.sort(Comparator.comparing(ComponentDrainer::domainOf).thenComparing(ComponentConnection::since));
        return open;
    }

    private static String domainOf(ComponentConnection connection) {
        return connection.address().domain();
    }

    private boolean mayRedirect(ComponentConnection connection) {
        Move move = moves.get(domainOf(connection));
        return move == null || move.hasArrived || move.attemptsLeft > 0 || targets.isForced();
    }

    private void redirectNext(List<ComponentConnection> candidates, boolean haveClientsLeft) {
        for (ComponentConnection connection : candidates) {
            if (!dependsOnFloatingAddress(connection)) {
                redirect(connection);
                return;
            }
        }
        if (haveClientsLeft) {
            candidates.forEach(this::redirect);
        }
    }

    private boolean dependsOnFloatingAddress(ComponentConnection connection) {
        return !connection.resendsUnacknowledged()
                && targets.usesFloatingAddress(connection.connectionPeer())
                && !components.isConnectedElsewhere(domainOf(connection));
    }

    private void redirect(ComponentConnection connection) {
        String domain = domainOf(connection);
        LOG.info("component={} is being redirected to another node", domain);
        ConnectionPeer peer = connection.connectionPeer();
        boolean isFloating = dependsOnFloatingAddress(connection);
        boolean isFirstAttempt = !moves.containsKey(domain);
        Move move = moves.computeIfAbsent(domain, first -> new Move());
        if (isFirstAttempt || move.hasArrived) {
            move.attemptsLeft = peer.path() != ConnectionPeer.Path.DIRECT
                    ? MAX_ATTEMPTS_BEHIND_BALANCER
                    : isFloating ? MAX_ATTEMPTS_AT_FLOATING_ADDRESS : 1;
        }
        move.attemptsLeft--;
        move.hasArrived = false;
        move.isMoving = true;
        move.state = null;
        move.redirectedAtNanos = timers.nanos();
        move.connectedAtNanos = move.redirectedAtNanos;
        move.floating = isFloating ? peer.server() : null;
        move.calls = components.isConnectedElsewhere(domain)
                ? 0
                : CallParticipants.of(cluster, domain).byCall().size();
        ending.add(connection.id());

        // A connector trusts the nodes by the cluster's domain or CA, whichever address it dials.
        StreamRedirector redirector =
                connection.stream().secured() && !connection.resendsUnacknowledged() ? toCertifiedHost : toAnyHost;
        components.interrupt(connection, () -> redirector.next(peer), isFloating && isFirstAttempt);
    }

    /** Ends the connections of the components that have stayed, because this node stops. They are known to ignore its errors. */
    public void endStaying(StreamError error) {
        for (ComponentConnection connection : remaining()) {
            if (!connection.resendsUnacknowledged() && !mayRedirect(connection)) {
                components.interrupt(connection, () -> error, true);
            }
        }
    }

    /** Withdraws the requests of this drain to the host. */
    public void close() {
        targets.releaseAddresses(Set.of());
    }
}
