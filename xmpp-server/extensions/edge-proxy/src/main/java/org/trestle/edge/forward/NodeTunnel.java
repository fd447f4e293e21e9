package org.trestle.edge.forward;

import io.netty.channel.Channel;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.edge.protocol.ControlMessage;
import org.trestle.edge.protocol.EdgePolicy;

/**
 * The edge's state for one cluster node: the node's control connection, if it is connected, and the clients that are
 * forwarded to it. Confined to the event loop.
 */
final class NodeTunnel {
    private final String id;
    private final String name;
    private final String site;
    private final String fingerprint;
    private final long seed;

    /** Maps each client's socket to the node's data connection that carries this client's bytes. */
    private final Map<Channel, Channel> pairs = new HashMap<>();

    private @Nullable Channel link;
    private @Nullable EdgePolicy policy;
    private boolean accepting;
    private int silentTicks;
    private int rivalHeartbeats;

    /** @param fingerprint the certificate with which the node has authenticated */
    NodeTunnel(String id, String name, String site, String fingerprint) {
        this.site = site;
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

    String site() {
        return site;
    }

    String fingerprint() {
        return fingerprint;
    }

    /**
     * Makes {@code next} the node's control connection and closes the previous one. Clients that are already forwarded
     * to the node stay connected.
     */
    void attach(Channel next) {
        Channel previous = link;
        link = next;
        silentTicks = 0;
        if (previous != null) {
            previous.close();
        }
    }

    /**
     * Records that a control connection has closed. Returns false, and changes nothing, if it is not the node's current
     * control connection.
     */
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

    /** Counts a heartbeat of another cluster that arrives while this node accepts clients, and returns their number. */
    int countRivalHeartbeat() {
        return ++rivalHeartbeats;
    }

    boolean isAccepting() {
        return accepting && link != null;
    }

    /** Returns whether the node's control connection is open and can take more messages without backing up. */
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
     * Returns this node's score for a client in rendezvous hashing; the node with the highest score gets the client.
     * The score depends only on the client and the node's name, so all edges of a site choose the same node.
     */
    long score(long clientHash) {
        return mix(seed ^ mix(clientHash));
    }

    /** Scrambles the bits of a value for hashing, with the final mixing step of the SplitMix64 generator. */
    private static long mix(long value) {
        long mixed = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
        return mixed ^ (mixed >>> 31);
    }

    void track(Channel client, Channel data) {
        pairs.put(client, data);
        client.closeFuture().addListener(closed -> pairs.remove(client));
    }

    void closeControlLink() {
        if (link != null) {
            link.close();
        }
    }

    int clients() {
        return pairs.size();
    }

    /**
     * Closes the node's control connection, and closes its clients' connections with a TCP reset so that they reconnect
     * at once.
     */
    void close() {
        closeControlLink();
        Map.copyOf(pairs).forEach((client, data) -> {
            ForwardingHandler.reset(client);
            ForwardingHandler.reset(data);
        });
    }
}
