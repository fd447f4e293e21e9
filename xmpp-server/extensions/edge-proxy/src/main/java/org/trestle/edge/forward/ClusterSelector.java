package org.trestle.edge.forward;

import java.time.Duration;
import java.util.Set;

/**
 * Decides which cluster an edge serves if several have its key. The edge stays with the one that it has served, also after a
 * restart. Another one takes over while no member accepts clients, as after the restore of a lost cluster, but never one that
 * has accepted clients beside the served cluster: that is a copy, whose data is outdated. Confined to the event loop.
 */
final class ClusterSelector {
    /** How long after its start an edge waits for the nodes that it has served. They dial every second. */
    static final Duration START_WAIT = Duration.ofSeconds(10);

    private final ClusterEnrollmentAuthorizer gate;
    private ServedCluster served;
    private boolean isStarting = true;

    /**
     * Whether the served cluster is only a guess, because the edge was enrolled by a release that kept no record. The larger
     * cluster is then preferred, and nothing is remembered until only one accepts clients.
     */
    private boolean isGuessing;

    ClusterSelector(ClusterEnrollmentAuthorizer gate) {
        this.gate = gate;
        ServedCluster before = gate.servedBeforeStart();
        this.isGuessing = before == null;
        this.served = before == null ? ServedCluster.NONE : before;
    }

    void endStartWait() {
        isStarting = false;
    }

    /** Notes the certificate of an admitted node. A new enrollment has nothing in common with the previous one. */
    void onAdmitted(String fingerprint) {
        if (!served.fingerprint().equals(fingerprint)) {
            isGuessing &= served.fingerprint().isEmpty();
            served = ServedCluster.of(fingerprint);
        }
    }

    boolean isForeign(String node) {
        return !served.members().isEmpty() && !served.members().contains(node);
    }

    /**
     * Returns whether the edge serves the cluster of a node from now on.
     *
     * @param members the members according to that node
     * @param hasServingMember whether a member of the served cluster accepts clients
     */
    boolean offer(String node, Set<String> members, boolean hasServingMember) {
        boolean isAccepted = !isForeign(node) || served.isSame(members) || mayTakeOver(members, hasServingMember);
        if (isAccepted) {
            update(served.withMembers(members));
        }
        return isAccepted;
    }

    private boolean mayTakeOver(Set<String> members, boolean hasServingMember) {
        if (isGuessing) {
            return !hasServingMember || members.size() > served.members().size();
        }
        return !hasServingMember && !isStarting && !served.isCopy(members);
    }

    /** Notes that other nodes accept clients at the same time as the served cluster. Returns whether they are a new copy. */
    boolean onRival(Set<String> members) {
        if (isGuessing || served.isSame(members)) {
            return false;
        }
        boolean isNew = !served.isCopy(members);
        update(served.withCopy(members));
        return isNew;
    }

    /** Notes that only the served cluster accepts clients. */
    void onUnrivaled() {
        if (isGuessing && !isStarting) {
            isGuessing = false;
            gate.remember(served);
        }
    }

    private void update(ServedCluster next) {
        if (!isGuessing && !next.equals(served)) {
            gate.remember(next);
        }
        served = next;
    }
}
