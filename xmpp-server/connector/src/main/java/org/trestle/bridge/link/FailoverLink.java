package org.trestle.bridge.link;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.Backoff;
import org.trestle.base.time.Timers;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.protocol.connector.NodeList;
import org.trestle.protocol.connector.PingHabit;
import org.trestle.protocol.connector.Readiness;
import org.trestle.protocol.connector.StandbyAnswer;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;

/**
 * A stream to the cluster that outlasts its connections. It finds the nodes, notices a silent or stalled one, and resends what that
 * node had not acknowledged. {@link ComponentLink} and {@link ClientLink} add the two protocols. A link has neither
 * sockets nor a clock of its own, and is confined to one thread.
 *
 * <p>A node that has not acknowledged a stanza for 6 s is left only when another one answers. That time doubles, up to 48 s, while the other
 * nodes do no better. The stream errors for a program use only the conditions that RFC 3920 has too, because some libraries fail on the
 * others.
 */
public abstract class FailoverLink {
    private static final Logger log = LoggerFactory.getLogger(FailoverLink.class);
    private static final Duration TICK = Duration.ofMillis(250);

    /** How long a connection may be silent before it is probed. A node that sends heartbeats is never that silent. */
    static final Duration PROBE_AFTER = Duration.ofSeconds(1);

    /** How long a node may be silent before the link continues on another. */
    static final Duration FAILOVER_TIMEOUT = Duration.ofSeconds(3);

    /** How long a node may be silent if the link has no better one. */
    static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(10);

    /**
     * How long a node that is not silent may leave a stanza unacknowledged. A healthy node does so for a few seconds while
     * a recipient fails over. The time grows while other nodes do no better, because each move adds to their load.
     */
    private static final Backoff STALL_TIMEOUT = new Backoff(Duration.ofSeconds(6), Duration.ofSeconds(48));

