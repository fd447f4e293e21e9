package org.trestle.xmpp.federation.link;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;
import org.trestle.xmpp.federation.policy.DomainPair;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.StanzaCodec;

/**
 * Applies each change of an {@link OutboundQueue} locally, and sends it to the replica on the standby node. It runs on
 * the node that owns the link. Confined to the event loop.
 */
final class QueueReplicator {
    private static final int RECIPIENTS_PER_FRAME = 500;
    private static final int HEARTBEAT_TICKS = 10;

    private final OutboundLinkDependencies services;
    private final String key;
    private final OutboundQueue queue;

    /** The standby node that has a complete replica of the queue, or null if no node has one. */
    private @Nullable NodeId replica;

    private int ticks;

    QueueReplicator(OutboundLinkDependencies services, DomainPair pair, OutboundQueue queue) {
        this.services = services;
        this.key = pair.key();
        this.queue = queue;
    }

    boolean hasReplica() {
        return replica != null;
    }

    /** Sends the whole queue to the current standby, and deletes the replica on the previous one. */
    void resynchronize() {
        NodeId standby = services.standby.node();
        if (replica != null && !replica.equals(standby)) {
            services.cluster.bus().send(replica, FederationFrameType.DROP.about(key));
        }
        replica = standby;
        if (standby == null) {
            return;
        }
        ByteBuf state = FederationFrameType.RESET.about(key);
        queue.writeState(state);
        send(state);
        queue.presences().senders().forEach(this::sendPresences);
        for (QueuedStanza stanza : queue.stanzas().all()) {
            if (hasReplica()) {
                send(FederationFrameType.APPEND.with(stanza));
            }
        }
    }

    private void sendPresences(FullJid sender) {
        List<Jid> recipients = queue.presences().recipientsOf(sender);
        for (int i = 0; i < recipients.size(); i += RECIPIENTS_PER_FRAME) {
            ByteBuf frame = FederationFrameType.PRESENCE.about(key);
            StanzaCodec.text(frame, sender.toString());
            recipients
                    .subList(i, Math.min(recipients.size(), i + RECIPIENTS_PER_FRAME))
                    .forEach(to -> StanzaCodec.text(frame, to.toString()));
            send(frame);
        }
    }

    private void send(ByteBuf frame) {
        if (!hasReplica()) {
            frame.release();
        } else if (!services.standby.send(frame)) {
            replica = null; // The replica has missed a frame; the next tick resends the whole queue.
        }
    }

    void append(QueuedStanza stanza) {
        queue.append(stanza);
        if (hasReplica()) {
            send(FederationFrameType.APPEND.with(stanza));
        }
    }

    void trim(int count) {
        queue.trim(count);
        if (hasReplica()) {
            send(FederationFrameType.TRIM.about(key).writeInt(count));
        }
    }

    void startStream(@Nullable String resumptionId) {
        queue.startStream(resumptionId);
        ByteBuf frame = FederationFrameType.STREAM.about(key);
        StanzaCodec.text(frame, Objects.requireNonNullElse(resumptionId, ""));
        send(frame);
    }

    /** Runs {@code task} when the standby has all changes so far. */
    void whenReplicated(Runnable task) {
        services.standby.send(FederationFrameType.TRIM.about(key).writeInt(0), task);
    }

    void handOver() {
        send(FederationFrameType.HAND_OVER.about(key));
    }

    /**
     * Resends the whole queue if the standby has no complete replica, and otherwise sends an occasional heartbeat so
     * that the replica does not expire. Called about once a second.
     */
    void tick() {
        if (!hasReplica()) {
            resynchronize();
        } else if (++ticks % HEARTBEAT_TICKS == 0) {
            trim(0);
        }
    }
}
