package org.trestle.xmpp.custody;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;

/**
 * Tells the other nodes which owed stanzas a component has confirmed, so that they discard their copies. A plain component's next
 * connection would not recognize those as duplicates. A lost announcement only causes such a duplicate. Thread-safe.
 */
final class DeliveryAnnouncer {
    private static final String SUBJECT = "custody-delivered";
    private static final int MAX_IDS_PER_REQUEST = 32_768;

    private final Cluster cluster;
    private final Queue<UUID> unsent = new ConcurrentLinkedQueue<>();

    /** @param onDelivered receives the announcements of other nodes */
    DeliveryAnnouncer(Cluster cluster, Consumer<UUID> onDelivered) {
        this.cluster = cluster;
        cluster.rpc().register(SUBJECT, request -> {
            ByteBuf ids = Unpooled.wrappedBuffer(request);
            while (ids.isReadable()) {
                onDelivered.accept(OwedStanza.readId(ids));
            }
            return CompletableFuture.completedFuture(new byte[0]);
        });
    }

    /** Must be called on an event loop. The stanzas of its current task share a request. */
    void announce(UUID id) {
        unsent.add(id);
        cluster.bus().loop().execute(this::send);
    }

    private void send() {
        List<UUID> ids = Stream.generate(unsent::poll)
                .limit(MAX_IDS_PER_REQUEST)
                .takeWhile(Objects::nonNull)
                .toList();
        if (ids.isEmpty()) {
            return;
        }
        ByteBuf request = Unpooled.buffer();
        ids.forEach(id -> OwedStanza.writeId(request, id));
        for (NodeId node : cluster.members().otherServers()) {
            cluster.rpc().call(node, SUBJECT, ByteBufUtil.getBytes(request));
        }
    }
}
