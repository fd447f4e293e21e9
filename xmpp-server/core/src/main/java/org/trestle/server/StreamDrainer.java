package org.trestle.server;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.Priority;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.xmpp.component.ComponentDrainer;
import org.trestle.xmpp.component.ComponentFlusher;
import org.trestle.xmpp.component.Components;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.replication.SessionReplicator;
import org.trestle.xmpp.replication.SessionTransfer;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.PendingServiceRequests;
import org.trestle.xmpp.session.Sessions;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamRedirector;

/**
 * Drains this node for {@code node drain}, {@code xmpp drain} and a graceful shutdown, and decides whether it accepts new
 * connections. Thread-safe.
 *
 * <p>A resumable session never gets a stream error, because clients such as Jitsi's then forget their resumption ID. Its
 * connection is closed, and if the client does not resume elsewhere soon, another node adopts the session. Other sessions end
 * with {@code see-other-host}. A drain proceeds in steps, so that the other nodes do not get all logins at once.
 */
final class StreamDrainer {
    private static final Logger LOG = LoggerFactory.getLogger(StreamDrainer.class);

    /**
     * How long a shutdown waits for its sessions to move to other nodes. The standby node takes over any that remain.
     */
    static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(15);

    private static final Duration STEP = Duration.ofMillis(250);
    private static final Duration SHUTDOWN_STEP = Duration.ofMillis(100);

    /** A drain disconnects all clients within this many steps, which is half a minute. */
    private static final int MAX_STEPS = 120;

    private static final int MIN_SESSIONS_PER_STEP = 20;

    /**
     * How long a drain waits for a client to acknowledge the stanzas sent to it, or for the client's last stanzas to
     * reach their recipients.
     */
    private static final Duration ACK_TIMEOUT = Duration.ofSeconds(5);

    /**
     * How long a disconnected client gets to resume on another node before a peer is asked to adopt its session. Most
     * clients resume within this time, so that their sessions move only once.
     */
    private static final Duration RESUME_GRACE = Duration.ofSeconds(4);

    /**
     * How long a session that was bound during a drain is left alone, so that its client can enable stream resumption.
     * That also applies to a visitor's session from just before the drain, because a browser does not log in again.
     */
    private static final Duration ENABLE_GRACE = Duration.ofSeconds(2);

    /** How long a drain or a shutdown waits for a moment at which a service has no pending request. */
    private static final Duration SERVICE_TIMEOUT = Duration.ofSeconds(20);

    private static final Duration SERVICE_SHUTDOWN_TIMEOUT = Duration.ofSeconds(6);

    /** A service sends its next request within this time if the last IQ that it has received causes one. */
    private static final Duration SERVICE_REACTION_TIME = Duration.ofMillis(200);

    /** The longest that the components at a floating address wait for the clients to leave. */
    private static final Duration CLIENTS_TIMEOUT = STEP.multipliedBy(MAX_STEPS).plus(ACK_TIMEOUT);

    private static final StreamError STOPPING =
            StreamError.of(StreamError.Condition.SYSTEM_SHUTDOWN, XmppServer.STOPPING);

    private final Cluster cluster;
    private final Timers timers;
    private final Endpoints endpoints;
    private final Sessions sessions;
    private final Components components;
    private final SessionTransfer transfer;
    private final SessionReplicator replicator;
    private final Predicate<String> mayReturn;
    private final Object lock = new Object();

    /** Maps each session ID to the time, in nanoseconds, at which the drain started to disconnect that session. */
    private final Map<String, Long> reachedAtNanos = new HashMap<>();

    private @Nullable StreamRedirector otherNodes;
    private @Nullable ComponentDrainer componentDrainer;
    private @Nullable String host;
    private @Nullable CompletableFuture<Void> shutdown;
    private @Nullable CompletableFuture<Void> flush;
    private long shutdownDeadline;
    private Timers.@Nullable Timer next;
    private Instant startedAt = Instant.EPOCH;
    private long startedNanos;
    private int sessionsPerStep;
    private boolean closed;

    private volatile boolean acceptsClients = true;
    private volatile boolean acceptsComponents = true;
    private volatile boolean isStaying = true;
    private volatile Runnable onAcceptingChanged = () -> {};

    StreamDrainer(
            Cluster cluster,
            Timers timers,
            Endpoints endpoints,
            Sessions sessions,
            Components components,
            SessionTransfer transfer,
            SessionReplicator replicator,
            Predicate<String> mayReturn) {
        this.cluster = cluster;
        this.timers = timers;
        this.endpoints = endpoints;
        this.sessions = sessions;
        this.components = components;
        this.transfer = transfer;
        this.replicator = replicator;
        this.mayReturn = mayReturn;
        cluster.keepSessionsAfterFencing(true); // An earlier server of this process may have shut down.
    }

    boolean acceptsClients() {
        return acceptsClients;
    }

