package org.trestle.feature.edge.link;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.cluster.api.Placement;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.ControlMessage;
import org.trestle.edge.protocol.EdgePolicy;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.edge.protocol.TunnelTicket;
import org.trestle.feature.edge.EdgeCredentials;
import org.trestle.feature.edge.EdgeLoginCipher;
import org.trestle.feature.edge.EdgeRecord;
import org.trestle.feature.federation.policy.FederationMode;
import org.trestle.feature.federation.policy.FederationStore;
import org.trestle.feature.federation.stream.ServerStreamElements;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.xmpp.policy.DrainingSites;

/**
 * This node's control link to one edge proxy. It reconnects whenever the link is down. The client connections through
 * the edge survive a short outage of the link, but are reset if the edge stays silent for longer than its timeout.
 * Confined to the control event loop, except for {@link #state}.
 */
final class EdgeLink {
    private static final Logger log = LoggerFactory.getLogger(EdgeLink.class);

    /**
     * The minimum number of times that the link's timer fires within one link timeout. The edge proxy's silence is
     * measured by counting these ticks rather than by the clock, so that a pause of this node does not make the edge
     * appear dead.
     */
    private static final int TICKS_PER_TIMEOUT = 12;

    private static final Duration MAX_TICK = Duration.ofMillis(250);
    private static final Duration HEARTBEAT_INTERVAL = Duration.ofMillis(500);
    private static final Duration REDIAL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration GREETING_TIMEOUT = Duration.ofSeconds(10);
    /** How long the clients of an edge in a drained site may stay. A node's own drain takes about as long. */
    private static final Duration SITE_DRAIN_GRACE = Duration.ofSeconds(30);

    private static final int MAX_STATUS_REQUESTS = 64;

    private final Dependencies node;
    private final DataConnections data;
    private final Deque<CompletableFuture<EdgeStatusReport>> statusRequests = new ArrayDeque<>();

    private final Map<TunnelTicket, CompletableFuture<Void>> connectRequests = new HashMap<>();
    private EdgeRecord edge;

    /** The ID with which this node has greeted the edge. It changes when the node joins, leaves or recovers a cluster. */
    private String nodeId = "";

    private String instance = "";
    private @Nullable ControlConnection connection;
    private @Nullable Future<?> nextTick;
    private @Nullable AdvertisedEdgeConfig profile;
    private @Nullable LinkFailure failure;
    private @Nullable PolicySource sentPolicy;
    private boolean welcomed;
    private boolean up;
    private boolean relaying;
    private boolean sentAccepting;

    /** Whether the edge may ask about logins. Each heartbeat reply allows one request, which limits this node's work. */
    private boolean mayCheckLogins;

    /** For how long the edge's site has been draining, or null if it is not. */
    private @Nullable Duration siteDrain;

    /**
     * The number of heartbeats that the edge proxy has not answered yet. While it is zero, heartbeat replies are
     * ignored. This limits how often an edge can change the list of TURN relays offered to clients, because each reply
     * can change that list.
     */
    private int unansweredHeartbeats;

    private long changedNanos = System.nanoTime();
    private long dialedNanos;
    private long heartbeatNanos;
    private Duration silence = Duration.ZERO;
    private Duration roundTrip = Duration.ZERO;
    private Duration clockOffset = Duration.ZERO;
    private volatile Published published;

    /**
     * The dependencies that the links to all edge proxies share.
     *
     * @param loop the event loop of the control connections
     * @param onChange called when a link comes up or goes down, or its edge changes
     */
    record Dependencies(EdgeLinks.Parts parts, EventLoop loop, TunnelledClients clients, Runnable onChange) {}

    /**
     * The values from which an edge proxy's settings ({@link EdgePolicy}) are derived. The link compares these values
     * to detect a change, which is cheaper than deriving the settings again.
     */
    private record PolicySource(
            Set<String> members,
            boolean draining,
            List<String> names,
            CredentialSnapshot credentials,
            boolean federating) {}

    private record Published(LinkState state, long changedNanos) {}

    EdgeLink(Dependencies node, EdgeRecord edge) {
        this.node = node;
        this.edge = edge;
        this.data = new DataConnections(node.parts().loops(), node.clients());
        this.published = new Published(
                new LinkState(edge, false, Duration.ZERO, null, null, Duration.ZERO, Duration.ZERO, false, 0),
                changedNanos);
    }

