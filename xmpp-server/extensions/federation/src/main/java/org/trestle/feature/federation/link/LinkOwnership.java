package org.trestle.feature.federation.link;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.federation.link.LinkOwnerNodeStore.Owner;
import org.trestle.feature.federation.link.LinkReplica.Rank;
import org.trestle.feature.federation.policy.DomainPair;

/**
 * This node's view of which node owns an outbound link, and its attempts to claim or release the link. A link goes to
 * the reachable node with the best replica of its queue. Confined to the event loop.
 */
final class LinkOwnership {
    /**
     * When a link's owner fails, nodes without a replica of its queue wait this long before they try to claim the link.
     * A standby has normally claimed it by then.
     */
    private static final Duration STANDBY_PRIORITY = Duration.ofSeconds(2);

    /** A link whose owner was lost is released if no node has needed it for this long. */
    private static final Duration LOST_TIMEOUT = Duration.ofMinutes(10);

    private final OutboundLinkDependencies services;
    private final DomainPair pair;
    private final LinkReplica replica;
    private @Nullable Owner owner;

    /** Whether the owner is unreachable, or the cluster has declared it lost. */
    private boolean lost;

    private boolean declaredLost;
    private long lostNanos;
    private boolean hasClaimed;
    private boolean busy;

    LinkOwnership(OutboundLinkDependencies services, DomainPair pair, LinkReplica replica) {
        this.services = services;
        this.pair = pair;
        this.replica = replica;
    }

    /** Returns the node that owns the link, or null. */
    @Nullable
    NodeId node() {
        return owner == null ? null : owner.node();
    }

    boolean isOwnerRunning() {
        return owner != null && !lost;
    }

    boolean isOwnerLost() {
        return lost;
    }

    /** Returns whether a claim or a release is in progress. */
    boolean isBusy() {
        return busy;
    }

    boolean isOutdated(@Nullable Owner next) {
        return next != null && owner != null && next.version() <= owner.version();
    }

    /**
     * Records the new owner, and returns whether it is this node. A row that names this node but was written before its
     * restart names a lost owner, because the queue is gone and a standby may have a replica.
     */
    boolean change(@Nullable Owner next) {
        owner = next;
        lost = isSelf() && !hasClaimed;
        declaredLost = lost;
        lostNanos = services.federation.nanos() - STANDBY_PRIORITY.toNanos();
        return isSelf() && hasClaimed;
    }

    private boolean isSelf() {
        return services.cluster.self().equals(node());
    }

    private Rank rank() {
        return replica.rankInPoll(node());
    }

    /** Starts the failover of the link if the lost node was its owner. */
    void nodeLost(NodeId node) {
        if (!node.equals(node())) {
            return;
        }
        declaredLost = true;
        markLost();
        Owner failed = owner;
        services.cluster
                .bus()
                .whenDrained(
                        node,
                        () -> services.federation.execute(() -> {
                            if (owner != null && owner.equals(failed)) {
                                claimWithOwnersReplica();
                            }
                        }));
    }

    private void markLost() {
        if (!lost) {
            lost = true;
            lostNanos = services.federation.nanos();
        }
    }

    void claimWithOwnersReplica() {
        if (replica.rank(node()) == Rank.CURRENT_OWNER) {
            claim();
        }
    }

    /** Tries to claim the link if it has no owner, or if its owner was lost and no standby has claimed it. */
    void claimIfVacant() {
        if (owner == null || isOverdue(services.federation.nanos())) {
            claim();
        }
    }

    private boolean isOverdue(long now) {
        return lost && now - lostNanos >= STANDBY_PRIORITY.toNanos();
    }

    /**
     * Answers a node that intends to take the link over from the owner of this version. Returns true if that node must
     * not, because this node has a better replica and claims the link itself, or knows a later owner.
     */
    boolean overrules(long version, int rank) {
        if (owner == null || owner.version() != version) {
            return owner != null && owner.version() > version;
        }
        boolean better = rank().code > rank;
        if (better) {
            claim();
        }
        return better;
    }

    private void claim() {
        if (busy
                || !services.cluster.serving()
                || !services.federation.connections().allows(pair.remote())) {
            return;
        }
        busy = true;
        Owner previous = owner;
        if (previous == null || rank() == Rank.CURRENT_OWNER) {
            commitClaim(previous);
            return;
        }
        services.takeovers
                .isOverruled(pair, previous.version(), rank())
                .thenAccept(overruled -> services.federation.execute(() -> {
                    if (overruled || !previous.equals(owner)) {
                        busy = false;
                    } else {
                        commitClaim(previous);
                    }
                }));
    }

    private void commitClaim(@Nullable Owner previous) {
        hasClaimed = true;
        commit(services.owners.claim(pair, previous, services.cluster.self(), rank() != Rank.NO_REPLICA));
    }

    /** Gives the link up, so that any node can claim it. */
    void release() {
        if (owner != null) {
            commit(services.owners.release(pair, owner));
        }
    }

    /** Gives the link up because this node is stopping. */
    void resign() {
        lost = true;
        release();
    }

    private void commit(CompletionStage<?> change) {
        busy = true;
        services.claims
                .watch(change)
                .whenComplete((outcome, failure) -> services.federation.execute(() -> busy = false));
    }

    /**
     * Checks the owner of a link that this node does not own. Called about once a second.
     *
     * @param up the nodes that this node can reach
     */
    void tick(long now, Set<NodeId> up) {
        if (owner == null) {
            return;
        }
        if (!up.contains(owner.node())) {
            markLost();
        } else if (!declaredLost) {
            lost = false;
        }
        if (!busy && isOverdue(now)) {
            if (rank() != Rank.NO_REPLICA || isSelf()) {
                claim();
            } else if (now - lostNanos > LOST_TIMEOUT.toNanos()) {
                release();
            }
        }
    }
}
