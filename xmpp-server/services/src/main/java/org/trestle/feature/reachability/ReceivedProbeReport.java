package org.trestle.feature.reachability;

import java.time.Duration;
import org.trestle.runtime.console.DurationText;

/**
 * A report that a node has accepted.
 *
 * @param age the time since the run ended
 */
public record ReceivedProbeReport(Reporter reporter, OutsideReport report, Duration age) {

    /** The tests that produce reachability reports. A node keeps only the latest report from each. */
    public enum Reporter {
        PROBE("the outside probe"),
        BROWSER("the relay check");

        private final String description;

        Reporter(String description) {
            this.description = description;
        }
    }

    /** Describes the report's source for a message: the kind of reporter, its address, and the report's age. */
    public String origin() {
        return reporter.description + (report.from().isEmpty() ? "" : " at " + report.from()) + ", "
                + DurationText.format(age) + " ago";
    }
}
