package org.trestle.cluster.state;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.cluster.api.StateBudgets;

/**
 * Publishes the size and limit of the replicated state and of each {@link StateQuotaCategory} as a budget, which gives them
 * metrics and alarms. Also publishes the commit latency.
 */
public final class StateMeters {
    private StateMeters() {}

    /**
     * Registers the metrics of the replicated state.
     *
     * @param serving returns false while the node replays its log. Rejected writes are not counted during that time, so
     *     that past rejections raise no alarm
     */
    public static void register(ClusterState state, MeterRegistry registry, BooleanSupplier serving) {
        state.commitLatency().publish(registry);
        ReplicatedStateMemoryBudget budget = state.budget();
        ResourceBudget.observe(
                StateBudgets.STATE,
                () -> budget.use().bytes(),
                () -> budget.use().limit(),
                registry);
        Map<LimitedResource, Counter> refusals = new HashMap<>();
        for (StateQuotaCategory share : StateQuotaCategory.values()) {
            LimitedResource resource = share.resource;
            refusals.put(
                    resource,
                    ResourceBudget.observe(
                            resource,
                            () -> budget.use(resource).bytes(),
                            () -> budget.use(resource).limit(),
                            registry));
        }
        budget.onRefusal(resource -> {
            Counter counter = refusals.get(resource);
            if (counter != null && serving.getAsBoolean()) {
                counter.increment();
            }
        });
    }
}
