package org.trestle.node;

import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import org.trestle.base.budget.Limit;
import org.trestle.base.budget.LimitOverrides;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.RateLimit;

/** Generates the sections of {@code reference.conf} with the options of the declared limits. */
final class LimitOptionSections {
    private LimitOptionSections() {}

    static List<String> generate() {
        List<Limit> limits = Capabilities.limits().stream()
                .filter(Limit::hasGeneratedOption)
                .sorted(Comparator.comparing(Limit::id))
                .toList();
        return List.of(
                """
                # Each rate limit has a burst, and the time in which a used burst returns. A call bridge reads its rates from its own file.
                rates {
                %s}
                """.formatted(Limit.select(LimitedRate.class, limits).stream()
                        .map(LimitOptionSections::options)
                        .collect(Collectors.joining("\n"))),
                """
                # The budgets of a node. null derives a budget from the node's memory, so that all of them fit. If you raise one, lower another
                # or leave memory unused. A budget that also needs direct memory stays within its share of that.
                budgets {
                  # Sizes, such as 64 MiB.
                %s
                  # Numbers.
                %s}
                """.formatted(budgets(limits, true), budgets(limits, false)));
    }

    private static String options(LimitedRate rate) {
        RateLimit limit = rate.defaultLimit();
        return "  # " + rate.summary() + ".\n  " + rate.id() + " = "
                + LimitsPage.amount(limit.burst()).replace(",", "") + "\n  " + rate.id() + LimitOverrides.REFILL_SUFFIX
                + " = " + LimitsPage.time(limit.period()) + "\n";
    }

    private static String budgets(List<Limit> limits, boolean sizes) {
        return Limit.select(LimitedResource.class, limits).stream()
                .filter(budget -> budget.isSetAsSize() == sizes)
                .map(budget -> "  " + budget.id() + " = null\n")
                .collect(Collectors.joining());
    }
}
