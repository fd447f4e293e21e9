package org.trestle.base.budget;

import java.util.Map;

/**
 * The values that the configuration file gives to declared limits. Like the {@link HeapPlan} whose defaults they replace,
 * they apply to the whole process. A program installs them before it creates its first limiter.
 *
 * @param rates by the ID of the {@link LimitedRate}
 * @param budgets by the ID of the {@link LimitedResource}
 */
public record LimitOverrides(Map<String, RateLimit> rates, Map<String, Long> budgets) {
    public static final String RATES_SECTION = "trestle.rates";
    public static final String BUDGETS_SECTION = "trestle.budgets";
    public static final String REFILL_SUFFIX = "-refill";
    public static final LimitOverrides NONE = new LimitOverrides(Map.of(), Map.of());

    private static volatile LimitOverrides installed = NONE;

    public LimitOverrides {
        rates = Map.copyOf(rates);
        budgets = Map.copyOf(budgets);
    }

    public static void install(LimitOverrides overrides) {
        installed = overrides;
    }

    static LimitOverrides installed() {
        return installed;
    }
}
