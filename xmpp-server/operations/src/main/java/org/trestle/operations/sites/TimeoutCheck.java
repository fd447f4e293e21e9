package org.trestle.operations.sites;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.runtime.console.DiagnosticFinding;

/** Compares the cluster's timeouts with the longest round-trip time from this node to a member. */
public record TimeoutCheck(Duration election, Duration request, Duration lease) {
    private static final int ROUND_TRIPS_PER_ELECTION = 3;
    private static final int ROUND_TRIPS_PER_REQUEST = 4;
    private static final int ROUND_TRIPS_PER_LEASE = 10;
    private static final long ROUNDING_MILLIS = 100;

    List<DiagnosticFinding> findings(ClusterStatus status) {
        Peer farthest = null;
        Duration roundTrip = Duration.ZERO;
        for (Peer peer : status.peers()) {
            Duration measured = peer.roundTrip();
            if (peer.up() && measured != null && measured.compareTo(roundTrip) > 0) {
                farthest = peer;
                roundTrip = measured;
            }
        }
        List<String> settings = new ArrayList<>();
        require("election", election, roundTrip.multipliedBy(ROUND_TRIPS_PER_ELECTION), settings);
        require("request", request, roundTrip.multipliedBy(ROUND_TRIPS_PER_REQUEST), settings);
        require("lease", lease, roundTrip.multipliedBy(ROUND_TRIPS_PER_LEASE), settings);
        if (farthest == null || settings.isEmpty()) {
            return List.of();
        }
        return List.of(new DiagnosticFinding(
                DiagnosticFinding.Layer.CLUSTER,
                Set.of(),
                "a round trip to " + farthest.name() + " takes " + Site.format(roundTrip)
                        + ", which is too long for the cluster's timeouts and causes needless elections and failovers",
                "set " + String.join(" and ", settings) + " on every member, and restart them one by one"));
    }

    /** Suggests a quarter more than the minimum, so that a slightly longer round trip does not bring the finding back. */
    private static void require(String option, Duration configured, Duration minimum, List<String> settings) {
        if (configured.compareTo(minimum) < 0) {
            long millis = (minimum.toMillis() * 5 / 4 + ROUNDING_MILLIS - 1) / ROUNDING_MILLIS * ROUNDING_MILLIS;
            settings.add("trestle.cluster." + option + " = " + millis + " ms");
        }
    }
}
