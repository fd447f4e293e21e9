package org.trestle.cluster.transport;

import io.netty.channel.EventLoop;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;

/** One event loop's one-way links, one per peer. Only that loop modifies them; other threads may look them up. */
final class EventLoopPeerLinks {
    private final PeerLinkDependencies context;
    private final EventLoop loop;
    private final Map<NodeId, OneWayMessageSender> links = new ConcurrentHashMap<>();

    EventLoopPeerLinks(PeerLinkDependencies context, EventLoop loop) {
        this.context = context;
        this.loop = loop;
    }

    EventLoop loop() {
        return loop;
    }

    @Nullable
    OneWayMessageSender to(NodeId node) {
        return links.get(node);
    }

    /** Opens and closes links so that exactly these peers are connected, at these addresses. */
    void update(Collection<Peer> peers) {
        Map<NodeId, Peer> wanted = new HashMap<>();
        peers.forEach(peer -> wanted.put(peer.node(), peer));
        links.values().removeIf(link -> {
            Peer peer = wanted.get(link.peer().node());
            boolean obsolete =
                    peer == null || !peer.address().equals(link.peer().address());
            if (obsolete) {
                link.close("it is no longer a member at that address");
            }
            return obsolete;
        });
        for (Peer peer : wanted.values()) {
            OneWayMessageSender link = links.get(peer.node());
            if (link == null) {
                link = new OneWayMessageSender(context, loop, peer);
                links.put(peer.node(), link);
                link.connect();
            }
        }
    }

    void drop(NodeId node, String reason) {
        OneWayMessageSender link = links.get(node);
        if (link != null) {
            link.drop(reason);
        }
    }
}
