package org.trestle.cluster.membership;

import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.NodeId;

/**
 * Decides whether a membership change is allowed. The methods are pure functions of one node's view of the members, and
 * return the error message, or null if the change is allowed.
 */
public final class MembershipPolicy {

    private MembershipPolicy() {}

    /**
     * Checks whether {@code joiner} may become a voter. Two or four voters are allowed, because a cluster cannot grow
     * to three or five without passing through them.
     *
     * @param peers the members as the leader sees them
     */
    public static @Nullable String join(List<Peer> peers, NodeId joiner, NodeAddress address) {
        if (votes(peers, joiner)) {
            return null;
        }
        Peer holder = holder(peers, joiner, address);
        if (holder != null && holder.up()) {
            return "the address " + address + " belongs to " + describe(holder) + ", which is up (last heard "
                    + age(holder.lastHeard())
                    + " ago), so another node cannot join with it. Give this node its own address (trestle.node.address) or, if "
                    + "it replaces that node, stop that node first and try again.";
        }
        return null;
    }

    /** Checks whether {@code self} may leave its cluster. */
    public static @Nullable String leave(List<Peer> peers, NodeId self, boolean force) {
        List<Peer> others =
                peers.stream().filter(peer -> !peer.id().equals(self)).toList();
        if (!others.isEmpty()
                && others.stream().allMatch(peer -> peer.placement().witness())) {
            return "only a witness would remain, which can neither serve clients nor take over the leadership. Remove the "
                    + "witness first: run \"xmpp cluster disable\" on it.";
        }
        long remaining = voters(peers, self);
        if (remaining == 2 && !force) {
            return "two voters would remain, and then losing either stops the cluster. Join another node first, or "
                    + "repeat the command with --force.";
        }
        return null;
    }

    /** Checks whether {@code self} may leave a cluster while it has no quorum and cannot notify the other members. */
    public static @Nullable String leaveWithoutQuorum(NodeId self, boolean force) {
        return force
                ? null
                : "this node has lost contact with its cluster, so it cannot notify the other members "
                        + "that it is leaving. Try again when they can be reached. If they are permanently "
                        + "lost, repeat the command with --force: this node keeps all data on its disk. If "
                        + "they are not, they keep counting this node as a member until you run \"xmpp cluster "
                        + "remove " + self + "\" on one of them.";
    }

    /**
     * Checks whether another member may remove {@code node}. Removing a node that is no longer a member is always
     * allowed.
     */
    public static @Nullable String remove(List<Peer> peers, NodeId node, boolean force) {
        Peer peer = find(peers, node);
        if (peer != null && peer.up() && !force) {
            return describe(peer) + " is up (last heard " + age(peer.lastHeard())
                    + " ago). To remove it gracefully, run \"xmpp cluster remove\" on that node; to remove "
                    + "it anyway, repeat the command with --force.";
        }
        return null;
    }

    /** Returns the refusal for an ID that belongs to no current or former member. */
    public static String unknown(List<Peer> peers, NodeId node) {
        return "no such node: " + node + ". The peers are: "
                + peers.stream().map(MembershipPolicy::listed).collect(Collectors.joining("; ")) + ".";
    }

    /** Returns the warning for a removal that leaves two voters, otherwise null. */
    public static @Nullable String warning(List<Peer> peers, NodeId removedNode) {
        return voters(peers, removedNode) == 2
                ? "two voters remain: losing either stops the cluster. Join another node soon."
                : null;
    }

    /** Returns the other member, up or down, that has {@code address}, or null if the address is unused. */
    public static @Nullable Peer holder(List<Peer> peers, NodeId joiner, NodeAddress address) {
        for (Peer peer : peers) {
            if (peer.cluster().equals(address) && !peer.id().equals(joiner)) {
                return peer;
            }
        }
        return null;
    }

    /** Returns the member with this ID, or null. */
    public static @Nullable Peer find(List<Peer> peers, NodeId node) {
        for (Peer peer : peers) {
            if (peer.id().equals(node)) {
                return peer;
            }
        }
        return null;
    }

    /** Formats a member for messages. */
    public static String describe(Peer peer) {
        return "node " + peer.name() + " (" + peer.id() + ")";
    }

    private static String listed(Peer peer) {
        return peer.id() + " " + peer.name() + " " + peer.cluster() + (peer.up() ? " up" : " down");
    }

    private static boolean votes(List<Peer> peers, NodeId node) {
        Peer peer = find(peers, node);
        return peer != null && peer.voting();
    }

    private static long voters(List<Peer> peers, @Nullable NodeId without) {
        return peers.stream()
                .filter(peer -> peer.voting() && !peer.id().equals(without))
                .count();
    }

    /** Formats an age in tenths of a second, minutes or hours. */
    public static String age(@Nullable Duration age) {
        if (age == null) {
            return "an unknown time";
        }
        long seconds = age.toSeconds();
        if (seconds < 60) {
            return seconds + "." + age.toMillisPart() / 100 + " s";
        }
        return seconds < 3600 ? seconds / 60 + " min" : seconds / 3600 + " h";
    }
}
