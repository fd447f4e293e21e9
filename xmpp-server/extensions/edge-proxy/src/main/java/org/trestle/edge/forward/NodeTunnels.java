package org.trestle.edge.forward;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.Future;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Placement;
import org.trestle.edge.protocol.ControlMessage;
import org.trestle.edge.protocol.EdgePolicy;
import org.trestle.edge.protocol.PublicPort;
import org.trestle.edge.protocol.TunnelTicket;

/**
 * Tracks the cluster nodes that are connected to this edge, the settings ({@link EdgePolicy}) that they have sent, and
 * the clients that are waiting for a node to open a data connection. Confined to the event loop.
 *
 * <p>The edge switches to a restored or recovered cluster when the previous one accepts no clients, but not within 10 s
 * after its own start. It never switches to a copy that it has seen while the cluster accepted clients, even after a
 * restart.
 */
final class NodeTunnels {
    /** The number of timer ticks without a heartbeat after which the edge considers a node lost. */
    static final int TICKS_PER_TIMEOUT = 12;

    private static final Logger log = LoggerFactory.getLogger(NodeTunnels.class);

    /**
     * The maximum number of registered nodes. It is far above the size of a cluster, because a restarted node is
     * registered twice until the entry of its previous process times out.
     */
    private static final int MAX_NODES = 64;

    /**
     * The heartbeats of members after which a foreign node that accepts clients belongs to a copy. One would not prove that,
     * because it may be the last of a node that has just got a new ID.
     */
    private static final int HEARTBEATS_BESIDE_A_COPY = 4;

    private final EventLoop loop;
    private final ClusterSelector clusters;
    private final String site;
    private final ClusterEnrollmentAuthorizer gate;
    private final EdgeTurnRelayOperations relay;
    private final Runnable onChange;
    private final SecureRandom random = new SecureRandom();
    private final Map<String, NodeTunnel> byInstance = new HashMap<>();
    private final Map<TunnelTicket, Waiting> tickets = new HashMap<>();
    private EdgePolicy policy = EdgePolicy.NONE;

    /**
     * The certificate fingerprint of the cluster whose settings ({@link #policy}) the edge currently applies, or null
     * if it has no settings.
     */
    private @Nullable String policyOwner;

    private record Waiting(NodeTunnel node, PendingClient client, Future<?> expiry) {}

    /**
     * @param site the edge's site label, or an empty string
     * @param onChange called when {@link #acceptsClients} may have changed
     */
    NodeTunnels(
            EventLoop loop,
            String site,
            ClusterEnrollmentAuthorizer gate,
            EdgeTurnRelayOperations relay,
            Runnable onChange) {
        this.loop = loop;
        this.site = site;
        this.gate = gate;
        this.relay = relay;
        this.onChange = onChange;
        this.clusters = new ClusterSelector(gate);
        loop.schedule(clusters::endStartWait, ClusterSelector.START_WAIT.toMillis(), TimeUnit.MILLISECONDS);
    }

    EdgePolicy policy() {
        return policy;
    }

    boolean acceptsClients() {
        return !policy.draining() && servingMembers().findAny().isPresent();
    }

    /**
     * Returns whether the node is missing from the member list of the cluster that this edge serves. Such a node can
     * still authenticate, for example if it has left the cluster but kept the cluster's key.
     */
    boolean isForeign(NodeTunnel node) {
        return clusters.isForeign(node.id());
    }

    private Stream<NodeTunnel> servingMembers() {
        return byInstance.values().stream()
                .filter(node -> node.isAccepting() && policy.members().contains(node.id()));
    }

    /**
     * Registers the control connection of a node that has authenticated, and returns the edge's state for that node.
     * Returns null if too many nodes are already registered.
     */
    @Nullable
    NodeTunnel connect(ControlMessage.Hello hello, String fingerprint, Channel link, InetAddress address) {
        dropUnpinnedCluster();
        clusters.onAdmitted(fingerprint);
        if (byInstance.size() >= MAX_NODES && !byInstance.containsKey(hello.instance())) {
            return null;
        }
        NodeTunnel node = byInstance.computeIfAbsent(
                hello.instance(), instance -> new NodeTunnel(hello.id(), hello.name(), hello.site(), fingerprint));
        node.attach(link);
        log.info("node {} has connected from {}", node.name(), NetUtil.toAddressString(address));
        return node;
    }

    void disconnected(NodeTunnel node, Channel link) {
        if (!node.detach(link)) {
            return;
        }
        log.info("the control link of node {} has closed", node.name());
        // Reapply the edge settings of a cluster member that is still connected and accepts clients. The settings now
        // in effect may have come from the disconnected node and be out of date.
        servingMembers().findFirst().ifPresent(other -> {
            EdgePolicy current = other.policy();
            if (current != null) {
                configure(other, current);
            }
        });
        List.copyOf(tickets.keySet()).forEach(ticket -> retryElsewhere(node, ticket));
        onChange.run();
    }

    void heartbeat(NodeTunnel node, boolean accepting) {
        node.heartbeat(accepting);
        EdgePolicy offered = node.policy();
        if (accepting && offered != null && isForeign(node)) {
            configure(node, offered);
        } else if (accepting && policy.members().contains(node.id())) {
            noteRivals();
        }
        onChange.run();
    }

