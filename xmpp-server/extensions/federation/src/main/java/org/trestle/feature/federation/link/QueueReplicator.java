package org.trestle.feature.federation.link;

import com.google.common.collect.Lists;
import io.netty.buffer.ByteBuf;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaCodec;

/**
 * Applies each change of an {@link OutboundQueue} locally, and sends it to the {@link LinkReplica} on each standby
 * node. It runs on the node that owns the link. Confined to the event loop.
 */
final class QueueReplicator {
    private static final int RECIPIENTS_PER_FRAME = 500;
    private static final int HEARTBEAT_TICKS = 10;

    private final OutboundLinkDependencies services;
    private final String key;
    private final OutboundQueue queue;

    /**
     * The nodes that have been sent the whole queue and every change since. A former standby remains among them until
     * its successor has the queue.
     */
    private final Set<NodeId> replicas = new LinkedHashSet<>(2);

    /** The standbys to which the whole queue was last sent. Unlike {@link #replicas}, it does not shrink while this node is cut off. */
    private List<NodeId> standbys = List.of();

    private int ticks;

    QueueReplicator(OutboundLinkDependencies services, DomainPair pair, OutboundQueue queue) {
        this.services = services;
        this.key = pair.key();
        this.queue = queue;
    }

    boolean hasReplica() {
        return !replicas.isEmpty();
    }

    /** Sends the whole queue to the current standbys, and then deletes the replicas on former ones. */
    void resynchronize() {
        standbys = services.standby.nodes();
        standbys.forEach(this::sendQueue);
        if (!services.standby.nodes().containsAll(replicas)) {
            whenReplicated(this::dropFormerStandbys);
        }
    }

    /** Sends the whole queue again to a node that has asked for it, if that node is a standby. */
    void resendQueue(NodeId node) {
        if (services.standby.nodes().contains(node)) {
            sendQueue(node);
        }
    }

    private void dropFormerStandbys() {
        for (NodeId node : List.copyOf(replicas)) {
            if (!services.standby.nodes().contains(node)) {
                replicas.remove(node);
                services.cluster.bus().sendOrQueue(node, FederationFrameType.DROP.about(key));
            }
        }
    }

    private void sendQueue(NodeId node) {
        replicas.add(node);
        ByteBuf state = FederationFrameType.RESET.about(key);
        queue.writeState(state);
        send(node, state.writeInt(queue.stanzas().size()));
        queue.presences().senders().forEach(sender -> sendPresences(node, sender));
        Iterator<QueuedStanza> stanzas = queue.stanzas().all().iterator();
        while (stanzas.hasNext() && replicas.contains(node)) {
            send(node, FederationFrameType.APPEND.with(stanzas.next()));
        }
    }

    private void sendPresences(NodeId node, FullJid sender) {
        List<Jid> recipients = queue.presences().recipientsOf(sender);
        for (List<Jid> batch : Lists.partition(recipients, RECIPIENTS_PER_FRAME)) {
            ByteBuf frame = FederationFrameType.PRESENCE.about(key);
            StanzaCodec.text(frame, sender.toString());
            batch.forEach(to -> StanzaCodec.text(frame, to.toString()));
            send(node, frame);
        }
    }

    private void send(NodeId node, ByteBuf frame) {
        if (!replicas.contains(node)) {
            frame.release();
        } else if (!services.standby.send(node, frame)) {
            replicas.remove(node); // The replica has missed a frame; the next tick resends the whole queue.
        }
    }

    private void sendToReplicas(Supplier<ByteBuf> frame) {
        replicas.removeIf(node -> !services.standby.send(node, frame.get()));
    }

    void append(QueuedStanza stanza) {
        queue.append(stanza);
        sendToReplicas(() -> FederationFrameType.APPEND.with(stanza));
    }

    void trim(int count) {
        queue.trim(count);
        sendToReplicas(() -> FederationFrameType.TRIM.about(key).writeInt(count));
    }

    void startStream(@Nullable String resumptionId) {
        queue.startStream(resumptionId);
        sendToReplicas(() -> {
            ByteBuf frame = FederationFrameType.STREAM.about(key);
            StanzaCodec.text(frame, Objects.requireNonNullElse(resumptionId, ""));
            return frame;
        });
    }

    /** Runs {@code task} when the standbys have all changes so far. */
    void whenReplicated(Runnable task) {
        services.standby.sendToAll(() -> FederationFrameType.TRIM.about(key).writeInt(0), task);
    }

    /** Returns the first standby that has a replica, or null. */
    @Nullable
    NodeId successor() {
        return services.standby.nodes().stream()
                .filter(replicas::contains)
                .findFirst()
                .orElse(null);
    }

    /** Asks the {@link #successor} to take the link over. */
    void transfer() {
        NodeId successor = successor();
        if (successor != null) {
            send(successor, FederationFrameType.TRANSFER.about(key));
        }
    }

    /**
     * Resends the whole queue to each standby that has no complete replica, and sends an occasional heartbeat so that
     * the replicas do not expire. Called about once a second.
     */
    void tick() {
        services.standby.nodes().stream()
                .filter(node -> !replicas.contains(node))
                .forEach(this::sendQueue);
        if (++ticks % HEARTBEAT_TICKS == 0) {
            trim(0);
        }
    }
}
