package org.trestle.feature.federation.link;

import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.cluster.api.LeaseState;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.federation.link.LinkOwnerNodeStore.Owner;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.feature.federation.session.FederationMeters.Event;
import org.trestle.feature.federation.session.OutboundStream;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.StanzaSource;

/**
 * One node's state for the outbound link from a local domain to a remote domain. The node may be the link's owner,
 * which connects to the remote server; a standby of the owner, which holds a replica of the queue; or neither. Its role
 * changes when a replicated table assigns the link to another node. Confined to the event loop.
 */
final class DomainLink {
    /**
     * How long new stanzas are held back after another node has become the owner of this outbound link. The delay keeps
     * them from overtaking older stanzas that are still in flight to the previous owner.
     */
    private static final Duration SETTLE_DELAY = Duration.ofMillis(100);

    /**
     * How long this node relays stanzas to a link's new owner after it has handed the link over. Other nodes may not
     * know of the transfer yet, and still send their stanzas here.
     */
    private static final Duration RELAY_PERIOD = Duration.ofSeconds(1);

    private static final Duration KEEP_ALIVE = Duration.ofSeconds(90);
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(10);

    /**
     * The idle timeout of an outbound link that is not connected to its remote server. While the number of links is
     * close to its limit, connected links get this timeout too.
     */
    private static final Duration SHORT_IDLE_TIMEOUT = Duration.ofSeconds(10);

    private static final StanzaError STOPPING = StanzaError.of(
            StanzaError.Condition.REMOTE_SERVER_TIMEOUT,
            "this server is stopping; this stanza may or may not have been delivered");
    private static final StanzaError NODE_WAS_AWAY = StanzaError.of(
            StanzaError.Condition.REMOTE_SERVER_TIMEOUT,
            "the sender's node was out of service; this stanza may or may not have been delivered");

    private final OutboundLinkDependencies services;
    private final DomainPair pair;
    private final Principal creator;
    private final LinkFailoverBuffer buffer;
    private final LinkForwarder forwarder;
    private final LinkReplica replica;
    private final LinkOwnership ownership;
    private final Set<StanzaSource> pausedSources = new LinkedHashSet<>(0);

    /** The tokens of other nodes' requests for confirmation, which wait until the buffer is empty. */
    private final Map<NodeId, Long> confirmationRequests = new LinkedHashMap<>(0);

    private @Nullable LinkSender sender;
    private @Nullable OutboundStream reverseStream;

    /** The emptied queue that this node has handed over last. Its duplicate filter checks the stanzas that are relayed. */
    private @Nullable OutboundQueue handedOverQueue;

    private boolean hasRequestedReplica;
    private int holds;
    private long relayUntilNanos;
    private long usedNanos;
    private long keptAliveUntilNanos;
    private long lastLogIndex;
    private int lastLogNumber;

    /** @param creator the principal to which this node charges the link */
    DomainLink(OutboundLinkDependencies services, DomainPair pair, Principal creator) {
        this.services = services;
        this.pair = pair;
        this.creator = creator;
        this.buffer = new LinkFailoverBuffer(services);
        this.forwarder = new LinkForwarder(services, pair);
        this.replica = new LinkReplica(services);
        this.ownership = new LinkOwnership(services, pair, replica);
        this.usedNanos = services.federation.nanos();
        this.keptAliveUntilNanos = usedNanos;
        this.relayUntilNanos = usedNanos;
    }

    // The following methods send stanzas.

    /**
     * Sends a stanza that this node has routed. {@code source} is paused while the link is congested. {@code handled}
     * is completed when the stanza may be acknowledged to its sender.
     */
    void submit(QueuedStanza stanza, @Nullable StanzaSource source, @Nullable CompletableFuture<Void> handled) {
        usedNanos = stanza.queuedNanos();
        if (isReady() && buffer.isEmpty()) {
            dispatch(stanza, source, handled);
        } else if (buffer.admits(stanza)) {
            buffer.add(stanza, handled);
            advance();
        } else {
            services.bounce(stanza, OutboundLinkDependencies.NO_ROOM_BEFORE_OWNER);
            LinkFailoverBuffer.complete(handled);
        }
    }

    /**
     * Sends a stanza that another node has forwarded here because it considers this node the link's owner. This node
     * may not be the owner, if one of the two nodes has not yet applied the latest change of ownership. The stanza is
     * then passed on to the current owner.
     */
    void forwarded(QueuedStanza stanza) {
        if (sender == null && holds == 0) {
            hold();
        }
        NodeId owner = ownership.node();
        if (sender == null && owner != null && relayUntilNanos - services.federation.nanos() > 0) {
            // This node has just handed the link over, so relay the stanza to the new owner at once. The node that
            // forwarded it holds back its later stanzas only briefly, and this stanza must arrive before them.
            // The new owner may still hold the queue as a replica, which accepts duplicates.
            if (handedOverQueue == null || handedOverQueue.record(stanza)) {
                services.cluster.bus().sendOrQueue(owner, FederationFrameType.APPEND.with(stanza));
            }
        } else {
            submit(stanza, null, null);
        }
    }

