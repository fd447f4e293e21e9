package org.trestle.cluster.log;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** How the committed entries of this node and of another member differ. */
public record Divergence(Tail own, Tail other) {
    /**
     * One node's committed entries from the first known difference on.
     *
     * @param lastEntry the leader's time of the last one, or null if it is unknown
     */
    public record Tail(long entries, @Nullable Instant lastEntry) {}
}
