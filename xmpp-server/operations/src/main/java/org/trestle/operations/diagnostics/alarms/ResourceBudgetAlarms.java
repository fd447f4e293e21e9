package org.trestle.operations.diagnostics.alarms;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.cluster.api.ReplicatedStateMemoryUsage;

/**
 * Raises an alarm for each node-wide resource limit ({@link ResourceBudget}) that is nearly exhausted or has recently caused a
 * refusal. A refusal raises the alarm at any usage level, because untrusted consumers are refused long before the limit
 * is reached.
 */
public final class ResourceBudgetAlarms implements AlarmTracker.Source {
    public static final String BUDGET_EXHAUSTED = "budgetExhausted";

    private static final int ALARM_PERCENT = 80;
    private static final Duration REFUSAL_WINDOW = Duration.ofMinutes(1);

    private final String node;
    private final Supplier<List<LimitedResource>> budgets;
    private final MeterRegistry registry;
    private final RecentRefusals<LimitedResource> refusals;

    /** @param node the name of this node */
    public ResourceBudgetAlarms(
            String node, Supplier<List<LimitedResource>> budgets, MeterRegistry registry, LongSupplier nanos) {
        this.node = node;
        this.budgets = budgets;
        this.registry = registry;
        this.refusals = new RecentRefusals<>(REFUSAL_WINDOW, nanos);
    }

    @Override
    public List<Alarm> now() {
        List<Alarm> alarms = new ArrayList<>();
        MeterIndex meters = new MeterIndex(registry);
        for (LimitedResource resource : budgets.get()) {
            long used = meters.sum(ResourceBudget.USED_METER, ResourceBudget.TAG, resource.id());
            long limit = meters.sum(ResourceBudget.LIMIT_METER, ResourceBudget.TAG, resource.id());
            boolean refusing = refusals.hasGrown(
                    resource, meters.sum(ResourceBudget.REFUSED_METER, ResourceBudget.TAG, resource.id()));
            if (refusing || (limit > 0 && used * 100.0 >= (double) limit * ALARM_PERCENT)) {
                alarms.add(new Alarm(
                        BUDGET_EXHAUSTED,
                        node + "/" + resource.id(),
                        "error",
                        node + ": the budget for " + resource.description()
                                + (refusing ? " has refused requests in the last minute" : " is nearly full") + " ("
                                + resource.id() + ": " + amount(resource, used) + " of " + amount(resource, limit)
                                + " in use)",
                        resource.remedy()));
            }
        }
        return alarms;
    }

    private static String amount(LimitedResource resource, long amount) {
        return resource.unit() == LimitedResource.Unit.BYTES
                ? ReplicatedStateMemoryUsage.mebibytes(amount)
                : Long.toString(amount);
    }
}