    boolean acceptsComponents() {
        return acceptsComponents;
    }

    /** Returns whether this node is neither being drained nor stopped. */
    boolean isStaying() {
        return isStaying;
    }

    /** Sets the listener that is called when this node starts or stops accepting connections. It must not block. */
    void onAcceptingChanged(Runnable listener) {
        onAcceptingChanged = listener;
    }

    /** Starts to drain clients and components to other nodes, or cancels the drain if {@code targets} is null. */
    void drainNode(@Nullable RedirectTargets targets) {
        synchronized (lock) {
            otherNodes = targets == null ? null : new StreamRedirector(targets::hasNodes, targets::forClient);
            if (componentDrainer != null) {
                componentDrainer.close();
            }
            componentDrainer = targets == null
                    ? null
                    : new ComponentDrainer(cluster, endpoints, components, timers, targets, mayReturn);
            restart();
        }
    }

    /**
     * Starts to drain clients but not components. Clients that cannot resume are redirected to {@code target}. A null
     * target cancels the drain.
     */
    void drainClients(@Nullable String target) {
        synchronized (lock) {
            host = target;
            restart();
        }
    }

    /** Hands all resumable sessions over at once. Completes when that is done or impossible, and never fails. */
    CompletionStage<Void> transferForShutdown() {
        synchronized (lock) {
            CompletableFuture<Void> done = shutdown;
            if (done == null) {
                done = new CompletableFuture<>();
                shutdown = done;
                cluster.keepSessionsAfterFencing(false);
                shutdownDeadline = timers.nanos() + SHUTDOWN_TIMEOUT.toNanos();
                restart();
            }
            return done;
        }
    }

    private boolean isActive() {
        return otherNodes != null || host != null || shutdown != null;
    }

    private void restart() {
        reachedAtNanos.clear();
        startedAt = timers.now();
        startedNanos = timers.nanos();
        sessionsPerStep = Math.max(MIN_SESSIONS_PER_STEP, (sessions.size() + MAX_STEPS - 1) / MAX_STEPS);
        step();
    }

    private void step() {
        synchronized (lock) {
            cancelStep();
            if (closed) {
                return;
            }
            transfer.enable(isActive());
            replicator.setDraining(isActive());
            updateAccepting();
            if (!isActive()) {
                return;
            }
            CompletableFuture<Void> stopping = shutdown;
            next = timers.after(stopping == null ? STEP : SHUTDOWN_STEP, this::step);
            if (cluster.serving()) {
                if (componentDrainer != null) {
                    componentDrainer.step(haveClientsLeft());
                }
                transfer.step();
                disconnectClients();
            }
            if (stopping != null && isShutdownReady()) {
                cancelStep();
                stopping.complete(null);
            }
        }
    }

    /**
     * Decides whether this node accepts new connections. A draining node normally refuses them, so that proxies and
     * clients try the next node. The exception is {@code xmpp drain} when no other node accepts sessions: new clients
     * are then accepted and redirected to the host that was given to that command. The component port opens again
     * for a component that has reached no other node.
     */
    private void updateAccepting() {
        isStaying = otherNodes == null && shutdown == null;
        String redirect = isStaying && !transfer.isPossible() ? host : null;
        boolean clients = isStaying && (host == null || redirect != null);
        sessions.redirectTo(redirect);
        components.setLeaving(!isStaying);
        boolean bridges = isStaying || (shutdown == null && componentDrainer != null && componentDrainer.takesBack());
        if (clients != acceptsClients || bridges != acceptsComponents) {
            acceptsClients = clients;
            acceptsComponents = bridges;
            onAcceptingChanged.run();
        }
    }

    private boolean haveClientsLeft() {
        return timers.nanos() - startedNanos >= CLIENTS_TIMEOUT.toNanos()
                || endpoints.all().stream()
                        .noneMatch(endpoint -> endpoint instanceof ClientSession session && !session.isDetached());
    }

    private void disconnectClients() {
        long now = timers.nanos();
        int quota = shutdown == null ? sessionsPerStep : Integer.MAX_VALUE;
        reachedAtNanos.keySet().removeIf(id -> endpoints.get(id) == null);
        String target = host;
        StreamRedirector redirector = target == null ? otherNodes : StreamRedirector.to(target);
        for (Endpoint endpoint : endpoints.all()) {
            if (!(endpoint instanceof ClientSession session) || session.isHalfClosed() || session.isRestoring()) {
                continue;
            }
            if (session.hasFinalInput()) {
                continue;
            }
            boolean keep = session.isResumable() && transfer.isPossible();
            if (!keep && (redirector == null || !mayRedirect(session, redirector))) {
                continue;
            }
            Long since = reachedAtNanos.get(session.id());
            if (since == null) {
                if (isBusyService(session, now) || quota-- <= 0) {
                    continue;
                }
                // A session that is already detached gets no grace period, because its client is unlikely to resume
                // soon.
                since = session.isDetached() ? now - RESUME_GRACE.toNanos() : now;
                reachedAtNanos.put(session.id(), since);
            }
            if (keep) {
                transfer(session, Duration.ofNanos(now - since));
            } else if (redirector != null) {
                session.lifecycle()
                        .redirectWhenDrained(
                                () -> redirector.next(session.connectionPeer()), now - since > ACK_TIMEOUT.toNanos());
            }
        }
    }

