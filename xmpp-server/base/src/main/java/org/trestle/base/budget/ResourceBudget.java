package org.trestle.base.budget;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Counts the use of one resource against a node-wide limit. Thread-safe.
 *
 * <p>A registry shows one budget per resource: a new budget replaces the gauges of an earlier one, as happens when a
 * service is disabled and enabled again.
 */
public final class ResourceBudget {
    public static final String USED_METER = "budget.used";
    public static final String LIMIT_METER = "budget.limit";
    public static final String REFUSED_METER = "budget.refused";
    public static final String TAG = "budget";

    private final AtomicLong used = new AtomicLong();
    private volatile long limit;
    private final @Nullable Counter refused;

    public ResourceBudget(LimitedResource resource, long limit, MeterRegistry registry) {
        if (limit <= 0) {
            throw new IllegalArgumentException("the limit of " + resource.id() + " must be positive, but is " + limit);
        }
        this.limit = limit;
        this.refused = observe(resource, used::get, this::limit, registry);
    }

    ResourceBudget(long limit) {
        this.limit = limit;
        this.refused = null;
    }

    /**
     * Publishes a resource that is counted and limited elsewhere.
     *
     * @param used must be thread-safe and must not block
     * @param limit must be thread-safe and must not block; 0 means that the limit is not known yet
     * @return the counter to increment whenever the limit refuses or sheds a consumer
     */
    public static Counter observe(
            LimitedResource resource, LongSupplier used, LongSupplier limit, MeterRegistry registry) {
        gauge(USED_METER, "Current use of a node-wide budget, in bytes or as a count", resource, used, registry);
        gauge(LIMIT_METER, "Limit of a node-wide budget, in bytes or as a count", resource, limit, registry);
        return Counter.builder(REFUSED_METER)
                .description("Requests that were refused and consumers that were shed because of a node-wide budget")
                .tag(TAG, resource.id())
                .register(registry);
    }

    private static void gauge(
            String name, String help, LimitedResource resource, LongSupplier value, MeterRegistry registry) {
        registry.find(name).tag(TAG, resource.id()).meters().forEach(registry::remove);
        Gauge.builder(name, value::getAsLong)
                .description(help)
                .tag(TAG, resource.id())
                .register(registry);
    }

    /** Returns a new division of this budget among principals. Keep it, and charge the budget through it. */
    public BudgetShares perPrincipal() {
        return new BudgetShares(this);
    }

    /**
     * Charges the amount if the total stays within the fraction of the limit that this priority may use. Otherwise
     * records a refusal and returns false.
     */
    public boolean tryAcquire(long amount, Priority priority) {
        long share = priority.shareOf(limit);
        while (true) {
            long before = used.get();
            if (amount > share - before) {
                recordRefusal();
                return false;
            }
            if (used.compareAndSet(before, before + amount)) {
                return true;
            }
        }
    }

    /**
     * Charges an amount that cannot be refused. If the limit is exceeded, the caller must then free the resource by
     * disconnecting or evicting consumers.
     */
    public void acquire(long amount) {
        used.addAndGet(amount);
    }

    public void release(long amount) {
        used.addAndGet(-amount);
    }

    /** Returns whether {@link #tryAcquire} would succeed, without charging or recording anything. */
    public boolean admits(long amount, Priority priority) {
        return amount <= priority.shareOf(limit) - used.get();
    }

    /** Records that the caller refused a request or shed a consumer because of this budget, which raises its alarm. */
    public void recordRefusal() {
        if (refused != null) {
            refused.increment();
        }
    }

    public long used() {
        return used.get();
    }

    /** Applies a limit that an operator has changed. Consumers keep what they hold. */
    public void setLimit(long newLimit) {
        limit = newLimit;
    }

    public long limit() {
        return limit;
    }
}
