package org.trestle.edge.forward;

import io.netty.channel.Channel;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.edge.protocol.ControlMessage;
import org.trestle.edge.protocol.EdgePolicy;

/** One node as the edge sees it: its control link, if it is connected, and its clients. Confined to the event loop. */
final class NodeTunnel {
    private final String id;
    private final String name;
    private final String fingerprint;
    private final long seed;

    /** The data connection of each client. */
    private final Map<Channel, Channel> pairs = new HashMap<>();

    private @Nullable Channel link;
    private @Nullable EdgePolicy policy;
    private boolean accepting;
    private int silentTicks;

    /** @param fingerprint the certificate with which the node has authenticated */
    NodeTunnel(String id, String name, String fingerprint) {
        this.id = id;
        this.name = name;
        this.fingerprint = fingerprint;
        this.seed = mix(name.hashCode());
    }

    String id() {
        return id;
    }

    String name() {
        return name;
    }

    String fingerprint() {
        return fingerprint;
    }

    /** Replaces the control link. The clients of the previous link stay connected. */
    void attach(Channel next) {
        Channel previous = link;
        link = next;
        silentTicks = 0;
        if (previous != null) {
            previous.close();
        }
    }

    /** Forgets the link if it is the current one, and returns whether it was. */
    boolean detach(Channel closed) {
        if (!closed.equals(link)) {
            return false;
        }
        link = null;
        accepting = false;
        policy = null;
        return true;
    }

    void heartbeat(boolean acceptsClients) {
        accepting = acceptsClients;
        silentTicks = 0;
    }

    /**
     * Counts a timer tick, and returns the number of ticks since the node's last heartbeat. The timeout uses ticks
     * instead of elapsed time, so that a pause of the edge itself does not count against the node.
     */
    int tick() {
        return ++silentTicks;
    }

    int silentTicks() {
        return silentTicks;
    }

    boolean isAccepting() {
        return accepting && link != null;
    }

    /** Returns whether the node keeps up with reading its control link. */
    boolean isWritable() {
        return link != null && link.isWritable();
    }

    @Nullable
    EdgePolicy policy() {
        return policy;
    }

    void policy(EdgePolicy received) {
        policy = received;
    }

    void send(ControlMessage message) {
        if (link != null) {
            link.writeAndFlush(message, link.voidPromise());
        }
    }

    /**
     * Returns the node's rendezvous hash for a client. The only property of the node that it uses is the name, so all
     * edges choose the same node for a client.
     */
    long score(long clientHash) {
        return mix(seed ^ mix(clientHash));
    }

    /** The finalizer of SplitMix64. */
    private static long mix(long value) {
        long mixed = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
        return mixed ^ (mixed >>> 31);
    }

    void track(Channel client, Channel data) {
        pairs.put(client, data);
        client.closeFuture().addListener(closed -> pairs.remove(client));
    }

    int clients() {
        return pairs.size();
    }

    /** Closes the link, and resets all clients so that they reconnect at once. */
    void close() {
        if (link != null) {
            link.close();
        }
        Map.copyOf(pairs).forEach((client, data) -> {
            ForwardingHandler.reset(client);
            ForwardingHandler.reset(data);
        });
    }
}
