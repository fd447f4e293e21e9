package org.trestle.operations.floating;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.NodeAddress;

/**
 * Decides when the connections of an address's former holder are probed, and limits the number, the rate and the time of the probes. A connection
 * waits until this node has its server endpoint, so the loss and the address can come in either order. Confined to one thread.
 */
final class ProbeScheduler {
    /** The shortest time between two calls of {@link #step}. */
    static final Duration STEP = Duration.ofMillis(100);

    static final int MAX_PROBES_PER_STEP = 1_000;

    /**
     * Linux before 2022 answers only 500 to 1,500 probes per second, which matters for a proxy or another host with many connections. The
     * last round therefore sends a host no more than this in each step.
     */
    static final int MAX_LAST_PROBES_PER_HOST = 40;

    static final int MAX_CONNECTIONS = 2 * EndpointReplicator.MAX_CONNECTIONS;
    static final Duration RETENTION = Duration.ofMinutes(2);

    /** A probe has no visible answer, so it is repeated after these pauses, in case a packet was lost. */
    static final List<Duration> REPEAT_AFTER = List.of(Duration.ofSeconds(1), Duration.ofSeconds(5));

    private static final Logger log = LoggerFactory.getLogger(ProbeScheduler.class);

    private final Prober prober;
    private final List<Group> groups = new ArrayList<>();

    /** The network's side of the probes. */
    interface Prober {
        /** Returns whether this endpoint now belongs to this node, and prepares it for probes if so. */
        boolean acquire(InetSocketAddress server);

        /** Sends one probe. Returns false if the endpoints now belong to a new connection, which must be left alone. */
        boolean probe(TcpEndpoints connection);
    }

    /** The connections of one node at one server endpoint. */
    private static final class Group {
        final String node;
        final InetSocketAddress server;
        final long expiresNanos;
        final Deque<TcpEndpoints> connections = new ArrayDeque<>();
        int round;
        int leftInRound;
        long dueNanos;

        Group(String node, InetSocketAddress server, long nowNanos) {
            this.node = node;
            this.server = server;
            this.expiresNanos = nowNanos + RETENTION.toNanos();
            this.dueNanos = nowNanos;
        }
    }

    ProbeScheduler(Prober prober) {
        this.prober = prober;
    }

    /** Adds the connections of a node that is lost, or no longer has their address. At the limit, they displace those of earlier losses. */
    void add(String node, Collection<TcpEndpoints> connections, long nowNanos) {
        Map<InetSocketAddress, Group> added = new LinkedHashMap<>();
        for (TcpEndpoints connection : connections) {
            added.computeIfAbsent(connection.server(), server -> new Group(node, server, nowNanos))
                    .connections
                    .add(connection);
        }
        groups.addAll(added.values());
        while (size() > MAX_CONNECTIONS) {
            groups.remove(0);
        }
    }

    int size() {
        return groups.stream().mapToInt(group -> group.connections.size()).sum();
    }

    /** Sends the probes that are due. First probes precede repeated ones, and the few components precede the many clients. */
    void step(long nowNanos) {
        groups.removeIf(group -> nowNanos - group.expiresNanos >= 0);
        List<Group> due = groups.stream()
                .filter(group -> nowNanos - group.dueNanos >= 0)
                .sorted(Comparator.comparingInt((Group group) -> group.round)
                        .thenComparingInt(group -> group.connections.size()))
                .toList();
        int quota = MAX_PROBES_PER_STEP;
        Map<InetAddress, Integer> lastProbes = new HashMap<>();
        for (Group group : due) {
            if (quota > 0 && prober.acquire(group.server)) {
                quota -= probe(group, quota, lastProbes, nowNanos);
            }
        }
    }

    private int probe(Group group, int quota, Map<InetAddress, Integer> lastProbes, long nowNanos) {
        if (group.leftInRound == 0) {
            group.leftInRound = group.connections.size();
            if (group.round == 0) {
                log.info(
                        "this host has taken over {} from {}; probing its half-open connections: {}",
                        new NodeAddress(group.server.getAddress().getHostAddress(), group.server.getPort()),
                        group.node,
                        group.leftInRound);
            }
        }
        int count = 0;
        for (; count < quota && group.leftInRound > 0; count++) {
            InetAddress peer = group.connections.element().peer().getAddress();
            if (group.round == REPEAT_AFTER.size()
                    && lastProbes.merge(peer, 1, Integer::sum) > MAX_LAST_PROBES_PER_HOST) {
                break;
            }
            TcpEndpoints connection = group.connections.remove();
            group.leftInRound--;
            if (prober.probe(connection)) {
                group.connections.add(connection);
            }
        }
        if (group.leftInRound == 0) {
            if (group.round == REPEAT_AFTER.size() || group.connections.isEmpty()) {
                groups.remove(group);
            } else {
                group.dueNanos = nowNanos + REPEAT_AFTER.get(group.round++).toNanos();
            }
        }
        return count;
    }
}