    void start() {
        dial();
        scheduleTick();
    }

    EdgeRecord edge() {
        return edge;
    }

    /** Applies a changed record of this edge proxy from the replicated state, and sends the edge its new settings. */
    void update(EdgeRecord current) {
        edge = current;
        synchronize();
        publish();
    }

    /** Returns a snapshot of the link's state. Thread-safe. */
    LinkState state() {
        Published last = published;
        LinkState state = last.state();
        return new LinkState(
                state.edge(),
                state.up(),
                Duration.ofNanos(System.nanoTime() - last.changedNanos()),
                state.profile(),
                state.failure(),
                state.roundTrip(),
                state.clockOffset(),
                state.relaying(),
                data.size());
    }

    /** Returns the edge's record, which is also draining while the edge's site is. */
    private EdgeRecord effectiveEdge() {
        return siteDrain == null ? edge : edge.withDraining(true);
    }

    /** Starts or ends the drain of the edge together with that of its site. */
    private void followSiteDrain() {
        boolean draining = profile != null && new DrainingSites(node.parts().cluster()).isInEffect(profile.site());
        if (draining != (siteDrain != null)) {
            siteDrain = draining ? Duration.ZERO : null;
            publish();
        }
    }

    private void publish() {
        LinkState before = published.state();
        published = new Published(
                new LinkState(
                        effectiveEdge(),
                        up,
                        Duration.ZERO,
                        profile,
                        failure,
                        roundTrip,
                        clockOffset,
                        up && relaying,
                        0),
                changedNanos);
        if (before.up() != up
                || before.relaying() != (up && relaying)
                || !before.edge().equals(effectiveEdge())
                || !Objects.equals(before.profile(), profile)) {
            node.onChange().run();
        }
    }

    private void dial() {
        dialedNanos = System.nanoTime();
        if (hasNewNodeId()) {
            nodeId = node.parts().cluster().self().value();
            instance = UUID.randomUUID().toString();
        }
        ControlConnection dialed = new ControlConnection(this::received, this::ended);
        connection = dialed;
        dialed.open(
                node.loop(),
                edge,
                new ControlMessage.Hello(
                        ControlMessage.VERSION,
                        nodeId,
                        instance,
                        node.parts().nodeName(),
                        node.parts().site()));
    }

    private boolean hasNewNodeId() {
        return !nodeId.equals(node.parts().cluster().self().value());
    }

    private Duration timeout() {
        return profile == null ? GREETING_TIMEOUT : Duration.ofMillis(profile.timeoutMillis());
    }

    private Duration tickInterval() {
        return Collections.min(List.of(MAX_TICK, timeout().dividedBy(TICKS_PER_TIMEOUT)));
    }

    private void scheduleTick() {
        nextTick = node.loop().schedule(this::tick, tickInterval().toMillis(), TimeUnit.MILLISECONDS);
    }

    private void tick() {
        scheduleTick();
        silence = silence.plus(tickInterval());
        boolean timedOut = silence.compareTo(timeout()) > 0;
        Duration sinceDial = Duration.ofNanos(System.nanoTime() - dialedNanos);
        if (connection == null) {
            if (sinceDial.compareTo(REDIAL_INTERVAL) >= 0) {
                dial();
            }
        } else if (welcomed ? timedOut : sinceDial.compareTo(GREETING_TIMEOUT) > 0) {
            connection.end(LinkFailure.SILENT);
        }
        if (siteDrain != null) {
            siteDrain = siteDrain.plus(tickInterval());
        }
        boolean mustLeave = siteDrain != null && siteDrain.compareTo(SITE_DRAIN_GRACE) > 0;
        if ((timedOut || mustLeave) && data.size() > 0) {
            data.resetAll();
        }
        synchronize();
    }

