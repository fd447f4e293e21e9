package org.trestle.cluster.sim;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.SimTimers;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.PeerTransport;

/**
 * The simulated network. Every message has a random delay, and order is preserved per pair of nodes and subject. A
 * partition drops both new and in-flight messages. A killed node refuses connections.
 */
public final class SimNetwork {
    /** The bytes in flight at which a link is no longer writable. */
    static final int WRITABLE = 64 << 10;

    /**
     * The fault applied to a message, in addition to its ordinary delay.
     *
     * @param copies how many times it arrives
     * @param late its extra delay; later messages overtake it
     */
    public record Fate(int copies, Duration late) {
        public static final Fate ORDINARY = new Fate(1, Duration.ZERO);
    }

    /** Chooses the fault for each request and response. */
    @FunctionalInterface
    public interface Faults {
        /** @param request the request, even if the message is its response */
        Fate of(String subject, byte[] request, boolean answer);
    }

    private record Link(NodeId from, NodeId to) {}

    private record Lane(NodeId from, NodeId to, String subject) {}

    private final SimTimers timers;
    private final Random random;
    private final Map<NodeId, SimPeer> peers = new HashMap<>();
    private final Set<Link> cut = new HashSet<>();
    private final Set<Link> rejected = new HashSet<>();
    private final Map<Lane, Long> arrivals = new HashMap<>();
    private Duration shortest = Duration.ofNanos(100_000);
    private Duration longest = Duration.ofMillis(2);
    private Faults faults = (subject, request, answer) -> Fate.ORDINARY;
    private final Map<NodeId, Duration> slow = new HashMap<>();
    private final Map<Link, Duration> distances = new HashMap<>();
    private long lost;
    private long sent;

    public SimNetwork(SimTimers timers, long seed) {
        this.timers = timers;
        this.random = new Random(seed);
    }

    /** How long a message takes, one way. */
    public void latency(Duration from, Duration to) {
        shortest = from;
        longest = to;
    }

    /** Adds this delay to all messages from and to the node. */
    public void slow(NodeId node, Duration more) {
        slow.put(node, more);
    }

    /** Adds this delay to the messages from the first node to the second. */
    public void delay(NodeId from, NodeId to, Duration more) {
        distances.put(new Link(from, to), more);
    }

    /** Applies these faults from now on, in addition to partitions and dead nodes. */
    public void faults(Faults rules) {
        faults = rules;
    }

    /** Opens the transport of a node that starts at this address. It replaces any earlier process with the same ID. */
    public PeerTransport open(SimProcess process, NodeId self, NodeAddress address) {
        SimPeer peer = new SimPeer(this, process, self, address);
        peers.put(self, peer);
        return peer;
    }

    /** Kills the node's process and notifies the nodes that can reach it. */
    public void kill(NodeId node) {
        SimPeer dead = peers.get(node);
        if (dead != null) {
            dead.process().kill();
            List.copyOf(peers.values()).forEach(peer -> {
                if (peer != dead && reaches(peer.self(), node)) {
                    timers.after(delay(), () -> peer.ended(node));
                }
            });
        }
    }

    /** Partitions the network into these groups. Nodes that are in no group form one more group. */
    public void partition(List<? extends Collection<NodeId>> groups) {
        heal();
        for (NodeId one : peers.keySet()) {
            for (NodeId other : peers.keySet()) {
                if (groups.stream().noneMatch(group -> group.contains(one) && group.contains(other))
                        && groups.stream().anyMatch(group -> group.contains(one) || group.contains(other))) {
                    cut(one, other);
                }
            }
        }
    }

    /** Drops all messages between these two nodes. */
    public void cut(NodeId one, NodeId other) {
        if (!one.equals(other)) {
            cut.add(new Link(one, other));
            cut.add(new Link(other, one));
        }
    }

    /** Drops messages from the first node to the second. The other direction is unchanged. */
    public void silence(NodeId from, NodeId to) {
        if (!from.equals(to)) {
            cut.add(new Link(from, to));
        }
    }

    /** Simulates a firewall between these two nodes that resets their connections and refuses new ones. */
    public void reject(NodeId one, NodeId other) {
        cut(one, other);
        rejected.add(new Link(one, other));
        rejected.add(new Link(other, one));
        for (NodeId node : List.of(one, other)) {
            SimPeer peer = peers.get(node);
            if (peer != null) {
                timers.after(delay(), () -> peer.refused(node.equals(one) ? other : one));
            }
        }
    }

    boolean rejects(NodeId from, NodeId to) {
        return rejected.contains(new Link(from, to));
    }

    /** Restores the connection between these two nodes. */
    public void reconnect(NodeId one, NodeId other) {
        rejected.remove(new Link(one, other));
        rejected.remove(new Link(other, one));
        cut.remove(new Link(one, other));
        cut.remove(new Link(other, one));
    }

    public void heal() {
        cut.clear();
        rejected.clear();
    }

    /** Whether messages of the first reach the second, as far as the network goes. */
    public boolean reaches(NodeId from, NodeId to) {
        return !cut.contains(new Link(from, to));
    }

    /** Returns the number of messages dropped by a partition or a dead receiver. */
    public long lost() {
        return lost;
    }

    /** Returns the number of requests, responses and one-way messages that have been sent. */
    public long sent() {
        return sent;
    }

    @Nullable
    SimPeer listening(NodeId node, @Nullable NodeAddress address) {
        SimPeer peer = peers.get(node);
        return peer != null && !peer.process().killed() && peer.address().equals(address) ? peer : null;
    }

    Duration delay() {
        return shortest.plusNanos(
                (long) (random.nextDouble() * longest.minus(shortest).toNanos()));
    }

    /** Delivers a request or its response, duplicated and delayed according to the faults. */
    void carry(SimPeer from, SimPeer to, String subject, byte[] request, boolean answer, Runnable arrival) {
        Fate fate = faults.of(subject, request, answer);
        for (int copy = 0; copy < fate.copies(); copy++) {
            if (fate.late().isZero()) {
                carry(from, to, subject, arrival, () -> {});
            } else {
                timers.after(fate.late(), () -> carry(from, to, subject, arrival, () -> {}));
            }
        }
    }

    /** Runs {@code arrival} at {@code to} after all earlier messages of this subject; {@code loss} when it is lost. */
    void carry(SimPeer from, SimPeer to, String subject, Runnable arrival, Runnable loss) {
        sent++;
        Lane lane = new Lane(from.self(), to.self(), subject);
        Duration more = slow.getOrDefault(from.self(), slow.getOrDefault(to.self(), Duration.ZERO))
                .plus(distances.getOrDefault(new Link(from.self(), to.self()), Duration.ZERO));
        long due = Math.max(timers.nanos() + delay().plus(more).toNanos(), arrivals.getOrDefault(lane, 0L) + 1);
        arrivals.put(lane, due);
        timers.after(Duration.ofNanos(due - timers.nanos()), () -> {
            if (!reaches(from.self(), to.self()) || to.process().killed()) {
                lost++;
                loss.run();
            } else {
                to.process().execute(arrival);
            }
        });
    }
}
