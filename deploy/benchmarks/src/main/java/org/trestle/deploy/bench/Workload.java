package org.trestle.deploy.bench;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One benchmark scenario.
 *
 * @param <C> the type of server that it can measure
 */
public interface Workload<C extends BenchmarkServer> {

    /** Returns the title shown in the results table. */
    String title();

    /** Returns the unit of the result, such as "CPU µs/message". Lower is better. */
    String unit();

    /** Returns whether the workload needs a newly started, unused server. If so, it runs only in the first round. */
    default boolean needsFreshServer() {
        return false;
    }

    /** Like {@link #needsFreshServer()}, for one server. Interleaved samples then restart that server each time. */
    default boolean needsFreshServer(C server) {
        return needsFreshServer();
    }

    /** Returns whether the workload applies to this server. */
    default boolean appliesTo(C server) {
        return true;
    }

    /** Returns the approximate duration of one run. It is used only to estimate the total time. */
    default int seconds() {
        return 15;
    }

    /** Returns the performance targets. There are none by default. */
    default List<PerformanceTarget> targets() {
        return List.of();
    }

    /**
     * Applies the load to a running server and measures it.
     *
     * @throws IOException if a connection is refused, or data is lost, duplicated or reordered
     */
    Sample run(C server) throws IOException;

    /**
     * The result of one run.
     *
     * @param value the result in the workload's unit
     * @param note additional information, such as the rate and a percentile
     * @param secondary further results of the same run, each of which gets its own row
     */
    record Sample(double value, String note, List<SecondaryResult> secondary) {
        public Sample(double value, String note, @Nullable SecondaryResult secondary) {
            this(value, note, secondary == null ? List.of() : List.of(secondary));
        }

        public Sample(double value, String note) {
            this(value, note, List.of());
        }
    }

    /** A secondary result, with its unit, additional information and targets. */
    record SecondaryResult(String unit, double value, String note, List<PerformanceTarget> targets) {

        public SecondaryResult(String unit, double value, List<PerformanceTarget> targets) {
            this(unit, value, "", targets);
        }
    }
}
