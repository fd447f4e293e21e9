package org.trestle.runtime.config;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.trestle.base.budget.LimitOverrides;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.RateLimit;

/** Reads the options that are generated from the declarations of budgets and rates. */
public final class LimitOptions {
    private static final int MAX_COUNT = 1_000_000_000;
    private static final long MAX_BYTES = 64L << 30;
    private static final long MIN_BUDGET_COUNT = 16;
    private static final long MIN_BUDGET_BYTES = 1 << 20;

    private LimitOptions() {}

    /** Validates the options, and applies them to the limits of this process. */
    public static void install(Options options) throws ConfigurationException {
        LimitOverrides.install(read(options));
    }

    /** Validates the options without applying them. */
    public static void check(Options options) throws ConfigurationException {
        read(options);
    }

    private static LimitOverrides read(Options options) throws ConfigurationException {
        Map<String, RateLimit> rates = new HashMap<>();
        for (String id : options.namesIn(LimitOverrides.RATES_SECTION)) {
            if (!id.endsWith(LimitOverrides.REFILL_SUFFIX)) {
                String name = LimitOverrides.RATES_SECTION + "." + id;
                Duration refill = options.duration(
                        name + LimitOverrides.REFILL_SUFFIX, Duration.ofMillis(1), Duration.ofDays(30));
                rates.put(id, new RateLimit(amount(options, name), refill));
            }
        }
        Map<String, Long> budgets = new HashMap<>();
        for (String id : options.namesIn(LimitOverrides.BUDGETS_SECTION)) {
            String name = LimitOverrides.BUDGETS_SECTION + "." + id;
            if (!options.isNull(name)) {
                budgets.put(id, amount(options, name));
            }
        }
        return new LimitOverrides(rates, budgets);
    }

    /** Rejects a budget with which a node could not work, such as a number where a size is expected. */
    public static void checkBudgets(Options options, Supplier<List<LimitedResource>> declared)
            throws ConfigurationException {
        if (options.given().keySet().stream().noneMatch(name -> name.startsWith(LimitOverrides.BUDGETS_SECTION))) {
            return; // Loading the declarations would delay the start.
        }
        for (LimitedResource budget : declared.get()) {
            long min = budget.isSetAsSize() ? MIN_BUDGET_BYTES : MIN_BUDGET_COUNT;
            if (budget.configuredOr(min) < min) {
                throw options.invalid(
                        budget.setting(),
                        budget.isSetAsSize()
                                ? "null, or a size of at least 1 MiB"
                                : "null, or a number of at least " + min);
            }
        }
    }

    /** Reads a positive number, or a size with its unit. */
    private static long amount(Options options, String name) throws ConfigurationException {
        if (!options.text(name).matches("\\d.*\\p{L}\\s*")) {
            return options.count(name, 1, MAX_COUNT);
        }
        long bytes = options.size(name, MAX_BYTES);
        if (bytes == 0) {
            throw options.invalid(name, "more than 0");
        }
        return bytes;
    }
}
