package org.trestle.deploy.simulation.runtime;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;

/** The network between the nodes of a cluster. Each thread of a node has its own connection to each other node. */
public final class SimFabric {
    private record Direction(NodeId from, NodeId to) {}

    private final World world;
    private final Map<NodeId, SimTransport> transports = new LinkedHashMap<>();
    private final List<Direction> blocked = new ArrayList<>();
    private final List<Direction> wrongMtu = new ArrayList<>();
    private final List<Direction> closedPorts = new ArrayList<>();
    private final List<SimWire> wires = new ArrayList<>();
    private final Map<NodeId, String> sites = new HashMap<>();
    private long siteDelayNanos;

    public SimFabric(World world) {
        this.world = world;
    }

    /** Places a node in a site. Must be called before the node starts. */
    public void locate(NodeId node, String site) {
        sites.put(node, site);
    }

    /** Sets the time that a packet needs from one site to another. */
    public void delayBetweenSites(Duration delay) {
        siteDelayNanos = delay.toNanos();
    }

    /** Opens the transport of a process. It replaces that of any earlier process of the node. */
    public SimTransport open(NodeId node, SimHost host) {
        SimTransport transport = new SimTransport(world, this, node, host);
        transports.put(node, transport);
        return transport;
    }

    /** Holds back the packets in one direction until the result is run. */
    public Runnable block(NodeId from, NodeId to) {
        return addFault(blocked, new Direction(from, to));
    }

    /** Like {@link #block}, but only for full-sized packets, as a wrong MTU does. */
    public Runnable blockLargePackets(NodeId from, NodeId to) {
        return addFault(wrongMtu, new Direction(from, to));
    }

    /** Like {@link #block}, but loses only what {@code from} sends on its own connections, as a stateful firewall does. */
    public Runnable blockConnections(NodeId from, NodeId to) {
        return addFault(closedPorts, new Direction(from, to));
    }

    boolean mayConnect(NodeId from, NodeId to) {
        return closedPorts.isEmpty() || !closedPorts.contains(new Direction(from, to));
    }

    private Runnable addFault(List<Direction> faults, Direction direction) {
        faults.add(direction);
        return () -> {
            faults.remove(direction);
            List.copyOf(wires).forEach(SimWire::deliver);
        };
    }

    boolean isBlocked(NodeId from, NodeId to) {
        return !blocked.isEmpty() && blocked.contains(new Direction(from, to));
    }

    SimWire newWire(NodeId from, NodeId to) {
        boolean isLocal = Objects.equals(sites.get(from), sites.get(to));
        SimWire wire = new SimWire(world, () -> isBlocked(from, to), () -> isLocal ? 0 : siteDelayNanos);
        wire.dropLargePacketsWhile(() -> wrongMtu.contains(new Direction(from, to)));
        wires.add(wire);
        return wire;
    }

    @Nullable
    SimTransport transport(NodeId node) {
        return transports.get(node);
    }

    Collection<SimTransport> transports() {
        return transports.values();
    }
}
