package org.trestle.deploy.bench.published;

import static org.trestle.deploy.bench.ResultUnits.THROUGH_CONNECTOR;

import java.util.Map;
import java.util.Optional;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.server.EjabberdCluster;

/** The ratios of Trestle's median to that of the ejabberd cluster in the same run. Lower values are better. */
enum ClusterRatio {
    CONNECTOR_MESSAGE(PublishedWorkload.BRIDGE, THROUGH_CONNECTOR + ResultUnits.BRIDGE_MESSAGE),
    SATURATED_CHAT(PublishedWorkload.CHAT, ResultUnits.SATURATED),
    LIGHT_CHAT(PublishedWorkload.CHAT, ResultUnits.LIGHT_CPU),
    WARM_STORM(PublishedWorkload.FAILOVER, ResultUnits.WARM_STORM),
    YOUNG_STORM(PublishedWorkload.FAILOVER, ResultUnits.STORM),
    CHAT_MEMORY(PublishedWorkload.CHAT, ResultUnits.MEMORY),
    LIGHT_MEMORY(PublishedWorkload.MEMORY, ResultUnits.LIGHT_MEMORY);

    private final PublishedWorkload workload;
    private final String unit;

    ClusterRatio(PublishedWorkload workload, String unit) {
        this.workload = workload;
        this.unit = unit;
    }

    /** Returns nothing if one of the two servers was not measured, or if one of its samples has failed. */
    Optional<Double> in(Map<PublishedWorkload, Results> all) {
        Results results = all.getOrDefault(workload, new Results());
        // The other server has no connector, so its bridge connects directly.
        String direct = unit.replace(THROUGH_CONNECTOR, "");
        return results.completeMedian(PublishedPages.trestle(results), "", unit)
                .flatMap(own ->
                        results.completeMedian(EjabberdCluster.NAME, "", direct).map(other -> own / other));
    }
}
