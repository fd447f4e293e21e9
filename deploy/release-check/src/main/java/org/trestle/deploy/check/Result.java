package org.trestle.deploy.check;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The outcome of a job.
 *
 * @param failures one line for each failure; empty if the job has passed
 * @param skips one line for each test that was skipped
 */
record Result(String commit, Instant time, Duration duration, List<String> failures, List<String> skips) {
    boolean hasFailed() {
        return !failures.isEmpty();
    }
}
