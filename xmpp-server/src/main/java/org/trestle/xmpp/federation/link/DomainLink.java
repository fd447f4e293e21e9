package org.trestle.xmpp.federation.link;

import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.budget.Principal;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.federation.link.LinkOwnerNodeStore.Owner;
import org.trestle.xmpp.federation.policy.DomainPair;
import org.trestle.xmpp.federation.session.FederationMeters.Event;
import org.trestle.xmpp.federation.session.OutboundStream;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaCodec;
import org.trestle.xmpp.stanza.StanzaError;

/**
 * One node's state for the outbound link from a local domain to a remote domain. The node may be the link's owner,
 * which connects to the remote server; the owner's standby, which holds a replica of the queue; or neither. Its role
 * changes when a replicated table assigns the link to another node. Confined to the event loop.
 */
final class DomainLink {
    /**
     * How long new stanzas are held back after another node has become the owner of this outbound link. The delay keeps
     * them from overtaking older stanzas that are still in flight to the previous owner.
     */
    private static final Duration SETTLE_DELAY = Duration.ofMillis(100);

    /**
     * When a link's owner fails, nodes without a replica of its queue wait this long before they claim the link. This
     * lets the standby, which has the replica, claim it first.
     */
    private static final Duration STANDBY_PRIORITY = Duration.ofSeconds(2);

    /**
     * How long this node relays stanzas to a link's new owner after it has handed the link over. Other nodes may not
     * know of the handover yet, and still send their stanzas here.
     */
    private static final Duration RELAY_PERIOD = Duration.ofSeconds(1);

    private static final Duration REPLICA_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration KEEP_ALIVE = Duration.ofSeconds(90);
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(10);

    /**
     * The idle timeout of an outbound link that is not connected to its remote server. While the number of links is
     * close to its limit, connected links get this timeout too.
     */
    private static final Duration SHORT_IDLE_TIMEOUT = Duration.ofSeconds(10);

    private final OutboundLinkDependencies services;
    private final DomainPair pair;
    private final Principal creator;
    private final LinkFailoverBuffer buffer;

    /**
     * Outbound stanzas that result from Raft log entries, such as room messages. Every node computes them, but only the
     * node that owns the link sends them. This node keeps those that the owner has not queued yet, in case it becomes
     * the owner itself.
     */
    private final StanzaBuffer fromLog;

    private final Set<StanzaSource> pausedSources = new LinkedHashSet<>(0);
    private @Nullable Owner owner;
    private @Nullable LinkSender sender;
    private @Nullable OutboundQueue replica;
    private @Nullable NodeId replicaSource;
    private @Nullable OutboundStream reverseStream;
    /** Whether the node that owns the link is unreachable, or the cluster has declared it lost. */
    private boolean ownerLost;

