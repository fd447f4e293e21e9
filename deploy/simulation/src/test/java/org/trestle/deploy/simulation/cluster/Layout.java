package org.trestle.deploy.simulation.cluster;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.trestle.cluster.api.Placement;
import org.trestle.deploy.simulation.runtime.World;

/**
 * The members of a cluster and their sites.
 *
 * @param placements the placement of each member, in the order of their IDs
 * @param siteDelay the time that a packet needs from one site to another
 */
public record Layout(List<Placement> placements, Duration siteDelay) {
    private static final List<Duration> ROUND_TRIPS =
            List.of(Duration.ofMillis(1), Duration.ofMillis(20), Duration.ofMillis(80));

    /** Returns a cluster without site labels. */
    public static Layout unlabeled(int size) {
        return new Layout(Collections.nCopies(size, Placement.NONE), Duration.ZERO);
    }

    /** Returns 1+1+1 or 2+2+1: two sites of equal size, and a witness in a third. */
    public static Layout twoSites(World world) {
        List<String> sites = world.any(List.of(
                List.of("east", "west"),
                List.of("east", "east", "west", "west"),
                List.of("east", "west", "west", "east")));
        List<Placement> placements = new ArrayList<>();
        sites.forEach(site -> placements.add(new Placement(site, false)));
        placements.add(new Placement("third", true));
        return new Layout(placements, world.any(ROUND_TRIPS).dividedBy(2));
    }

    public boolean hasSites() {
        return !placements.get(0).equals(Placement.NONE);
    }
}
