package org.trestle.deploy.bench.xmpp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A short form of {@code deploy/bench overload}. It checks safety only, because rates depend on the machine. */
@Timeout(300)
@Tag("extended")
@Tag("alone") // Next to another test, the generator lacks the CPU time to overload the node.
final class OverloadIT {
    @TempDir
    Path scratch;

    @Test
    void tenTimesThePeakRateIsRefusedRetryablyAndHarmsNobody() throws IOException {
        OverloadBench.Result result = OverloadBench.measure(
                Path.of(System.getProperty("trestle.distribution")),
                scratch,
                new OverloadBench.Options(Duration.ofSeconds(6), Duration.ofSeconds(5), 10));

        String report = OverloadBench.report(result);
        LoginFlood overload = result.overload().logins();
        assertEquals(List.of(), result.incidents(), report);
        assertFalse(result.overload().roundTripNanos().isEmpty(), "established clients are served\n" + report);
        assertFalse(overload.refusalNanos.isEmpty(), "the excess is refused\n" + report);
        assertEquals(List.of(), overload.failures, "every refusal is retryable\n" + report);
        assertTrue(overload.completedInTime > 0, "logins complete during the overload\n" + report);
        assertTrue(result.after().logins().completedInTime > 0, "the node recovers\n" + report);
    }
}
