package org.trestle.feature.federation.link;

import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaCodec;

/**
 * What a node that does not own a link keeps in order to take it over: a replica of the owner's queue, if the node is a
 * standby, and the stanzas from the Raft log that the owner has not queued yet. A replica is replaced only by a complete
 * one, so that an owner that fails while it sends its queue destroys nothing. Confined to the event loop.
 */
final class LinkReplica {
    /** How long a replica is kept without a frame from a running owner. */
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** How long the replica of a previous owner is kept while the new owner runs and replicates the queue itself. */
    private static final Duration PREVIOUS_OWNER_TIMEOUT = Duration.ofSeconds(10);

    /** How suitable a node is for taking a link over, in ascending order. The code is sent to other nodes. */
    enum Rank {
        NO_REPLICA(0),
        PREVIOUS_OWNER(1),
        CURRENT_OWNER(2);

        final int code;

        Rank(int code) {
            this.code = code;
        }
    }

    private record Copy(NodeId source, OutboundQueue queue) {}

    private final OutboundLinkDependencies services;

    /**
     * Outbound stanzas that result from Raft log entries, such as room messages. Every node computes them, but only the
     * node that owns the link sends them.
     */
    private final StanzaBuffer fromLog;

    private @Nullable Copy complete;
    private @Nullable Copy arriving;
    private boolean mayBeOutdated;
    private int missingStanzas;
    private long expiryNanos;

    LinkReplica(OutboundLinkDependencies services) {
        this.services = services;
        this.fromLog = new StanzaBuffer(services.budget);
    }

    Rank rank(@Nullable NodeId owner) {
        if (complete == null || owner == null) {
            return Rank.NO_REPLICA;
        }
        return complete.source().equals(owner) ? Rank.CURRENT_OWNER : Rank.PREVIOUS_OWNER;
    }

    /** Records that this node was declared lost. The owner may have continued with another standby meanwhile. */
    void ownEpochEnded() {
        mayBeOutdated = true;
    }

    /** Returns the rank with which this node competes against other nodes' replicas. */
    Rank rankInPoll(@Nullable NodeId owner) {
        Rank rank = rank(owner);
        return mayBeOutdated && rank == Rank.CURRENT_OWNER ? Rank.PREVIOUS_OWNER : rank;
    }

    /** Applies a replication frame. The caller has already read the link's key from {@code in}. */
    void apply(NodeId from, FederationFrameType kind, ByteBuf in) {
        if (kind == FederationFrameType.RESET) {
            dropArriving();
            arriving = new Copy(from, new OutboundQueue(services.budget));
            arriving.queue().readState(in);
            missingStanzas = in.readInt();
            replaceIfComplete();
        }
        OutboundQueue queue = queueOf(from);
        if (queue == null) {
            return;
        }
        renew();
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
            case DROP -> dropQueues();
            default -> {
                // The other kinds do not change the queue.
            }
        }
    }

    void append(NodeId from, QueuedStanza stanza) {
        OutboundQueue queue = queueOf(from);
        if (queue == null) {
            return;
        }
        queue.record(stanza);
        queue.append(stanza);
        if (arriving != null && arriving.source().equals(from)) {
            missingStanzas--;
            replaceIfComplete();
        } else if (stanza.isFromLog()) {
            fromLog.removeWhile(each -> !queue.isAheadInLog(each));
        }
    }

    boolean hasQueueOf(NodeId source) {
        return queueOf(source) != null;
    }

    private @Nullable OutboundQueue queueOf(NodeId source) {
        if (arriving != null && arriving.source().equals(source)) {
            return arriving.queue();
        }
        return complete != null && complete.source().equals(source) ? complete.queue() : null;
    }

    private void replaceIfComplete() {
        Copy next = arriving;
        if (next != null && missingStanzas == 0) {
            arriving = null;
            dropQueues();
            complete = next;
            mayBeOutdated = false;
            fromLog.removeWhile(each -> !next.queue().isAheadInLog(each));
        }
    }

    /**
     * Keeps a stanza from the Raft log if this node may have to send it, and returns whether it does.
     *
     * @param ownerRunning whether a running node owns the link
     */
    boolean keepFromLog(QueuedStanza stanza, boolean ownerRunning) {
        boolean keep = (complete == null
                        ? !ownerRunning || arriving != null
                        : complete.queue().isAheadInLog(stanza))
                && services.admits(stanza, fromLog.bytes());
        if (keep) {
            fromLog.add(stanza);
        }
        return keep;
    }

    boolean hasStanzasFromLog() {
        return !fromLog.isEmpty();
    }

    List<QueuedStanza> takeStanzasFromLog() {
        return fromLog.drain();
    }

    /** Removes the complete replica and returns it, or returns null if there is none. */
    @Nullable
    OutboundQueue takeQueue() {
        Copy taken = complete;
        complete = null;
        dropArriving();
        return taken == null ? null : taken.queue();
    }

    /**
     * Called when the link has been released or another node has become its owner. If that node continues the previous
     * owner's queue, this replica is kept for a while, because the node may fail before it has replicated the queue.
     */
    void ownerChanged(LinkOwnerNodeStore.@Nullable Owner next) {
        if (next != null && queueOf(next.node()) != null) {
            return;
        }
        if (next != null && next.hasReplica() && complete != null) {
            expiryNanos = services.federation.nanos() + PREVIOUS_OWNER_TIMEOUT.toNanos();
        } else {
            clear();
        }
    }

    /** Restarts the timeout of the replica. */
    void renew() {
        expiryNanos = services.federation.nanos() + TIMEOUT.toNanos();
    }

    /** Applies the timeouts. The replica of an owner that was lost does not expire. */
    void tick(long now, boolean ownerLost) {
        long timeout = services.queueTimeoutNanos();
        fromLog.removeWhile(stanza -> now - stanza.queuedNanos() > timeout);
        if (!ownerLost && now - expiryNanos > 0) {
            dropQueues();
        }
    }

    boolean isEmpty() {
        return complete == null && arriving == null && fromLog.isEmpty();
    }

    void clear() {
        dropQueues();
        fromLog.drain();
    }

    private void dropQueues() {
        OutboundQueue queue = takeQueue();
        if (queue != null) {
            queue.clear();
        }
    }

    private void dropArriving() {
        if (arriving != null) {
            arriving.queue().clear();
            arriving = null;
        }
    }
}