    /**
     * Sends the edge proxy its settings if they have changed, and a heartbeat if one is due. The settings are sent only
     * while this node accepts clients, because its replicated state may be out of date at other times.
     */
    private void synchronize() {
        followSiteDrain();
        if (connection != null && hasNewNodeId()) {
            // The edge would take the settings of this node's new cluster for those of its former one.
            connection.end(LinkFailure.NEW_NODE_ID);
        }
        if (!welcomed) {
            return;
        }
        EdgeLinks.Parts parts = node.parts();
        boolean accepting = node.clients().isAccepting();
        if (accepting) {
            PolicySource source = new PolicySource(
                    parts.cluster().members().servers().stream()
                            .map(peer -> peer.id().value())
                            .collect(Collectors.toSet()),
                    effectiveEdge().draining(),
                    parts.store().names(),
                    parts.credentials().get(),
                    new FederationStore(parts.cluster().tables()).mode() != FederationMode.OFF);
            boolean changed = !source.equals(sentPolicy);
            // Store the new value even if it equals the old one. The next comparison then sees the same
            // CredentialSnapshot instance on both sides, and need not compare its content.
            sentPolicy = source;
            if (changed) {
                send(new ControlMessage.Configure(new EdgePolicy(
                        source.members(),
                        source.draining(),
                        Set.copyOf(source.names()),
                        EdgeCredentials.forEdge(edge, source.credentials()),
                        source.federating())));
            }
        }
        long now = System.nanoTime();
        Duration interval =
                Collections.min(List.of(HEARTBEAT_INTERVAL, timeout().dividedBy(TICKS_PER_TIMEOUT / 2)));
        if (accepting != sentAccepting || now - heartbeatNanos >= interval.toNanos()) {
            sentAccepting = accepting;
            heartbeatNanos = now;
            unansweredHeartbeats++;
            send(new ControlMessage.Heartbeat(now, accepting));
        }
    }

    private void send(ControlMessage message) {
        if (connection != null) {
            connection.send(message);
        }
    }

    private void received(ControlMessage message) {
        if (message instanceof ControlMessage.Welcome welcome && !welcomed) {
            welcomed = true;
            profile = welcome.profile();
            silence = Duration.ZERO;
            heartbeatNanos = System.nanoTime() - HEARTBEAT_INTERVAL.toNanos();
            synchronize();
        } else if (welcomed) {
            handle(message);
        }
    }

    private void handle(ControlMessage message) {
        switch (message) {
            case ControlMessage.HeartbeatReply reply
            when unansweredHeartbeats > 0 -> {
                unansweredHeartbeats--;
                heartbeatReply(reply);
            }
            case ControlMessage.CheckLogins check
            when mayCheckLogins -> {
                mayCheckLogins = false;
                correctLogins(check.revoked());
            }
            case ControlMessage.Open request ->
                data.dial(
                        edge,
                        request,
                        () -> node.loop().execute(() -> send(new ControlMessage.Decline(request.ticket()))));
            case ControlMessage.Connected result -> {
                CompletableFuture<Void> request = connectRequests.remove(result.ticket());
                if (request != null && result.failure().isEmpty()) {
                    request.complete(null);
                } else if (request != null) {
                    request.completeExceptionally(new IOException(ServerStreamElements.printable(result.failure())));
                }
            }
            case ControlMessage.Status status
            when !statusRequests.isEmpty() -> statusRequests.remove().complete(status.report());
            case ControlMessage.HeartbeatReply _, ControlMessage.CheckLogins _, ControlMessage.Status _ -> {
                // The edge has sent more of these than it may.
            }
            case ControlMessage.Enroll _,
                    ControlMessage.Hello _,
                    ControlMessage.Welcome _,
                    ControlMessage.Refused _,
                    ControlMessage.Heartbeat _,
                    ControlMessage.CorrectLogins _,
                    ControlMessage.Configure _,
                    ControlMessage.Decline _,
                    ControlMessage.Connect _,
                    ControlMessage.StatusRequest _,
                    ControlMessage.Revoke _ -> {
                // These belong to the greeting, or only a node sends them.
            }
        }
    }