    /**
     * Returns whether disconnecting this session now would fail a request of a service. In the second half of the wait, a
     * moment between two requests is good enough. A service behind a connector does not notice the disconnection.
     */
    private boolean isBusyService(ClientSession session, long now) {
        PendingServiceRequests requests = session.serviceRequests();
        long timeout = (shutdown == null ? SERVICE_TIMEOUT : SERVICE_SHUTDOWN_TIMEOUT).toNanos();
        long waited = now - startedNanos;
        return requests != null
                && !session.isDetached()
                && !session.stream().isFromConnector()
                && waited < timeout
                && !requests.isIdleFor(waited < timeout / 2 ? SERVICE_REACTION_TIME : Duration.ZERO, now);
    }

    /**
     * Returns whether the drain may end this session and redirect its client. For a resumable session, this is the last
     * resort: the operator must have named a host to redirect to, and no other node must be able to continue the
     * session.
     */
    private boolean mayRedirect(ClientSession session, StreamRedirector redirector) {
        if (session.isResumable()) {
            return sessions.redirectHost() != null;
        }
        boolean justBound = (session.since().isAfter(startedAt) || session.priority() == Priority.ANONYMOUS)
                && session.since().plus(ENABLE_GRACE).isAfter(timers.now());
        return shutdown == null && !justBound && redirector.hasTargets();
    }

    private void transfer(ClientSession session, Duration waited) {
        session.lifecycle().disconnectForDrain();
        if (shutdown != null || waited.compareTo(RESUME_GRACE) >= 0) {
            transfer.offer(session, waited.compareTo(ACK_TIMEOUT) > 0);
        }
    }

    private boolean isShutdownReady() {
        if (!cluster.serving()) {
            return true;
        }
        if (isFlushingComponents()) {
            shutdownDeadline = timers.nanos() + SHUTDOWN_TIMEOUT.toNanos();
            return false;
        }
        int left = transfer.orphanedCount() + count(session -> session.isRestoring() || session.isResumable());
        if (timers.nanos() - shutdownDeadline >= 0) {
            LOG.warn("the transfer did not finish within {} s; sessions left: {}", SHUTDOWN_TIMEOUT.toSeconds(), left);
            return true;
        }
        // The components go last, so that they get what the sessions of this node have sent.
        return endpoints.all().stream().noneMatch(Endpoint::hasFinalInput)
                && !transfer.isInProgress()
                && !replicator.hasUnreplicatedOwedStanzas()
                && (left == 0 || !transfer.isPossible() || transfer.isRefusedByAll())
                && endComponents();
    }

    /** Returns whether the connections of the direct components have closed. */
    private boolean endComponents() {
        if (componentDrainer != null) {
            componentDrainer.endStaying(STOPPING);
        }
        return components.interruptPlain(STOPPING);
    }

    /** Only the last node has to, because a standby otherwise takes over what waits for the components. */
    private boolean isFlushingComponents() {
        if (flush == null && cluster.members().otherServersUp().isEmpty()) {
            flush = new ComponentFlusher(components, endpoints, timers).flush().toCompletableFuture();
        }
        return flush != null && !flush.isDone();
    }

    private int count(Predicate<ClientSession> filter) {
        return (int) endpoints.all().stream()
                .filter(endpoint -> endpoint instanceof ClientSession session && filter.test(session))
                .count();
    }

    /** Returns the sessions, component connections and replication work that still depend on this node. */
    DrainProgress remaining() {
        synchronized (lock) {
            if (!isActive()) {
                return new DrainProgress(sessions.size(), components.size(), null, false);
            }
            return new DrainProgress(
                    sessions.size() + transfer.orphanedCount(),
                    components.size(),
                    componentDrainer == null ? null : componentDrainer.moving(),
                    cluster.serving()
                            && (transfer.isInProgress() || !cluster.standbys().isDispensable()),
                    componentDrainer == null ? List.of() : componentDrainer.unmoved());
        }
    }

    private void cancelStep() {
        if (next != null) {
            next.cancel();
            next = null;
        }
    }

    void close() {
        synchronized (lock) {
            closed = true;
            cancelStep();
            transfer.enable(false);
            if (componentDrainer != null) {
                componentDrainer.close();
            }
            if (shutdown != null) {
                shutdown.complete(null);
            }
        }
    }
}