    private boolean ownerDeclaredLost;
    private boolean committing;
    private int holds;
    private long ownerLostNanos;
    private long replicaNanos;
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
        this.fromLog = new StanzaBuffer(services.budget);
        this.usedNanos = services.federation.nanos();
        this.keptAliveUntilNanos = usedNanos;
        this.relayUntilNanos = usedNanos;
    }

    // The following methods send stanzas.

    /**
     * Sends a stanza that this node has routed. {@code source} is paused while the link is congested. Returns true if
     * the stanza was buffered; the link then completes {@code handled} once it has dispatched or bounced the stanza.
     */
    boolean submit(QueuedStanza stanza, @Nullable StanzaSource source, @Nullable CompletableFuture<Void> handled) {
        usedNanos = stanza.queuedNanos();
        if (isReady() && buffer.isEmpty()) {
            dispatch(stanza, source);
        } else if (buffer.admits(stanza)) {
            buffer.add(stanza, handled);
            advance();
            return true;
        } else {
            services.bounce(stanza, OutboundLinkDependencies.QUEUE_FULL);
        }
        return false;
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
        if (sender == null && owner != null && relayUntilNanos - services.federation.nanos() > 0) {
            // This node has just handed the link over, so relay the stanza to the new owner at once. The node that
            // forwarded it holds back its later stanzas only briefly, and this stanza must arrive before them.
            services.cluster.bus().sendOrQueue(owner.node(), FederationFrameType.APPEND.with(stanza));
        } else {
            submit(stanza, null, null);
        }
    }

    void returned(QueuedStanza stanza) {
        buffer.addReturned(stanza);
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
        } else if ((replica == null ? owner == null || ownerLost : replica.isAheadInLog(queued))
                && services.admits(queued, fromLog.bytes())) {
            fromLog.add(queued);
            advance();
        }
    }

    private boolean isReady() {
        return holds == 0 && (sender != null || (owner != null && !ownerLost));
    }

    private void dispatch(QueuedStanza stanza, @Nullable StanzaSource source) {
        if (sender != null) {
            sender.append(stanza);
            if (source != null
                    && sender.isConnected()
                    && sender.queue().stanzas().bytes() > services.maxQueueBytes() / 4) {
                pause(source);
            }
            return;
        }
        NodeBus.SendResult result = services.cluster
                .bus()
                .sendOrQueue(Objects.requireNonNull(owner).node(), FederationFrameType.FORWARD.with(stanza));
        if (result == NodeBus.SendResult.UNREACHABLE) {
            services.bounce(stanza, OutboundLinkDependencies.QUEUE_FULL);
        } else if (result == NodeBus.SendResult.CONGESTED && source != null) {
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
            buffer.drainTo(stanza -> dispatch(stanza, null));
        } else if (sender == null
                && isWanted()
                && (owner == null
                        || (ownerLost && services.federation.nanos() - ownerLostNanos > STANDBY_PRIORITY.toNanos()))) {
            claim();
        }
    }

    private boolean isWanted() {
        return !buffer.isEmpty() || !fromLog.isEmpty() || isKeptAlive() || reverseStream() != null;
    }

    // The following methods claim and release ownership of the link.

    private boolean hasOwnersReplica() {
        return replica != null && owner != null && owner.node().equals(replicaSource);
    }

    private void claim() {
        if (!committing
                && services.cluster.serving()
                && services.federation.connections().allows(pair.remote())) {
            commit(services.owners.claim(pair, owner, services.cluster.self(), hasOwnersReplica()));
        }
    }

    private void commit(CompletionStage<Tables.Outcome> change) {
        committing = true;
        services.claims
                .watch(change)
                .whenComplete((outcome, failure) -> services.federation.execute(() -> committing = false));
    }

    void ownerChanged(@Nullable Owner next) {
        if (next != null && owner != null && next.version() <= owner.version()) {
            return;
        }
        boolean continuesReplica = hasOwnersReplica();
        if (owner != null) {
            hold();
        }
        owner = next;
        relayUntilNanos = services.federation.nanos();
        ownerLost = false;
        ownerDeclaredLost = false;
        if (next != null && next.node().equals(services.cluster.self())) {
            becomeOwner(continuesReplica);
        } else {
            if (sender != null) {
                List<QueuedStanza> unacknowledged = sender.stop();
                sender = null;
                if (next == null || !next.hasReplica()) {
                    // These stanzas are sent before buffered ones that were numbered earlier.
                    StanzaSequence resent = new StanzaSequence(services.random);
                    long now = services.federation.nanos();
                    unacknowledged.forEach(
                            stanza -> buffer.addReturned(resent.next(stanza.stanza(), stanza.principal(), now)));
                } else {
                    relayUntilNanos = services.federation.nanos() + RELAY_PERIOD.toNanos();
                }
            }
            if (!hasOwnersReplica()) {
                dropReplica();
                fromLog.drain();
            }
        }
        advance();
    }

    private void becomeOwner(boolean continuesReplica) {
        if (sender != null) {
            return;
        }
        OutboundQueue queue = continuesReplica && replica != null ? replica : new OutboundQueue(services.budget);
        if (continuesReplica) {
            replica = null;
            services.federation.meters().count(Event.TAKEN_OVER);
            keepAlive();
        }
        dropReplica();
        LinkSender started = new LinkSender(services, pair, queue, this::isKeptAlive, this::reverseStream);
        sender = started;
        usedNanos = services.federation.nanos();
        fromLog.drain().forEach(started::append);
        started.checkSessions();
        started.connect();
    }

    /** Starts the failover of this link if the lost node was its owner. */
    void nodeLost(NodeId node) {
        if (owner == null || sender != null || !owner.node().equals(node)) {
            return;
        }
        ownerDeclaredLost = true;
        markOwnerLost();
        Owner lost = owner;
        services.cluster
                .bus()
                .whenDrained(
                        node,
                        () -> services.federation.execute(() -> {
                            if (lost.equals(owner) && hasOwnersReplica()) {
                                claim();
                            }
                        }));
    }

    private void markOwnerLost() {
        if (!ownerLost) {
            ownerLost = true;
            ownerLostNanos = services.federation.nanos();
        }
    }

    /**
     * Starts or continues to hand the link over to the standby node. Returns true if there is work left: the handover
     * is in progress, or this node is still holding back stanzas for the link.
     */
    boolean handOver() {
        return sender == null ? holds > 0 : sender.handOver();
    }

    /**
     * Releases the link and bounces its queued stanzas. Called when the server stops and no standby has taken the link
     * over.
     */
    void abandon() {
        StanzaError error = StanzaError.of(
                StanzaError.Condition.REMOTE_SERVER_TIMEOUT, "this server is stopping; send the stanza again");
        if (sender != null && owner != null) {
            sender.stop().forEach(stanza -> services.bounce(stanza, error));
            sender = null;
            ownerLost = true;
            commit(services.owners.release(pair, owner));
        }
        dropReplica();
        buffer.drainTo(stanza -> services.bounce(stanza, error));
        fromLog.drain();
    }

    // The following methods maintain the standby's replica of the queue.

    /**
     * Applies a replication frame from the link's owner. The caller has already read the link's key from {@code in}.
     */
    void replicate(NodeId from, FederationFrameType kind, ByteBuf in) {
        if (kind == FederationFrameType.RESET && sender == null) {
            dropReplica();
            replica = new OutboundQueue(services.budget);
            replica.readState(in);
            replicaSource = from;
        }
        OutboundQueue queue = replica;
        if (queue == null || !from.equals(replicaSource)) {
            return;
        }
        replicaNanos = services.federation.nanos();
        switch (kind) {
            case PRESENCE -> {
                FullJid session = (FullJid) Jid.of(StanzaCodec.text(in));
                while (in.isReadable()) {
                    queue.presences().add(session, Jid.of(StanzaCodec.text(in)));
                }
            }
            case TRIM -> queue.trim(in.readInt());
            case STREAM -> {
                String id = StanzaCodec.text(in);
                queue.startStream(id.isEmpty() ? null : id);
            }
            case DROP -> dropReplica();
            case HAND_OVER -> {
                if (hasOwnersReplica()) {
                    claim();
                }
            }
            default -> fromLog.removeWhile(stanza -> !queue.isAheadInLog(stanza));
        }
    }

    /**
     * Adds a stanza to the replica of the owner's queue. If this node has become the owner in the meantime, it queues
     * the stanza for sending instead.
     */
    void replicateAppend(NodeId from, QueuedStanza stanza) {
        OutboundQueue queue = replica;
        if (sender != null) {
            sender.append(stanza);
        } else if (queue != null && from.equals(replicaSource)) {
            queue.record(stanza);
            queue.append(stanza);
            if (stanza.isFromLog()) {
                fromLog.removeWhile(each -> !queue.isAheadInLog(each));
            }
        }
    }

    private void dropReplica() {
        if (replica != null) {
            replica.clear();
            replica = null;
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
        long timeout = services.queueTimeoutNanos();
        StanzaError error = StanzaError.of(
                StanzaError.Condition.REMOTE_SERVER_TIMEOUT, "no node could take over the link to " + pair.remote());
        buffer.bounceExpired(now, error);
        fromLog.removeWhile(stanza -> now - stanza.queuedNanos() > timeout);
        if (replica != null && now - replicaNanos > REPLICA_TIMEOUT.toNanos() && !ownerLost) {
            dropReplica();
        }
        if (owner != null && !ownerDeclaredLost && up.contains(owner.node())) {
            ownerLost = false;
        }
        if (sender != null && owner != null) {
            sender.tick(now);
            if (!committing && isIdle(sender, now, crowded)) {
                commit(services.owners.release(pair, owner));
            }
        } else if (owner != null && ownerLost && !committing && now - ownerLostNanos > STANDBY_PRIORITY.toNanos()) {
            if (hasOwnersReplica()) {
                claim();
            } else if (now - ownerLostNanos > IDLE_TIMEOUT.toNanos()) {
                commit(services.owners.release(pair, owner));
            }
        } else if (owner != null && !up.contains(owner.node())) {
            markOwnerLost();
        }
        advance();
        return owner != null
                || replica != null
                || committing
                || holds > 0
                || (isWanted() && services.federation.connections().allows(pair.remote()))
                || !buffer.isEmpty()
                || !fromLog.isEmpty();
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
                && (owner == null || (sender != null && !sender.hasConnected()));
    }

    Principal creator() {
        return creator;
    }

    DomainPair pair() {
        return pair;
    }
}