    /** Resends a forwarded stanza that the bus has returned, together with all others that are unconfirmed. */
    void returned(QueuedStanza stanza, Duration age) {
        if (age.compareTo(KEEP_ALIVE) > 0) {
            services.bounce(stanza, NODE_WAS_AWAY); // The owner's duplicate filter may be gone.
            return;
        }
        forwarder.drainTo(buffer::addReturned);
        buffer.addReturned(stanza, null);
        if (holds == 0) {
            hold();
        }
    }

    void derivedFromLog(Stanza stanza, long logIndex) {
        lastLogNumber = logIndex == lastLogIndex ? lastLogNumber + 1 : 1;
        lastLogIndex = logIndex;
        QueuedStanza queued = new QueuedStanza(
                stanza, services.payerOf(stanza), "", lastLogNumber, logIndex, services.federation.nanos());
        usedNanos = queued.queuedNanos();
        if (sender != null) {
            sender.append(queued);
        } else if (replica.keepFromLog(queued, ownership.isOwnerRunning())) {
            advance();
        }
    }

    private boolean isReady() {
        return holds == 0 && (sender != null || ownership.isOwnerRunning());
    }

    private void dispatch(
            QueuedStanza stanza, @Nullable StanzaSource source, @Nullable CompletableFuture<Void> handled) {
        boolean congested;
        if (sender != null) {
            sender.append(stanza);
            congested = sender.isConnected() && sender.queue().stanzas().bytes() > services.maxQueueBytes() / 4;
            LinkFailoverBuffer.complete(handled);
        } else {
            congested = forwarder.forward(Objects.requireNonNull(ownership.node()), stanza, handled);
        }
        if (congested && source != null) {
            pause(source);
        }
    }

    /**
     * Stops reading from a sender for a short time. If the link is still congested afterwards, the sender's next stanza
     * pauses it again.
     */
    private void pause(StanzaSource source) {
        if (pausedSources.isEmpty()) {
            services.federation.after(Duration.ofMillis(20), () -> {
                pausedSources.forEach(each -> each.resumeReading(this));
                pausedSources.clear();
            });
        }
        if (pausedSources.add(source)) {
            source.pauseReading(this);
        }
    }

    private void hold() {
        holds++;
        services.federation.after(SETTLE_DELAY, () -> {
            services.cluster.bus().returnFramesNow();
            holds--;
            advance();
        });
    }

    /**
     * Sends the buffered stanzas if the link is ready. Otherwise, if the link is needed and no running node owns it,
     * tries to make this node its owner.
     */
    private void advance() {
        if (isReady()) {
            buffer.drainTo((stanza, handled) -> dispatch(stanza, null, handled));
            answerConfirmationRequests();
        } else if (sender == null && isWanted()) {
            ownership.claimIfVacant();
        }
    }

    private void answerConfirmationRequests() {
        LinkSender current = sender;
        if (current == null || !buffer.isEmpty()) {
            return;
        }
        confirmationRequests.forEach((node, token) -> current.whenReplicated(() -> {
            if (current.equals(sender) && services.cluster.leaseState() != LeaseState.ENDED) {
                services.cluster
                        .bus()
                        .sendOrQueue(
                                node,
                                FederationFrameType.CONFIRMED.about(pair.key()).writeLong(token));
            }
        }));
        confirmationRequests.clear();
    }

    private boolean isWanted() {
        return !buffer.isEmpty() || replica.hasStanzasFromLog() || isKeptAlive() || reverseStream() != null;
    }

    // The following methods follow the ownership of the link.

    void ownerChanged(@Nullable Owner next) {
        if (ownership.isOutdated(next)) {
            return;
        }
        if (ownership.node() != null) {
            hold();
        }
        if (ownership.isOwnerLost() || (next != null && next.hasReplica())) {
            forwarder.drainTo(buffer::addReturned);
        } else {
            // The previous owner is running, and resends its queue itself.
            forwarder.drainTo((stanza, handled) -> LinkFailoverBuffer.complete(handled));
        }
        relayUntilNanos = services.federation.nanos();
        if (ownership.change(next)) {
            becomeOwner();
        } else {
            boolean wasOwner = sender != null;
            stopSending(next != null && next.hasReplica());
            confirmationRequests.clear();
            replica.ownerChanged(next);
            if (wasOwner && next != null) {
                requestMissingReplica(next.node()); // The new owner may have sent its queue already.
            }
        }
        advance();
    }

