package org.trestle.feature.reachability;

import java.time.Duration;
import org.trestle.base.address.IpNetwork;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.Options;

/**
 * The {@code trestle.doctor} options.
 *
 * @param lifetime how long traffic and reports count as evidence
 */
public record ReachabilityConfig(InternalNetworkRanges inside, Duration lifetime) {
    private static final String NETWORKS = "a list of networks, such as [\"10.1.0.0/16\"]";

    public static ReachabilityConfig read(Options options) throws ConfigurationException {
        return new ReachabilityConfig(
                new InternalNetworkRanges(options.list("trestle.doctor.inside-networks", NETWORKS, IpNetwork::of)),
                options.duration("trestle.doctor.evidence-lifetime", Duration.ofSeconds(1), Duration.ofDays(7)));
    }
}
