package org.trestle.feature.federation.link;

import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.Principal;
import org.trestle.base.time.Backoff;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.federation.connect.ConnectionStepResult;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.feature.federation.session.FederationMeters.Event;
import org.trestle.feature.federation.session.OutboundStream;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.Backlog;
import org.trestle.xmpp.endpoint.FederationGateway;
import org.trestle.xmpp.stream.StreamError;

/**
 * Sends the stanzas of one outbound link, on the node that owns the link. It connects to the remote server, retries
 * after failures, and bounces the stanzas that cannot be delivered. Confined to the event loop.
 *
 * <p>The queue is replicated to one standby in a cluster of three, and to two in a cluster of five. A stanza is acknowledged only when they
 * all have it. While a link changes its owner, each node buffers its stanzas unacknowledged, and a drained node first waits for the other
 * server's acknowledgements.
 *
 * <p>A link that cannot resume its stream repeats the unacknowledged stanzas. That happens if a node fails together with its standby, or if
 * the link has used a bidirectional stream of the other server, which it does only when it cannot connect itself.
 */
final class LinkSender {
    private static final Logger LOG = LoggerFactory.getLogger(LinkSender.class);
    private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(5));
    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration FINAL_ACK_TIMEOUT = Duration.ofSeconds(2);

    /** A stream that ends sooner than this counts as a failed attempt, so that a peer cannot cause a tight loop. */
    private static final Duration MIN_STREAM_LIFETIME = Duration.ofSeconds(1);

    private final OutboundLinkDependencies services;
    private final DomainPair pair;
    private final OutboundQueue queue;
    private final QueueReplicator replicator;
    private final LatePresenceCorrector latePresence;
    private final LinkProgress progress;
    private final BooleanSupplier keptAlive;
    private final Supplier<@Nullable OutboundStream> reverseStream;
    private @Nullable OutboundStream session;
    private @Nullable OutboundQueueWriter writer;
    private @Nullable ConnectionStepResult failure;
    private long failingSinceNanos;
    private long connectedNanos;
    private Duration retryDelay = BACKOFF.first();
    private Timers.@Nullable Timer retry;
    private @Nullable ResumptionGracePeriod gracePeriod;
    private boolean connecting;
    private boolean hasConnected;
    private boolean stopped;
    private boolean handingOver;
    private boolean handedOver;
    private boolean hasUnreplicatedRecords;

    /** The number of stanzas at the head of the queue that an earlier stream or owner may have delivered. */
    private int writtenBefore;

    /**
     * @param keptAlive whether the link must be connected even while its queue is empty
     * @param reverseStream supplies a bidirectional stream that the peer has opened to this node
     */
    LinkSender(
            OutboundLinkDependencies services,
            DomainPair pair,
            OutboundQueue queue,
            BooleanSupplier keptAlive,
            Supplier<@Nullable OutboundStream> reverseStream) {
        this.services = services;
        this.pair = pair;
        this.queue = queue;
        this.writtenBefore = queue.stanzas().size();
        this.keptAlive = keptAlive;
        this.reverseStream = reverseStream;
        this.replicator = new QueueReplicator(services, pair, queue);
        this.latePresence = new LatePresenceCorrector(services, queue.presences());
        this.progress = new LinkProgress(pair, queue.stanzas(), services.federation.nanos());
        replicator.resynchronize();
    }

    void append(QueuedStanza stanza) {
        if (FederationGateway.isPresenceRecord(stanza.stanza())) {
            hasUnreplicatedRecords |= queue.presences().restore(stanza.stanza());
            return;
        }
        boolean isOfForgottenSender = queue.mayHaveForgottenSender(stanza, services.federation.nanos());
        boolean mayBeDuplicate = isOfForgottenSender || queue.hasForgotten(stanza);
        if (!isOfForgottenSender && !queue.record(stanza)) {
            services.federation.meters().count(Event.DUPLICATE_DROPPED);
        } else if (mayBeDuplicate && isExecutedOrShown(stanza.stanza())) {
            services.bounce(stanza, OutboundLinkDependencies.TOO_LATE);
        } else if (failure != null && !failure.kind().isTemporary() && retry != null) {
            services.bounce(stanza, error(failure));
        } else if (!queue.isEndOfPresence(stanza)
                && !(services.admits(stanza, queue.stanzas().bytes())
                        && (stanza.isFromLog() || queue.presences().admits(stanza.stanza())))) {
            services.bounce(stanza, OutboundLinkDependencies.QUEUE_FULL);
            progress.bounced(1);
        } else {
            latePresence.check(stanza);
            replicator.append(stanza);
            if (writer != null) {
                writer.add(stanza);
            } else {
                connect();
            }
        }
    }

    /** A second copy of any other stanza does no harm. */
    private static boolean isExecutedOrShown(Stanza stanza) {
        return stanza instanceof Iq iq ? iq.isRequest() : stanza instanceof Message && !stanza.isError();
    }

    /** Sends unavailable presence on behalf of a session that has ended. */
    void sessionEnded(FullJid session) {
        queue.presences()
                .recipientsOf(session)
                .forEach(to -> append(services.sessionEndSequence.next(
                        Presence.of(Presence.Type.UNAVAILABLE, session, to),
                        Principal.account(session.bareJid().toString()),
                        services.federation.nanos())));
    }

    /**
     * Sends unavailable presence on behalf of local sessions that have ended without this link noticing. That happens
     * if a session ended while another node owned the link, or if its available presence reached this node only after
     * it had ended. The same holds for a session that has become unavailable.
     */
    void checkSessions() {
        for (FullJid sender : queue.presences().senders()) {
            if (services.cluster.directory().binding(sender.bareJid().toString(), sender.resource()) == null) {
                sessionEnded(sender);
            } else {
                latePresence.checkIfUnavailable(sender);
            }
        }
    }

    /** Starts an attempt to connect, if the link needs a stream and is not waiting to retry. */
    void connect() {
        if (session != null
                || stopped
                || handingOver
                || !services.cluster.serving()
                || !services.federation.connections().allows(pair.remote())) {
            return;
        }
        // Reuse a bidirectional stream that the peer has opened. A resumable one is used only after this node's own
        // attempt to connect has failed. The peer controls the resumption of that stream, and does not take this link's
        // queue into account.
        OutboundStream reverse = reverseStream.get();
        if (reverse == null) {
            cancelGracePeriod();
        }
        if (reverse != null && (reverse.resumptionId() == null || failure != null) && !awaitResumption()) {
            session = reverse;
            reverse.listen(new SessionListener(reverse));
            startWriting(reverse, false);
        } else if (!connecting && retry == null && (!queue.stanzas().isEmpty() || keptAlive.getAsBoolean())) {
            connecting = true;
            services.connector.connect(services.federation, pair, this::established, this::connectFailed);
        }
    }

    /**
     * Returns whether the link must keep trying to resume its own stream before it uses the peer's, on which it would
     * resend stanzas that may have been delivered. Starts the grace period for these attempts if necessary.
     */
    private boolean awaitResumption() {
        if (queue.resumptionId() == null
                || queue.stanzas().isEmpty()
                || (failure != null && !failure.kind().isTemporary())) {
            return false;
        }
        if (gracePeriod == null) {
            gracePeriod = new ResumptionGracePeriod(services.federation, () -> {
                cancelRetry();
                connect();
            });
        }
        return gracePeriod.isRunning();
    }

    private void cancelGracePeriod() {
        if (gracePeriod != null) {
            gracePeriod.cancel();
            gracePeriod = null;
        }
    }

    private void established(OutboundStream stream) {
        connecting = false;
        if (session != null
                || stopped
                || handingOver
                || !services.federation.connections().allows(pair.remote())) {
            stream.closeGracefully(null, "the connection is no longer needed");
            return;
        }
        services.federation.meters().count(Event.CONNECTED);
        session = stream;
        stream.initiate(new SessionListener(stream), queue.resumptionId());
    }

    private void connectFailed(ConnectionStepResult step) {
        connecting = false;
        services.federation.meters().count(Event.CONNECT_FAILED);
        if (session == null && !stopped) {
            handleFailure(step);
        }
    }

    private final class SessionListener implements OutboundStream.Listener {
        private final OutboundStream own;

        SessionListener(OutboundStream own) {
            this.own = own;
        }

        private boolean isCurrent() {
            return own.equals(session);
        }

        @Override
        public boolean previousCount(int count) {
            int delivered = count - queue.handled();
            if (!isCurrent()) {
                return false;
            }
            if (delivered < 0 || delivered > queue.stanzas().size()) {
                replicator.startStream(null);
                return false;
            }
            replicator.trim(delivered);
            writtenBefore = Math.max(0, writtenBefore - delivered);
            return true;
        }

        @Override
        public void ready(boolean resumed) {
            if (isCurrent()) {
                startWriting(own, resumed);
            }
        }

        @Override
        public void acknowledged(int stanzas) {
            if (isCurrent() && writer != null) {
                writtenBefore = Math.max(0, writtenBefore - stanzas);
                writer.acknowledged(stanzas);
                if (handingOver && writer.unacknowledged() == 0) {
                    finishTransfer();
                }
            }
        }

        @Override
        public void writable() {
            if (isCurrent() && writer != null) {
                writer.write();
            }
        }

        @Override
        public void closed(String reason, boolean rejected) {
            if (isCurrent()) {
                handleClosed(reason, rejected);
            }
        }
    }

    private void startWriting(OutboundStream ready, boolean resumed) {
        cancelGracePeriod();
        if (!resumed) {
            replicator.startStream(ready.isInitiated() ? ready.resumptionId() : null);
        }
        if (failure != null || !hasConnected) {
            LOG.info("federation link from {} to {} is up", pair.local(), pair.remote());
        }
        failure = null;
        hasConnected = true;
        connectedNanos = services.federation.nanos();
        services.unreachable.remove(pair);
        writer = new OutboundQueueWriter(services, ready, queue, replicator, progress);
        if (handingOver) {
            writer.stop();
        }
        writer.write();
    }

    private void handleClosed(String reason, boolean rejected) {
        boolean wasStable =
                writer != null && services.federation.nanos() - connectedNanos > MIN_STREAM_LIFETIME.toNanos();
        int inDoubt = writer == null ? 0 : writer.unacknowledged();
        detach();
        progress.interrupted(reason, inDoubt, services.federation.nanos());
        if (rejected && inDoubt > 0) {
            // The peer ended the stream with an error. Bounce the unacknowledged stanzas, because resending them would
            // end the next stream too.
            bounceOldest(
                    inDoubt,
                    StanzaError.of(
                            StanzaError.Condition.REMOTE_SERVER_TIMEOUT,
                            "the server of " + pair.remote() + " ended the stream with an error"));
        }
        if (wasStable) {
            retryDelay = BACKOFF.first();
            services.federation.execute(this::connect);
        } else {
            handleFailure(ConnectionStepResult.failed(ConnectionStepResult.Kind.STREAM, reason));
        }
    }

    private @Nullable OutboundStream detach() {
        OutboundStream last = session;
        if (writer != null) {
            writtenBefore = Math.max(Math.min(writtenBefore, queue.stanzas().size()), writer.unacknowledged());
            writer.stop();
        }
        session = null;
        writer = null;
        return last;
    }

    private void handleFailure(ConnectionStepResult step) {
        if (failure == null) {
            failingSinceNanos = services.federation.nanos();
            LOG.info("federation link from {} to {} is down: {}", pair.local(), pair.remote(), step.description());
        }
        failure = step;
        cancelRetry();
        retry = services.federation.after(step.kind().isTemporary() ? retryDelay : BACKOFF.max(), () -> {
            retry = null;
            connect();
        });
        retryDelay = BACKOFF.after(retryDelay);
        connect();
        if (session == null && !step.kind().isTemporary()) {
            bounceOldest(queue.stanzas().size(), error(step));
        }
    }

    private StanzaError error(ConnectionStepResult step) {
        return StanzaError.of(
                step.kind().isTemporary()
                        ? StanzaError.Condition.REMOTE_SERVER_TIMEOUT
                        : StanzaError.Condition.REMOTE_SERVER_NOT_FOUND,
                "cannot deliver to " + pair.remote() + ": " + step.kind().summary());
    }

    private void bounceOldest(int count, StanzaError error) {
        if (count > 0) {
            for (QueuedStanza stanza :
                    queue.stanzas().all().stream().limit(count).toList()) {
                services.bounce(stanza, writtenBefore > 0 ? error.withUnknownOutcome() : error);
                writtenBefore = Math.max(0, writtenBefore - 1);
            }
            progress.bounced(count);
            replicator.trim(count);
            replicator.startStream(null);
        }
        // An idle link that was taken over has not connected either, but the other server has its presence.
        boolean hasGivenUp = count > 0 || !services.federation.connections().allows(pair.remote());
        if (hasGivenUp
                && !hasConnected
                && queue.stanzas().isEmpty()
                && !queue.presences().isEmpty()) {
            queue.presences().clear();
            replicator.resynchronize();
        }
    }

    private void cancelRetry() {
        if (retry != null) {
            retry.cancel();
            retry = null;
        }
    }

    /**
     * Retries the connection at once after a change of the federation settings. If the settings no longer allow the
     * remote domain, closes the stream and bounces all queued stanzas.
     */
    void policyChanged() {
        cancelRetry();
        retryDelay = BACKOFF.first();
        if (!services.federation.connections().allows(pair.remote())) {
            OutboundStream last = detach();
            if (last != null) {
                last.close(StreamError.of(
                        StreamError.Condition.POLICY_VIOLATION,
                        "this server has stopped federating with " + pair.remote()));
            }
            hasConnected = false;
            bounceOldest(
                    queue.stanzas().size(),
                    StanzaError.of(
                            StanzaError.Condition.REMOTE_SERVER_NOT_FOUND,
                            "this server does not reach " + pair.remote()));
        }
        connect();
    }

    void resendQueue(NodeId to) {
        replicator.resendQueue(to);
    }

    void standbyChanged() {
        // A standby that has taken the link over would send the queue's stanzas late. This runs again when the node
        // serves.
        if (services.cluster.serving() && services.owners.isOwner(pair, services.cluster.self())) {
            replicator.resynchronize();
        }
    }

    /**
     * Aborts a stalled stream, bounces expired stanzas and reconnects. Called about once a second while the node is
     * serving.
     */
    void tick(long now) {
        if (hasUnreplicatedRecords) {
            hasUnreplicatedRecords = false;
            replicator.resynchronize();
        }
        replicator.tick();
        latePresence.tick();
        progress.tick(now);
        long timeout = services.queueTimeoutNanos();
        if (session != null && writer != null) {
            if (writer.isStalled(now, Math.min(timeout, STALL_TIMEOUT.toNanos()))) {
                if (!session.isManaged()) {
                    // A new connection would swallow more stanzas in its buffers, so let the old ones expire now.
                    progress.accepted(now - timeout);
                }
                session.abort("the peer has stopped accepting stanzas");
            } else {
                writer.write();
                return;
            }
        }
        if (session == null) {
            bounceOldest(
                    progress.expired(now, timeout),
                    error(failure == null ? ConnectionStepResult.failed(ConnectionStepResult.Kind.TCP, "") : failure));
            if (failure != null && now - failingSinceNanos > timeout && keptAlive.getAsBoolean()) {
                services.unreachable.add(pair);
            }
            connect();
        }
    }

    /**
     * Stops sending, waits briefly for the peer's acknowledgements, and then asks the standby node to take the link
     * over. Returns false if no standby has a replica of the queue.
     */
    boolean transfer() {
        if (replicator.successor() == null) {
            handingOver = false;
            handedOver = false;
            return false;
        }
        if (handedOver) {
            replicator.transfer();
        } else if (!handingOver) {
            handingOver = true;
            if (writer != null) {
                writer.stop();
            }
            if (writer == null || writer.unacknowledged() == 0) {
                finishTransfer();
            } else {
                services.federation.after(FINAL_ACK_TIMEOUT, this::finishTransfer);
            }
        }
        return true;
    }

    private void finishTransfer() {
        if (!handedOver && !stopped) {
            handedOver = true;
            closeStream("another node takes the link over");
            replicator.transfer();
        }
    }

    /**
     * Cancels a transfer of the link that the standby node has not completed, so that this node sends the link's
     * stanzas again. Called while the node is not draining.
     */
    void cancelTransfer() {
        if (handedOver) {
            handingOver = false;
            handedOver = false;
        }
    }

    private void closeStream(String reason) {
        OutboundStream last = detach();
        if (last != null && last.resumptionId() != null && last.isInitiated() && handedOver) {
            last.abort(reason);
        } else if (last != null) {
            last.closeGracefully(null, reason);
        }
    }

    /** Closes the stream because this node no longer owns the link, and returns the stanzas that were not acknowledged. */
    List<QueuedStanza> stop() {
        stopped = true;
        cancelRetry();
        closeStream("the link is no longer needed on this node");
        services.unreachable.remove(pair);
        return queue.clear();
    }

    /** Runs {@code task} when the standby nodes have every stanza that has been appended. */
    void whenReplicated(Runnable task) {
        replicator.whenReplicated(task);
    }

    String backlog() {
        return isConnected() ? progress.backlog(services.federation.nanos()) : "";
    }

    Backlog measureQueue() {
        return progress.measure(services.federation.nanos());
    }

    OutboundQueue queue() {
        return queue;
    }

    boolean isHandedOver() {
        return handedOver;
    }

    boolean isConnected() {
        return writer != null;
    }

    boolean hasConnected() {
        return hasConnected;
    }

    @Nullable
    ConnectionStepResult failure() {
        return failure;
    }
}