    /** How long to avoid a server whose refusal was not believed. Each attempt may count as a failed login. */
    private static final Duration DOUBTED_REFUSAL_DELAY = Duration.ofSeconds(10);

    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);

    /** The size of the unacknowledged stanzas at which the sender should pause. */
    private static final int BACKPRESSURE_BYTES = 1 << 20;

    /** A room service takes most other conditions for the departure of an occupant. */
    private static final StanzaError NOT_SENT = StanzaError.of(
            StanzaError.Condition.RESOURCE_CONSTRAINT, "the connector could not pass this stanza to the cluster");

    /**
     * What a link needs from its process.
     *
     * @param timers runs its tasks on the link's thread
     * @param giveUpAfter how long the link may be unusable before it fails; null if it retries forever, even after the
     *     cluster has refused it
     * @param instance names the connector in its requests for leases
     */
    public record Environment(
            Timers timers,
            NodeDialer dialer,
            KnownNodes nodes,
            @Nullable Duration giveUpAfter,
            String instance) {}

    /** Receives the events of a link. */
    public interface Listener {
        /** Called whenever the link starts to send over another connection. */
        default void connected() {}

        /** Handles a stanza. Each one arrives once, and in order. */
        void received(Stanza stanza);

        /** Called when a node has acknowledged stanzas, and {@link #isWritable} holds. */
        default void writable() {}

        /** Called once if the link cannot continue. It is closed then. */
        default void failed(StreamFailure failure) {}

        /** Returns what the link's requests for the lease say about the program. The packaged bridge makes no such requests. */
        default Readiness readiness() {
            return Readiness.WAITING;
        }

        /** See {@link ConnectorProtocol#CONTESTED_ATTRIBUTE}. */
        default boolean isContested() {
            return false;
        }

        /** Called a few times per second while a component's link waits for the lease. */
        default void standby(StandbyAnswer answer) {}

        /** Called before {@link #connected} if the component is a pool, with the habit of its other instances. */
        default void inPool(PingHabit pings) {}

        /** Called, perhaps repeatedly, when a successor is ready. The link should {@link FailoverLink#finish} within two seconds. */
        default void yieldRequested() {}
    }

    /**
     * The state of a link, for the operator.
     *
     * @param node the node to which the link sends, or null while it has none
     * @param activeNode the node that delivers the stanzas for the peer, or null while {@code node} is null
     * @param isStandby whether the link waits because another instance is active
     * @param failovers how often the link has continued on another connection
     */
    public record Status(
            String peer,
            @Nullable NodeAddress node,
            @Nullable NodeAddress activeNode,
            boolean isStandby,
            long backlogBytes,
            Duration backlogAge,
            int failovers) {}

    private enum State {
        OPEN,
        /** The link only waits until its stanzas are acknowledged, and leaves incoming ones to the cluster. */
        FINISHING,
        CLOSED
    }

    final Environment environment;

    /** A node may correct a component's server in its answer to the handshake. */
    DomainJid server;

    final StanzaResendBuffer output = new StanzaResendBuffer();
    final List<NodeConnection> connections = new ArrayList<>();

    /** A name that no other link has. It also marks the IDs of the link's own requests. */
    final String uniqueName = UUID.randomUUID().toString();

    private final NodeDialer.Port port;
    private final String peerName;
    final Listener listener;
    private final Map<String, CompletableFuture<Iq>> requests = new HashMap<>();

    /** The last failure of each node, so that a failure that repeats is logged once. */
    private final Map<NodeAddress, String> failures = new HashMap<>();

    /** The servers that have refused the peer since a node last accepted it. */
    private final Set<NodeAddress> refusals = new HashSet<>();

    private final Map<NodeAddress, Long> retryAfterNanos = new HashMap<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private State state = State.OPEN;
    private boolean endsStream;
    private boolean isHeldOpen;
    private String endReason = "";
    private @Nullable NodeConnection sending;
    private @Nullable ReceivedCount delivering;
    private Timers.@Nullable Timer nextTick;
    private boolean ackRequested;
    private boolean paused;
    private boolean wasStandby;
    private int nextNode;
    private int sendingConnections;
    private long requestCount;
    private long usableNanos;
    private long standbyUntilNanos;

    /** Since when acknowledgements can arrive over the sending connection. */
    private long awaitingAcksNanos;

    private Duration stallTimeout = STALL_TIMEOUT.first();
    private String lastFailure = "no node has answered";

    FailoverLink(Environment environment, NodeDialer.Port port, DomainJid server, String peerName, Listener listener) {
        this.environment = environment;
        this.port = port;
        this.server = server;
        this.peerName = peerName;
        this.listener = listener;
    }

    abstract NodeConnection newConnection(NodeAddress node);

    /** Closes silent connections and probes idle ones. Called a few times per second. */
    abstract void checkConnections();

    /** Returns whether another node should be tried now. */
    abstract boolean needsConnection();

    /** Returns how long to avoid a node that has refused or closed a stream. */
    abstract Duration refusedDelay();

    /** Asks the node to acknowledge the stanzas up to {@code count}. */
    abstract void requestAck(NodeConnection connection, long count);

    /** Called after a connection has left {@link #connections}, unless the link has closed. */
    abstract void onConnectionLost(NodeConnection connection);

    /** Returns whether another connection may continue a stream that a node has ended with this error. */
    boolean isTransient(StreamFailure failure) {
        return failure.isTransient();
    }

    public final DomainJid server() {
        return server;
    }

    /** Starts to connect. */
    public final void start() {
        environment.nodes().isolation().onLinkStarted(now());
        standbyUntilNanos = now();
        usableNanos = now();
        tick();
    }

    /** Sends a stanza, now or when a node is available. Returns false if too many are unacknowledged. */
    public boolean send(Stanza stanza) {
        NodeConnection connection = sending;
        boolean added = output.add(stanza, now(), connection == null ? null : connection::write);
        requestAckIfNeeded();
        return added;
    }

    /** Returns the error for a stanza that no link will send, or null if it is neither a message nor a request. */
    public static @Nullable Stanza refusalOf(Stanza stanza) {
        return stanza instanceof Presence ? null : NOT_SENT.error(stanza);
    }

    /**
     * Passes on an error for each message and request that no node has acknowledged, unless a node is connected that still can. The
     * sender's stream is ending, so it cannot be told later.
     */
    public final void returnUnacknowledged(Consumer<Stanza> sender) {
        if (sending == null) {
            output.forEachUnanswered((stanza, wasWritten) -> {
                boolean mayArrive = wasWritten || !isClosed();
                Stanza error = (mayArrive ? NOT_SENT.withUnknownOutcome() : NOT_SENT).error(stanza);
                if (error != null
                        && !(stanza instanceof Presence)
                        && !String.valueOf(stanza.id()).startsWith(uniqueName)) {
                    sender.accept(error);
                }
            });
        }
    }

    /** Returns whether the sender may continue. If not, it should wait for {@link Listener#writable}. */
    public final boolean isWritable() {
        return output.bytes() < BACKPRESSURE_BYTES;
    }

    /** Returns the size of the sent stanzas that no node has acknowledged. */
    public final long backlogBytes() {
        return output.bytes();
    }

    public final Status status() {
        return new Status(
                peerName,
                sending == null ? null : sending.node(),
                sending == null ? null : active(sending).node(),
                isStandby(),
                backlogBytes(),
                backlogAge(),
                Math.max(0, sendingConnections - 1));
    }

    /** Returns the connection over which the cluster delivers, given the one over which the link sends. */
    NodeConnection active(NodeConnection sendingConnection) {
        return sendingConnection;
    }

    /** Returns the age of the oldest stanza that no node has acknowledged, or zero. */
    private Duration backlogAge() {
        return output.oldestAge(now());
    }

    final boolean isPaused() {
        return paused;
    }

    /** Records that the receiver is working, so that the link does not give up while it is paused for that receiver. */
    final void onReceiverProgress() {
        usableNanos = now();
    }

    /** Sets the reason for which the link is about to close. A component's link reports it to the cluster. */
    public final void endReason(String reason) {
        endReason = endReason.isEmpty() ? reason : endReason;
    }

    /** Pauses or resumes reading from the nodes, because the receiver is slow. */
    public final void reading(boolean on) {
        if (paused && on) {
            awaitingAcksNanos = now();
        }
        paused = !on;
        connections.stream().filter(NodeConnection::isAuthenticated).forEach(each -> each.reading(on));
    }

    /**
     * Sends a request to the server itself. The stage completes with the result or the error stanza, and fails if no node
     * is connected or no answer arrives within a few seconds.
     */
    public final CompletionStage<Iq> ask(@Nullable Jid from, Iq.Type type, Element request) {
        if (sending == null) {
            return CompletableFuture.failedFuture(new IllegalStateException("no node is connected"));
        }
        String id = uniqueName + "-" + ++requestCount;
        CompletableFuture<Iq> answer = new CompletableFuture<>();
        requests.put(id, answer);
        Timers.Timer timeout = environment
                .timers()
                .after(
                        ANSWER_TIMEOUT,
                        () -> answer.completeExceptionally(new TimeoutException("the node did not answer")));
        send(Iq.of(type, from, server, id, request));
        return answer.whenComplete((done, failure) -> {
            requests.remove(id);
            timeout.cancel();
        });
    }

    /** Ends the streams at once. The cluster then returns the stanzas for this peer instead of queuing them. */
    public final void close() {
        endsStream = true;
        closeConnections();
    }

    /**
     * Closes the link as soon as its stanzas are acknowledged. The listener gets no more stanzas.
     *
     * @param endStream whether the peer has left for good, so that the cluster need not queue its stanzas
     * @return a stage that completes when the link has closed
     */
    public final CompletionStage<Void> finish(boolean endStream) {
        if (state == State.OPEN) {
            state = State.FINISHING;
            endsStream = endStream;
            reading(true);
            closeIfFinished();
        }
        return closed;
    }

    /** While this is on, a finishing link does not close, because its sender may have more stanzas. */
    public final void holdOpen(boolean on) {
        isHeldOpen = on;
        closeIfFinished();
    }

    private void closeIfFinished() {
        if (state == State.FINISHING && output.isEmpty() && !isHeldOpen) {
            closeConnections();
        }
    }

    private void closeConnections() {
        environment.nodes().isolation().onLinkClosed(now());
        beforeClose(endReason);
        state = State.CLOSED;
        if (nextTick != null) {
            nextTick.cancel();
        }
        for (NodeConnection connection : List.copyOf(connections)) {
            if (endsStream) {
                connection.closeGracefully();
            } else {
                connection.close(NodeConnection.CLOSED_HERE);
            }
        }
        sending = null;
        closed.complete(null);
    }

    /** Closes the link, and reports the reason. */
    final void fail(StreamFailure failure) {
        if (state != State.CLOSED) {
            log.warn(
                    "closing the stream of {} with {} unacknowledged stanzas: {}",
                    peerName,
                    output.added() - output.acknowledged(),
                    failure);
            endReason(failure.toString());
            close();
            listener.failed(failure);
        }
    }

    public final boolean isOpen() {
        return state == State.OPEN;
    }

    public final boolean isClosed() {
        return state == State.CLOSED;
    }

    final long now() {
        return environment.timers().nanos();
    }

    final @Nullable NodeConnection sending() {
        return sending;
    }

    /** Returns whether the sending connection's node has left a stanza unacknowledged for too long. */
    final boolean isStalled() {
        return sending != null
                && !paused
                && now() - awaitingAcksNanos > stallTimeout.toNanos()
                && backlogAge().compareTo(stallTimeout) > 0;
    }

    /** Handles {@link ConnectorProtocol#SLOWED}. Every node would do the same, so the link stays. */
    @SuppressWarnings("ReferenceEquality")
    final void onSlowed(NodeConnection connection) {
        if (connection == sending) {
            awaitingAcksNanos = now();
        }
    }

    final void onYieldRequested() {
        if (isOpen()) {
            listener.yieldRequested();
        }
    }

    /** Closes the sending connection. The caller has another one on which the link can continue. */
    final void leaveStalledNode() {
        String reason = "the node did not acknowledge a stanza within " + stallTimeout.toSeconds() + " s";
        stallTimeout = STALL_TIMEOUT.after(stallTimeout);
        Objects.requireNonNull(sending).abort(reason);
    }

    private void tick() {
        if (state == State.CLOSED) {
            return;
        }
        nextTick = environment.timers().after(TICK, this::tick);
        checkConnections();
        connectIfNeeded();
        requestAckIfNeeded();
        refreshNodes();
        Duration giveUpAfter = environment.giveUpAfter();
        if (isServed() || (isOpen() && isWaitingForLease())) {
            usableNanos = now();
        } else if (giveUpAfter != null && now() - usableNanos > giveUpAfter.toNanos()) {
            giveUp(" for " + giveUpAfter.toSeconds() + " s");
        }
    }

    /** A finishing link counts as served if it has nothing left to send, and only waits to be released by {@link #holdOpen}. */
    private boolean isServed() {
        return sending != null && !paused && (isOpen() || output.isEmpty());
    }

    private void giveUp(String time) {
        if (sending != null && paused) {
            fail(new StreamFailure("resource-constraint", "the program has not read its stanzas" + time));
        } else {
            fail(new StreamFailure(
                    "remote-connection-failed",
                    "no node has served this stream" + time + " (" + lastFailure
                            + "); check the network and the cluster's quorum, and connect again"));
        }
    }

    private void connectIfNeeded() {
        if (state == State.CLOSED || !needsConnection()) {
            return;
        }
        List<NodeAddress> nodes = environment.nodes().addresses(port);
        for (int tried = 0; tried < nodes.size() && needsConnection(); tried++) {
            NodeAddress node = nodes.get(nextNode % nodes.size());
            nextNode = (nextNode + 1) % nodes.size();
            connectIfDue(node);
        }
    }

    final void connectIfDue(NodeAddress node) {
        long now = now();
        if (retryAfterNanos.getOrDefault(node, now) - now <= 0
                && connections.stream().noneMatch(each -> environment.nodes().isSameNode(each.node(), node))) {
            NodeConnection connection = newConnection(node);
            connections.add(connection);
            connection.open(environment.dialer(), port, server.domain());
        }
    }

    private void refreshNodes() {
        if (sending != null && isOpen() && isWritable() && environment.nodes().startRefresh(now())) {
            ask(null, Iq.Type.GET, NodeList.REQUEST).thenAccept(answer -> {
                Element nodes = answer.isError() ? null : answer.child("nodes", ConnectorProtocol.NAMESPACE);
                if (nodes != null) {
                    try {
                        environment.nodes().learn(NodeList.read(nodes));
                    } catch (IllegalArgumentException invalid) {
                        log.warn("ignored the cluster's list of nodes: {}", invalid.getMessage());
                    }
                }
            });
        }
    }

    final LeaseRequest leaseRequest(boolean isRenewal) {
        return new LeaseRequest(
                environment.instance(),
                uniqueName,
                isRenewal,
                environment.nodes().isolation().wasIsolated(now()),
                listener.readiness());
    }

    /** Returns whether the link is a standby, which may wait for any time. */
    boolean isWaitingForLease() {
        return isStandby();
    }

    /** Records a node's answer that the link does not get the lease yet. */
    final void onStandby(boolean isOtherActive) {
        wasStandby |= isOtherActive;
        standbyUntilNanos = now() + FAILOVER_TIMEOUT.toNanos();
    }

    /** Returns whether the link has had to wait for another instance. */
    public final boolean wasStandby() {
        return wasStandby;
    }

    private boolean isStandby() {
        return sending == null && now() - standbyUntilNanos < 0;
    }

    /** Called before the link closes its connections for good. */
    void beforeClose(String reason) {}

    /** Records that a node has accepted the peer. */
    final void onAccepted(NodeConnection connection) {
        failures.remove(connection.node());
        refusals.clear();
        log.info("connected to {} as {}", connection.node(), peerName);
        connection.reading(!paused);
    }

    /** Resends the unacknowledged stanzas over this connection, and sends all later ones over it. */
    final void sendOver(NodeConnection connection, boolean hasRequestedAck) {
        sending = connection;
        if (sendingConnections++ == 0) {
            usableNanos = now();
        }
        awaitingAcksNanos = now();
        ackRequested = hasRequestedAck;
        output.resend(connection::write);
        requestAckIfNeeded();
        if (isOpen()) {
            listener.connected();
        }
    }

    private void requestAckIfNeeded() {
        if (sending != null && !ackRequested && !output.isEmpty()) {
            ackRequested = true;
            requestAck(sending, output.added());
        }
    }

    /** Handles the acknowledgement of the first {@code count} stanzas. */
    final void onAcknowledged(long count) {
        ackRequested = false;
        if (count > output.acknowledged()) {
            usableNanos = now(); // A finishing link continues for as long as its stanzas advance.
        }
        output.acknowledge(count);
        if (backlogAge().compareTo(STALL_TIMEOUT.first()) < 0) {
            stallTimeout = STALL_TIMEOUT.first();
        }
        requestAckIfNeeded();
        closeIfFinished();
        if (isOpen() && isWritable()) {
            listener.writable();
        }
    }

    /** Handles the refusal of an acknowledgement request, which is then repeated. */
    final void onAckRefused() {
        ackRequested = false;
    }

    /** Returns the count that includes the stanza which the listener is handling, or null. */
    final @Nullable ReceivedCount delivering() {
        return delivering;
    }

    /** Called when the program may have confirmed messages. */
    void onConfirmed() {}

    /**
     * Passes a new stanza to the listener, unless it answers a request of the link or repeats an answer.
     *
     * @param count null if no acknowledgement counts the stanza
     */
    final void deliver(Stanza stanza, @Nullable ReceivedCount count) {
        if (stanza instanceof Iq iq && !iq.isRequest()) {
            if (output.isRepeatedAnswer(iq)) {
                return;
            }
            if (iq.id().startsWith(uniqueName) && (iq.from() == null || server.equals(iq.from()))) {
                CompletableFuture<Iq> request = requests.get(iq.id());
                if (request != null) {
                    request.complete(iq);
                }
                return;
            }
        }
        delivering = count;
        try {
            listener.received(stanza);
        } catch (RuntimeException internalError) {
            // All calls of a bridge share this link, so a failure with one stanza must not close it.
            log.error("internal error while handling a stanza from {}", stanza.from(), internalError);
        } finally {
            delivering = null;
        }
    }

    @SuppressWarnings("ReferenceEquality")
    final void onClosed(NodeConnection connection, String reason) {
        connections.remove(connection);
        if (connection == sending) {
            sending = null;
        }
        if (state == State.CLOSED) {
            return;
        }
        StreamFailure failure = connection.failure();
        if (failure != null && environment.giveUpAfter() != null && isFinal(connection, failure)) {
            fail(failure);
            return;
        }
        if (!reason.equals(NodeConnection.CLOSED_HERE)) {
            lastFailure = connection.node() + ": " + reason;
            if (!reason.equals(failures.put(connection.node(), reason))) {
                log.warn("{} is not connected to {}: {}; will retry", peerName, connection.node(), reason);
            }
        }
        Duration delay = refusals.contains(connection.node()) ? DOUBTED_REFUSAL_DELAY : refusedDelay();
        boolean hasRefused = connection.wasAnswered()
                && !connection.isSilentFor(FAILOVER_TIMEOUT)
                && !(isStandby() && reason.equals(NodeConnection.CLOSED_HERE));
        retryAfterNanos.put(connection.node(), now() + (hasRefused ? delay : TICK).toNanos());
        onConnectionLost(connection);
        connectIfNeeded();
    }

    /**
     * Returns whether every node would end the stream for the same reason. A revocation closes all connections, so a
     * refusal means nothing while another node still serves the peer.
     */
    private boolean isFinal(NodeConnection connection, StreamFailure failure) {
        return connection.isAuthenticated()
                ? !isTransient(failure)
                : failure.isRefusal()
                        && connections.stream().noneMatch(NodeConnection::isAuthenticated)
                        && recordRefusal(connection);
    }

    /**
     * Records that a server has refused the peer, and returns whether that is the cluster's decision. A server that has not
     * proved its membership may be a reinstalled machine, so most known addresses must agree with it.
     */
    final boolean recordRefusal(NodeConnection connection) {
        refusals.add(connection.node());
        List<NodeAddress> addresses = environment.nodes().addresses(port);
        return connection.isClusterMember()
                || 2 * addresses.stream().filter(refusals::contains).count() > addresses.size();
    }
}