    private void noteRivals() {
        List<NodeTunnel> rivals = byInstance.values().stream()
                .filter(node -> node.isAccepting() && isForeign(node))
                .toList();
        if (rivals.isEmpty()) {
            clusters.onUnrivaled();
        }
        for (NodeTunnel rival : rivals) {
            EdgePolicy offered = rival.policy();
            if (offered != null
                    && rival.countRivalHeartbeat() >= HEARTBEATS_BESIDE_A_COPY
                    && clusters.onRival(offered.members())) {
                log.warn(
                        "node {} has this edge's key, but belongs to a copy of the cluster, so it will never get clients; stop it, or"
                                + " run \"trestle edge init --reset\" here and \"edge add\" there if it is to replace the cluster",
                        rival.name());
            }
        }
    }

    /**
     * Applies the edge settings that a node has sent. Every node sends each change, so the edge converges on the
     * cluster's current settings.
     *
     * <p>Only the settings of the cluster that the {@link ClusterSelector} chooses are applied, so that clients are never
     * split between two clusters.
     */
    void configure(NodeTunnel node, EdgePolicy received) {
        node.policy(received);
        if (!clusters.offer(
                node.id(), received.members(), servingMembers().findAny().isPresent())) {
            return;
        }
        policy = received;
        policyOwner = node.fingerprint();
        relay.configure(received);
        onChange.run();
    }

    /**
     * Ends the cluster's use of this edge: disconnects all nodes and clients, discards the settings that the cluster
     * has sent, and ends all TURN allocations.
     */
    void revoke(String reason) {
        log.warn("{}; closing all connections and ending all allocations", reason);
        List<NodeTunnel> nodes = List.copyOf(byInstance.values());
        byInstance.clear();
        nodes.forEach(NodeTunnel::close);
        policy = EdgePolicy.NONE;
        policyOwner = null;
        relay.configure(policy);
        relay.endAllocations();
        onChange.run();
    }

    private void dropUnpinnedCluster() {
        if ((policyOwner != null && !gate.isPinned(policyOwner))
                || byInstance.values().stream().anyMatch(node -> !gate.isPinned(node.fingerprint()))) {
            revoke("the enrollment of this edge was reset");
        }
    }

    void tick() {
        dropUnpinnedCluster();
        for (String instance : List.copyOf(byInstance.keySet())) {
            NodeTunnel node = byInstance.get(instance);
            if (node != null && node.tick() > TICKS_PER_TIMEOUT) {
                log.warn("node {} sends no heartbeats; resetting its {} clients", node.name(), node.clients());
                byInstance.remove(instance);
                node.close();
            }
        }
        onChange.run();
    }

    /**
     * Selects the node to which a client is forwarded, by hashing the client's address, or returns null if no node is
     * available. For HTTP clients the hash omits the source port, because all connections of a BOSH session must reach
     * the same node. The nodes of the edge's own site are preferred, and a node whose heartbeat is overdue is the last
     * choice.
     */
    @Nullable
    NodeTunnel choose(InetSocketAddress client, PublicPort port, Set<NodeTunnel> excluded) {
        long hash = ((long) Arrays.hashCode(client.getAddress().getAddress()) << Short.SIZE)
                + (port == PublicPort.CLIENT || port == PublicPort.SERVER ? client.getPort() : 0);
        return servingMembers()
                .filter(node -> node.isWritable() && !excluded.contains(node))
                .max(Comparator.comparing((NodeTunnel node) -> node.silentTicks() <= TICKS_PER_TIMEOUT / 2)
                        .thenComparing(node -> Placement.isSameSite(site, node.site()))
                        .thenComparingLong(node -> node.score(hash)))
                .orElse(null);
    }

    /**
     * Asks a node to open a data connection to the edge for a waiting client. If the node does not do so in time, the
     * edge offers the client to the next node.
     */
    void request(
            NodeTunnel node,
            PendingClient waiting,
            PublicPort port,
            InetSocketAddress client,
            InetSocketAddress server) {
        TunnelTicket ticket = TunnelTicket.create(random);
        Future<?> expiry = loop.schedule(
                () -> retryElsewhere(node, ticket), TunnelTicket.LIFETIME.toMillis(), TimeUnit.MILLISECONDS);
        tickets.put(ticket, new Waiting(node, waiting, expiry));
        node.send(new ControlMessage.Open(ticket, port, client, server));
    }

    /**
     * Withdraws the request that asked {@code node} to open a data connection, and offers the waiting client to the
     * next node. The ticket identifies the request. Does nothing if it is unknown or belongs to another node.
     */
    void retryElsewhere(NodeTunnel node, TunnelTicket ticket) {
        Waiting waiting = tickets.get(ticket);
        if (waiting != null && waiting.node().equals(node)) {
            tickets.remove(ticket);
            waiting.expiry().cancel(false);
            waiting.client().requestNode();
        }
    }

    /**
     * Starts forwarding between a node's new data connection and the waiting client that the single-use ticket
     * identifies. Returns false if the ticket is unknown, already used or expired.
     */
    boolean redeem(TunnelTicket ticket, SocketChannel data) {
        Waiting waiting = tickets.remove(ticket);
        if (waiting == null) {
            return false;
        }
        waiting.expiry().cancel(false);
        waiting.client().forward(waiting.node(), data);
        return true;
    }

    void closeControlLinks() {
        List.copyOf(byInstance.values()).forEach(NodeTunnel::closeControlLink);
    }

    void close() {
        List.copyOf(byInstance.values()).forEach(NodeTunnel::close);
        byInstance.clear();
    }
}