    private void becomeOwner() {
        if (sender != null) {
            return;
        }
        OutboundQueue queue = replica.takeQueue();
        if (queue == null) {
            queue = new OutboundQueue(services.budget);
        } else {
            services.federation.meters().count(Event.TAKEN_OVER);
            keepAlive();
        }
        LinkSender started = new LinkSender(services, pair, queue, this::isKeptAlive, this::reverseStream);
        sender = started;
        usedNanos = services.federation.nanos();
        replica.takeStanzasFromLog().forEach(started::append);
        started.checkSessions();
        started.connect();
    }

    /** @param continued whether the new owner has a replica of this node's queue */
    private void stopSending(boolean continued) {
        if (sender == null) {
            return;
        }
        boolean handedOver = sender.isHandedOver();
        handedOverQueue = handedOver ? sender.queue() : null;
        List<QueuedStanza> unacknowledged = sender.stop();
        sender = null;
        long now = services.federation.nanos();
        if (continued && handedOver) {
            relayUntilNanos = now + RELAY_PERIOD.toNanos();
        } else if (continued) {
            // The replica may be older than this queue, if this node was fenced in between. The new owner drops the
            // stanzas that it has seen, and remembers them for longer than a stanza may wait.
            long timeout = Math.min(services.queueTimeoutNanos(), KEEP_ALIVE.toNanos());
            unacknowledged.stream()
                    .filter(stanza -> now - stanza.queuedNanos() < timeout)
                    .forEach(stanza -> buffer.addReturned(stanza.queuedAt(now), null));
        } else {
            // The new owner may be past the log entries of these stanzas, so those from the log need sequence numbers.
            StanzaSequence fromLog = new StanzaSequence(services.random);
            long round = services.random.nextLong();
            for (QueuedStanza stanza : unacknowledged) {
                buffer.addReturned(
                        stanza.isFromLog()
                                ? fromLog.next(stanza.stanza(), stanza.principal(), now)
                                : stanza.resentIn(round, now),
                        null);
            }
        }
    }

    /** Starts the failover of this link if the lost node was its owner. */
    void nodeLost(NodeId node) {
        if (node.equals(services.cluster.self())) {
            replica.ownEpochEnded();
            forwarder.drainTo(buffer::addReturned);
            if (!buffer.isEmpty()) {
                hold();
            }
        }
        if (sender == null) {
            ownership.nodeLost(node);
        }
    }

    /** See {@link LinkOwnership#overrules}. */
    boolean overrulesTakeover(long version, int rank) {
        return ownership.overrules(version, rank);
    }

    /** Called when this node has regained its quorum. The owner could not renew the replica in the meantime. */
    void servingAgain() {
        replica.renew();
        if (sender != null) {
            sender.connect();
        }
    }

    /**
     * Starts or continues to hand the link over to the standby node. Returns true if there is work left: the transfer
     * is in progress, or this node is still holding back stanzas for the link.
     */
    boolean transfer() {
        return sender == null ? holds > 0 || !forwarder.isEmpty() || !buffer.isEmpty() : sender.transfer();
    }

    /** Releases the link and its queued stanzas. Called when the server stops and no standby has taken the link over. */
    void abandon() {
        if (sender != null) {
            sender.stop().forEach(this::abandon);
            sender = null;
            ownership.resign();
        }
        replica.clear();
        forwarder.drainTo(buffer::addReturned);
        buffer.drainTo((stanza, handled) -> {
            abandon(stanza);
            LinkFailoverBuffer.complete(handled);
        });
    }

    /**
     * A node without a lease cannot know whether another one has taken the link over and sent the stanza. It leaves the
     * decision to the owner's duplicate filter when it serves again.
     */
    private void abandon(QueuedStanza stanza) {
        if (services.cluster.hasValidLease()
                || !services.cluster.bus().holdUntilServing(FederationFrameType.FORWARD.with(stanza))) {
            services.bounce(stanza, STOPPING);
        }
    }

    // The following methods handle the frames of other nodes.

