package org.trestle.deploy.bench.paired;

import org.jspecify.annotations.Nullable;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload;

/**
 * The two controls of a paired run, which decide whether it can show a small difference at all.
 *
 * <p>The second cluster of the baseline is unchanged in half of the seconds, and has the {@code PlantedSlowdown} in the others. While a
 * control is off, the run adds rounds, up to three times as many.
 */
public final class PairedControls {
    static final String EQUAL = "Control: equal";
    static final String PLANTED = "Control: " + PlantedSlowdown.PERCENT + " % planted";
    static final String ALL_LOADS = "All loads";

    /** This is less than half of the planted difference, so that one control cannot be taken for the other. */
    private static final double TOLERANCE = 0.02;

    private PairedControls() {}

    /** Returns whether both controls have their expected ratios over all loads. */
    public static boolean pass(Results results) {
        return results.rows().stream()
                .anyMatch(row -> row.title().equals(ALL_LOADS)
                        && isNear(row.median(EQUAL), 1)
                        && isNear(row.median(PLANTED), 1 + PlantedSlowdown.PERCENT / 100.0));
    }

    /** Returns the paragraph that must accompany the results, which is empty if the controls pass. */
    public static String warning(Results results) {
        return pass(results)
                ? ""
                : "\n**This run is inconclusive**, because a control over all loads is off by more than " + TOLERANCE
                        + ". Repeat it on a quieter host, or with more samples.\n";
    }

    private static boolean isNear(Workload.@Nullable Sample control, double expected) {
        return control != null && Math.abs(control.value() - expected) <= TOLERANCE;
    }
}
