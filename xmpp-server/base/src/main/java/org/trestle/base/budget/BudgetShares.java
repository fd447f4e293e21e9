package org.trestle.base.budget;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Divides a {@link ResourceBudget} among principals, and refuses the largest consumer first. Thread-safe.
 *
 * <p>A principal may hold as much as is still free for its class. One principal therefore gets less than half of the
 * budget, and the share shrinks as the budget fills (the dynamic threshold of Choudhury and Hahne). The rule applies to
 * each group of a principal too. A member of a group gets half as much, which leaves room for the other members. Large
 * consumers leave the last sixteenth of the budget to small ones. Components are limited only by the budget.
 *
 * <p>The budget's limit is exact. Threads that charge the same principal at the same moment can exceed its share by one
 * amount each.
 */
public final class BudgetShares {
    /** A consumer is small if it holds at most 1/N of the budget, or a single unit. */
    private static final int SMALL_CONSUMER_DIVISOR = 256;

    private static final int SMALL_CONSUMER_RESERVE_DIVISOR = 16;

    private static final int UNCONTENDED_DIVISOR = 4;

    private final ResourceBudget budget;
    private final Map<String, Long> held = new ConcurrentHashMap<>();
    private final Map<PrincipalClass, AtomicLong> heldByClass = new EnumMap<>(PrincipalClass.class);

    BudgetShares(ResourceBudget budget) {
        this.budget = budget;
        for (PrincipalClass type : PrincipalClass.values()) {
            heldByClass.put(type, new AtomicLong());
        }
    }

    /** Divides a limit whose use and refusals the caller publishes itself. */
    public static BudgetShares withoutMetrics(long limit) {
        return new BudgetShares(new ResourceBudget(limit));
    }

    /** Charges the amount if the principal's share has room. Otherwise records a refusal and returns false. */
    public boolean tryAcquire(Principal principal, long amount) {
        if (!isWithinShare(principal, amount)) {
            budget.recordRefusal();
            return false;
        }
        if (!budget.tryAcquire(amount, principal.priority())) {
            return false;
        }
        add(principal, amount);
        return true;
    }

    /** Like {@link #tryAcquire}, but returns an idempotent action that releases the amount, or null if refused. */
    public @Nullable Runnable tryHold(Principal principal, long amount) {
        if (!tryAcquire(principal, amount)) {
            return null;
        }
        AtomicBoolean released = new AtomicBoolean();
        return () -> {
            if (released.compareAndSet(false, true)) {
                release(principal, amount);
            }
        };
    }

    /** Returns whether {@link #tryAcquire} would succeed, without charging or recording anything. */
    public boolean admits(Principal principal, long amount) {
        return isWithinShare(principal, amount) && budget.admits(amount, principal.priority());
    }

    /** Charges an amount that cannot be refused, and returns what the principal then holds. */
    public long acquire(Principal principal, long amount) {
        budget.acquire(amount);
        return add(principal, amount);
    }

    public void release(Principal principal, long amount) {
        acquire(principal, -amount);
    }

    /**
     * Returns whether more than a quarter of the budget would be in use with this amount. Below that, a caller that runs for
     * every stanza may charge the {@link #budget} directly, and so avoid looking up the principal. One principal can then
     * hold that quarter in addition to its share of the rest.
     */
    public boolean isContended(long amount) {
        return budget.used() + amount > budget.limit() / UNCONTENDED_DIVISOR;
    }

    /** Returns what this principal alone holds. */
    public long held(Principal principal) {
        return held(principal.key());
    }

    /** Returns what all principals hold together that have the same first payer as this one. */
    public long heldByPayer(Principal principal) {
        return held(principal.payers().get(0));
    }

    public ResourceBudget budget() {
        return budget;
    }

    private AtomicLong heldBy(PrincipalClass type) {
        return Objects.requireNonNull(heldByClass.get(type));
    }

    private long held(String key) {
        Long amount = held.get(key);
        return amount == null ? 0 : amount;
    }

    private boolean isWithinShare(Principal principal, long amount) {
        PrincipalClass type = principal.type();
        if (type == PrincipalClass.COMPONENT) {
            return true;
        }
        long limit = budget.limit();
        long free = Math.min(
                type.priority().shareOf(limit) - budget.used(),
                type.totalOf(limit) - heldBy(type).get());
        long largest = held(principal.key());
        List<String> groups = principal.groups();
        if (principal.isMemberOfGroup()) {
            largest *= 2;
        }
        for (int i = 0; i < groups.size(); i++) {
            largest = Math.max(largest, held(groups.get(i)));
        }
        if (largest + amount <= Math.max(1, limit / SMALL_CONSUMER_DIVISOR)) {
            return amount <= free;
        }
        return largest + amount <= free - limit / SMALL_CONSUMER_RESERVE_DIVISOR;
    }

    private long add(Principal principal, long amount) {
        if (amount == 0) {
            return held(principal);
        }
        heldBy(principal.type()).addAndGet(amount);
        Long boxed = amount;
        Long own = held.merge(principal.key(), boxed, BudgetShares::sumOrAbsent);
        List<String> groups = principal.groups();
        for (int i = 0; i < groups.size(); i++) {
            held.merge(groups.get(i), boxed, BudgetShares::sumOrAbsent);
        }
        return own == null ? 0 : own;
    }

    private static @Nullable Long sumOrAbsent(Long before, Long amount) {
        long sum = before + amount;
        return sum == 0 ? null : sum;
    }
}
