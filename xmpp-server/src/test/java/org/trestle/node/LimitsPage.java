package org.trestle.node;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.trestle.cluster.budget.HeapPlan;
import org.trestle.cluster.budget.LimitedRate;
import org.trestle.cluster.budget.LimitedResource;
import org.trestle.cluster.budget.PrincipalClass;
import org.trestle.testing.GeneratedPage;

/** Generates the limits page from the declarations. */
final class LimitsPage {
    private LimitsPage() {}

    static GeneratedPage generate() {
        GeneratedPage page = new GeneratedPage("limits.md", "Limits", """
                A node charges all work to a *principal*, by what the work costs: a read is charged the data that it loads and the time that
                it takes, not the size of the request. [Limits by feature](limits-by-feature.md) has the sizes and counts of each feature.
                """);
        page.section("Principals").text("""
                An identity that costs nothing shares the allowance of something that does. A *network* is an IPv4 address or an IPv6 /64. A
                *registrable domain* is a public suffix and one more label, such as `example.co.uk` with all its subdomains.
                """);
        page.row("Class", "Who", "Shares its allowance with", "Class may hold", "Refused when a budget is fuller than");
        for (PrincipalClass type : PrincipalClass.values()) {
            page.row(
                    type.name().charAt(0) + type.name().substring(1).toLowerCase(Locale.ROOT),
                    type.description(),
                    type.sharesWith(),
                    type.totalOf(100) + " %",
                    type.priority().shareOf(100) + " %");
        }
        page.text("""
                Three mechanisms enforce the limits, on each node separately:

                - A [budget](#budgets) limits what is held at one time. A principal may hold as much as is still free for its class, so the
                  largest consumer is refused first. Budgets that cannot refuse *shed* their largest consumer: they end or disconnect it.
                - A [rate limit](#rates) allows a burst and then a steady rate. An attempt that may fail is counted before it is checked.
                - The store gives each class an equal share of its time, serves a class's principals in turn, and drops the reads of closed sessions.
                """);
        page.section("Budgets").text("""
                Each budget has the metrics `budget_used`, `budget_limit` and `budget_refused_total`, with its name in the label `budget`. The
                alarm `budgetExhausted` is active while a budget is at least 80 % full, and for one minute after it has refused or shed a consumer.
                """);
        page.text("""
                In the smallest supported heap, 256 MiB, all budgets below can be full at once and still leave %d MiB for the node itself. In a larger
                heap, they can all be full while the replicated state uses at most a tenth of the heap. A budget without a size is part of another
                one, limits a disk or direct memory, or counts connections and allocations, whose own objects are not included.
                """.formatted(HeapPlan.FIXED_BYTES >> 20));
        List<HeapPlan> plans = Stream.of(256L, 512L, 1024L, 4096L)
                .map(mib -> new HeapPlan(mib << 20))
                .toList();
        page.row("Budget", "Limits", "MiB of a heap of 256 MiB", "512 MiB", "1 GiB", "4 GiB");
        for (LimitedResource resource : LimitedResource.values()) {
            page.row(Stream.concat(
                            Stream.of("`" + resource.id() + "`", resource.description()),
                            plans.stream().map(plan -> mebibytes(plan.bytes(resource))))
                    .toArray(String[]::new));
        }
        page.row(Stream.concat(
                        Stream.of("**Total**", ""),
                        plans.stream()
                                .map(plan -> mebibytes(Stream.of(LimitedResource.values())
                                        .mapToLong(plan::bytes)
                                        .sum())))
                .toArray(String[]::new));
        page.section("Rates").text("""
                The table gives the defaults. After a burst, the allowance returns evenly during the refill time.
                """);
        page.row("Counted", "Burst", "Refill time", "At the limit");
        for (LimitedRate rate : LimitedRate.values()) {
            page.row(
                    rate.description(),
                    amount(rate.limit().burst()),
                    time(rate.limit().period()),
                    rate.refusal());
        }
        return page;
    }

    private static String mebibytes(long bytes) {
        return bytes == 0 ? "" : String.format(Locale.ROOT, "%,d", Math.round(bytes / (double) (1 << 20)));
    }

    /** Rates of bytes are declared in whole MiB, and no rate of events is that large. */
    private static String amount(long amount) {
        return amount % (1 << 20) == 0 ? (amount >> 20) + " MiB" : String.format(Locale.ROOT, "%,d", amount);
    }

    private static String time(Duration time) {
        long seconds = time.toSeconds();
        if (time.toMillisPart() != 0) {
            return time.toMillis() + " ms";
        }
        return seconds % 3600 == 0 ? seconds / 3600 + " h" : seconds % 60 == 0 ? seconds / 60 + " min" : seconds + " s";
    }
}
