package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.trestle.deploy.bench.client.CpuTimeSample;
import org.trestle.deploy.bench.client.LoadGenerator;

/**
 * Delays a measurement until the server has finished JIT compilation, which is a one-time cost rather than a cost per
 * message. That takes about a minute for three nodes on two busy cores.
 */
final class JitWarmUp {
    private static final int POLL_SECONDS = 4;
    private static final int MAX_SECONDS = 80;
    private static final double QUIET_SHARE = 0.03;

    /** The description of this step for the results page. */
    static final String METHOD = "Message workloads warm up until JIT compilation uses less than "
            + Math.round(100 * QUIET_SHARE) + " % of the server's CPU time, for at most " + MAX_SECONDS + " s more.";

    private JitWarmUp() {}

    /**
     * Continues the load until the compilers are almost idle. Returns immediately for a server without a JIT compiler.
     */
    static void await(LoadGenerator generator, List<Long> processes) throws IOException {
        for (int seconds = 0; seconds < MAX_SECONDS; seconds += POLL_SECONDS) {
            CpuTimeSample before = CpuTimeSample.take(processes);
            if (before.compilerMicros() == 0) {
                return;
            }
            generator.pause(Duration.ofSeconds(POLL_SECONDS));
            CpuTimeSample used = CpuTimeSample.take(processes).since(before);
            if (used.compilerMicros() < QUIET_SHARE * used.serverMicros()) {
                return;
            }
        }
    }
}