    /** Handles a frame that carries no stanza. The caller has already read the link's key from {@code in}. */
    void receive(NodeId from, FederationFrameType kind, ByteBuf in) {
        if (kind == FederationFrameType.CONFIRM) {
            confirmationRequests.put(from, in.readLong());
            answerConfirmationRequests();
        } else if (kind == FederationFrameType.CONFIRMED) {
            forwarder.confirmed(in.readLong());
        } else if (kind == FederationFrameType.TRANSFER) {
            if (from.equals(ownership.node())) {
                ownership.claimWithOwnersReplica();
                requestMissingReplica(from);
            }
        } else if (kind == FederationFrameType.RESYNCHRONIZE) {
            if (sender != null) {
                sender.resendQueue(from);
            }
        } else if (sender == null) {
            replica.apply(from, kind, in);
            if (kind == FederationFrameType.TRIM) {
                requestMissingReplica(from);
            }
        }
    }

    /**
     * Asks the owner for its queue if this node lacks it, at most once a second. The queue may have arrived before this node
     * knew of the change of ownership, and the owner would otherwise rely on a replica that does not exist.
     */
    private void requestMissingReplica(NodeId owner) {
        if (!hasRequestedReplica
                && owner.equals(ownership.node())
                && !owner.equals(services.cluster.self())
                && !replica.hasQueueOf(owner)) {
            hasRequestedReplica = true;
            services.cluster.bus().sendOrQueue(owner, FederationFrameType.RESYNCHRONIZE.about(pair.key()));
        }
    }

    /**
     * Adds a stanza to the replica of the owner's queue. If this node has become the owner in the meantime, it queues
     * the stanza for sending instead.
     */
    void replicateAppend(NodeId from, QueuedStanza stanza, boolean isFromLostNode) {
        if (isFromLostNode && sender != null) {
            return; // Nobody has acknowledged the stanza, and its sender's later ones may have been sent already.
        }
        if (sender != null) {
            sender.append(stanza);
        } else {
            replica.append(from, stanza);
        }
    }

    // The following methods keep the link alive and apply its timeouts.

    void keepAlive() {
        keptAliveUntilNanos = services.federation.nanos() + KEEP_ALIVE.toNanos();
    }

    private boolean isKeptAlive() {
        return keptAliveUntilNanos - services.federation.nanos() > 0;
    }

    /** Makes a bidirectional stream that the peer has opened available for outbound stanzas. */
    void offer(OutboundStream stream) {
        reverseStream = stream;
        if (sender != null) {
            sender.connect();
        } else if (stream.resumptionId() == null) {
            advance();
        }
    }

    private @Nullable OutboundStream reverseStream() {
        if (reverseStream != null && !reverseStream.isOpen()) {
            reverseStream = null;
        }
        return reverseStream;
    }

    /**
     * Does the periodic work for the link. It bounces stanzas that have waited too long, gives up ownership of an idle
     * link, and claims ownership if the owning node was lost. Called about once a second while the node is serving.
     *
     * @param up the nodes that this node can reach
     * @param crowded whether the number of links is close to its limit
     * @return false if this node no longer needs any state for the link
     */
    boolean tick(long now, Set<NodeId> up, boolean crowded) {
        StanzaError error = StanzaError.of(
                StanzaError.Condition.REMOTE_SERVER_TIMEOUT, "no node could take over the link to " + pair.remote());
        hasRequestedReplica = false;
        if (now - relayUntilNanos >= 0) {
            handedOverQueue = null;
        }
        forwarder.tick(now, error);
        buffer.bounceExpired(now, error);
        if (sender == null) {
            ownership.tick(now, up);
            replica.tick(now, ownership.isOwnerLost());
        } else {
            sender.tick(now);
            if (!ownership.isBusy() && isIdle(sender, now, crowded)) {
                ownership.release();
            }
        }
        advance();
        return ownership.node() != null
                || ownership.isBusy()
                || holds > 0
                || (isWanted() && services.federation.connections().allows(pair.remote()))
                || !buffer.isEmpty()
                || !replica.isEmpty();
    }

    private boolean isIdle(LinkSender current, long now, boolean crowded) {
        if (!current.queue().stanzas().isEmpty()) {
            return false;
        }
        Duration timeout = crowded || !current.isConnected() ? SHORT_IDLE_TIMEOUT : IDLE_TIMEOUT;
        return !services.federation.connections().allows(pair.remote())
                || (current.queue().presences().isEmpty()
                        && !isKeptAlive()
                        && reverseStream() == null
                        && now - usedNanos > timeout.toNanos());
    }

    /**
     * Returns the object that sends this link's stanzas to the remote server, or null if another node or no node owns
     * the link.
     */
    @Nullable
    LinkSender sender() {
        return sender;
    }

    /** Returns whether this link is charged to this payer and has not connected to the remote server yet. */
    boolean isPendingFor(Principal principal) {
        return principal.payers().equals(creator.payers())
                && (ownership.node() == null || (sender != null && !sender.hasConnected()));
    }

    Principal creator() {
        return creator;
    }

    DomainPair pair() {
        return pair;
    }
}
