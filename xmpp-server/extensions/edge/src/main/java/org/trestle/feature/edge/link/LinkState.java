package org.trestle.feature.edge.link;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.feature.edge.EdgeRecord;

/**
 * A snapshot of this node's link to one edge.
 *
 * @param age the time since the link came up or went down
 * @param profile the edge's configuration when it was last connected; null if it never was
 * @param failure the latest failure, which is kept while the link is up; null if there was none
 * @param clockOffset how far the edge's clock is ahead of this node's
 * @param relaying whether the link is up and the edge's relay accepts this cluster's credentials
 * @param clients the number of data connections
 */
public record LinkState(
        EdgeRecord edge,
        boolean up,
        Duration age,
        @Nullable AdvertisedEdgeConfig profile,
        @Nullable LinkFailure failure,
        Duration roundTrip,
        Duration clockOffset,
        boolean relaying,
        int clients) {

    /** Returns the edge's site label; empty if it has none or has never been connected. */
    public String site() {
        return profile == null ? "" : profile.site();
    }
}
