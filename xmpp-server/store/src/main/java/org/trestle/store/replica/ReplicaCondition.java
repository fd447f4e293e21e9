package org.trestle.store.replica;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.store.sqlite.StoreDamageException;

/** What is known to be wrong with the content of this node's replica. Confined to the store's thread. */
final class ReplicaCondition {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaCondition.class);

    private @Nullable String damage;
    private @Nullable String difference;

    /** Whether the damage is of a kind that an inspection of the file cannot find, and therefore cannot refute. */
    private boolean invisible;

    /** Returns why the replica is damaged, or null if it is not known to be. */
    @Nullable
    String damage() {
        return damage;
    }

    /** Returns how the replica differs from other intact replicas if it is unclear which is right, or else null. */
    @Nullable
    String difference() {
        return difference;
    }

    /** Marks the replica as damaged if the failure of a read or write indicates corruption. */
    void failed(Exception cause) {
        if (StoreDamageException.isDamage(cause)) {
            damaged(FailureCauses.describe(cause));
        }
    }

    /** Marks the replica as damaged because a majority of the members agrees on other content. */
    void outvoted(String reason) {
        damaged("it " + reason);
        invisible = true;
    }

    private void damaged(String reason) {
        if (damage == null) {
            damage = reason;
            LOG.error("the store's file is damaged ({}); it is rebuilt if another node has a complete copy", reason);
        }
    }

    /**
     * Records that the whole file was read without an error. SQLite reports some I/O errors as corruption, so earlier
     * damage may have been a transient failure of the disk.
     *
     * @param found the unresolved difference from other members, or null if there is none
     * @param comparedWithAll whether every member took part, which an earlier difference needs in order to be cleared
     */
    void inspected(@Nullable String found, boolean comparedWithAll) {
        if (damage != null && !invisible) {
            LOG.warn("the store's file was read again without an error ({} before); check the disk", damage);
            damage = null;
        }
        if (found != null && difference == null) {
            LOG.error("the store of this node {}; both copies are kept", found);
        }
        if (found != null || comparedWithAll) {
            difference = found;
        }
    }

    /** Forgets everything, because the file has been replaced. */
    void reset() {
        damage = null;
        difference = null;
        invisible = false;
    }
}
