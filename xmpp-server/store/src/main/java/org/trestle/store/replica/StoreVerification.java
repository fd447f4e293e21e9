package org.trestle.store.replica;

import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;

/**
 * The result of verifying this node's replica and comparing it with the other members.
 *
 * @param records the number of records that were read; a message in two archives counts twice
 * @param damage why this node's replica is damaged, or null if it is intact
 * @param matching the members whose whole replica has the same digests
 * @param differing the members whose replica differs, although neither replica shows damage
 * @param damaged the members that have reported damage in their replica
 * @param surplus a lower bound for the records that this replica has and a differing member lacks
 * @param deficit a lower bound for the records that a differing member has and this replica lacks
 */
public record StoreVerification(
        long records,
        @Nullable String damage,
        Set<NodeId> matching,
        Set<NodeId> differing,
        Set<NodeId> damaged,
        long surplus,
        long deficit) {

    public static final StoreVerification EMPTY = new StoreVerification(0, null, Set.of(), Set.of(), Set.of(), 0, 0);

    public StoreVerification {
        matching = Set.copyOf(matching);
        differing = Set.copyOf(differing);
        damaged = Set.copyOf(damaged);
    }
}
