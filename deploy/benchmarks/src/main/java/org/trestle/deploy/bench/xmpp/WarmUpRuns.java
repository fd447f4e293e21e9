package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.trestle.deploy.bench.client.CpuTimeSample;

/** Warms up a server's JIT compiler by repeating a workload until its cost stops falling. */
final class WarmUpRuns {
    private static final int MIN_RUNS = 8;
    private static final int SECONDS = 60;
    private static final double IMPROVEMENT_THRESHOLD = 0.95;

    /** The workload that is repeated. Each call runs it once and returns the CPU time that the server used. */
    interface Once {
        CpuTimeSample run() throws IOException;
    }

    private WarmUpRuns() {}

    /**
     * Repeats the workload until its CPU time stops falling, and returns the number of runs. The warm-up ends when
     * three runs in a row were not clearly cheaper than the best earlier run, but takes at least {@link #MIN_RUNS}
     * runs. It also ends after {@link #SECONDS} seconds.
     */
    static int run(Once once) throws IOException {
        long late = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
        double least = Double.MAX_VALUE;
        int runsWithoutGain = 0;
        int rehearsals = 0;
        while (System.nanoTime() < late && (runsWithoutGain < 3 || rehearsals < MIN_RUNS)) {
            double micros = once.run().serverMicros();
            runsWithoutGain = micros > least * IMPROVEMENT_THRESHOLD ? runsWithoutGain + 1 : 0;
            least = Math.min(least, micros);
            rehearsals++;
        }
        return rehearsals;
    }

    /** Describes the measured run, which ended when the last presence had arrived. */
    static String describe(CpuTimeSample used, int rehearsals) {
        return String.format(
                Locale.ROOT,
                "%,d ms in total, last presence after %.1f s; %d warm-up runs",
                used.serverMicros() / 1000,
                used.seconds(),
                rehearsals);
    }
}