    /** Ignores the logins that this cluster has not issued, so that invented ones cannot fill the edge's cache. */
    private void correctLogins(Map<String, Boolean> assumedRevoked) {
        EdgeLoginCipher cipher = new EdgeLoginCipher(edge);
        CredentialRevocations revocations =
                new CredentialRevocations(node.parts().cluster().tables());
        Map<String, Boolean> corrections = new HashMap<>();
        assumedRevoked.forEach((encrypted, assumed) -> {
            EdgeLoginCipher.Login login = cipher.decrypt(encrypted);
            if (login != null && revocations.isReferenceRevoked(login.account(), login.reference()) != assumed) {
                corrections.put(encrypted, !assumed);
            }
        });
        if (!corrections.isEmpty()) {
            send(new ControlMessage.CorrectLogins(corrections));
        }
    }

    private void heartbeatReply(ControlMessage.HeartbeatReply reply) {
        mayCheckLogins = true;
        silence = Duration.ZERO;
        roundTrip = Duration.ofNanos(Math.max(0, System.nanoTime() - reply.stamp()));
        clockOffset = Duration.between(
                node.parts().clock().get().minus(roundTrip.dividedBy(2)),
                Instant.ofEpochMilli(Math.max(0, reply.clockMillis())));
        relaying = reply.relaying();
        if (reply.foreign()) {
            down(new LinkFailure(
                    LinkFailure.Kind.FOREIGN,
                    "is not used: the edge serves a cluster of which this node is not a member"));
            return;
        }
        if (!up) {
            up = true;
            changedNanos = System.nanoTime();
            log.info("the tunnel to edge {} ({}) is up", edge.name(), edge.endpoint());
        }
        publish();
    }

    private void ended(LinkFailure reason) {
        forgetConnection();
        down(reason);
    }

    private void down(LinkFailure reason) {
        if (up || failure == null || failure.kind() != reason.kind()) {
            log.warn("the tunnel to edge {} ({}) {}", edge.name(), edge.endpoint(), reason.description());
        }
        if (up) {
            changedNanos = System.nanoTime();
        }
        up = false;
        failure = reason;
        publish();
    }

    private void forgetConnection() {
        connection = null;
        welcomed = false;
        sentPolicy = null;
        unansweredHeartbeats = 0;
        while (!statusRequests.isEmpty()) {
            statusRequests.remove().completeExceptionally(new ClosedChannelException());
        }
    }

    /** Returns whether the edge proxy can currently open connections to other XMPP servers on behalf of this node. */
    boolean connectsToServers() {
        return up && welcomed && !effectiveEdge().draining() && profile != null && profile.serverPort() != 0;
    }

    /** Returns whether the edge proxy is in this node's site. */
    boolean isNearby() {
        return Placement.isSameSite(node.parts().site(), state().site());
    }

    /**
     * Asks the edge proxy to connect to another XMPP server, and then opens the data connection for it. {@code ticket}
     * is a single-use random value that pairs the two connections.
     */
    CompletionStage<Channel> connect(InetSocketAddress server, TunnelTicket ticket, EventLoop loop) {
        CompletableFuture<Void> connected = new CompletableFuture<>();
        connectRequests.put(ticket, connected);
        node.loop()
                .schedule(
                        () -> {
                            connectRequests.remove(ticket);
                            connected.completeExceptionally(new IOException("the edge did not answer"));
                        },
                        GREETING_TIMEOUT.toMillis(),
                        TimeUnit.MILLISECONDS);
        send(new ControlMessage.Connect(ticket, server));
        return connected.thenCompose(done -> data.dialOutbound(edge, ticket, loop));
    }

    /**
     * Asks the edge proxy for its status report. Any changed settings are sent first, so the arrival of the report
     * confirms that the edge has applied them.
     */
    void requestReport(boolean withLog, CompletableFuture<EdgeStatusReport> report) {
        synchronize();
        if (!welcomed || statusRequests.size() >= MAX_STATUS_REQUESTS) {
            report.completeExceptionally(new ClosedChannelException());
            return;
        }
        statusRequests.add(report);
        send(new ControlMessage.StatusRequest(withLog));
    }

    /**
     * Closes the control link and resets the client connections through this edge proxy.
     *
     * @param revoke whether to tell the edge that it no longer belongs to the cluster
     */
    void close(boolean revoke) {
        if (nextTick != null) {
            nextTick.cancel(false);
        }
        if (revoke && welcomed) {
            send(new ControlMessage.Revoke());
        }
        if (connection != null) {
            connection.close();
        }
        forgetConnection();
        data.resetAll();
    }
}
