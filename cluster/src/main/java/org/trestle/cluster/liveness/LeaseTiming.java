package org.trestle.cluster.liveness;

import java.time.Duration;

/**
 * The timing of failure detection.
 *
 * @param lease how long a node may serve without quorum contact before it fences itself
 * @param margin how long the leader waits beyond the lease before it declares a silent node lost, so that the node has
 *     fenced itself despite clock drift
 * @param ping the interval at which each member pings the others
 */
public record LeaseTiming(Duration lease, Duration margin, Duration ping) {

    public static final LeaseTiming LAN =
            new LeaseTiming(Duration.ofSeconds(2), Duration.ofMillis(500), Duration.ofMillis(250));

    public LeaseTiming {
        if (ping.multipliedBy(2).compareTo(lease) > 0) {
            throw new IllegalArgumentException("the lease must be at least two pings");
        }
    }

    /**
     * Returns the timing for the given lease: the margin is a quarter of the lease, and the ping interval is an eighth.
     */
    public static LeaseTiming of(Duration lease) {
        return new LeaseTiming(lease, lease.dividedBy(4), lease.dividedBy(8));
    }
}
