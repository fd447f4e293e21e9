package org.trestle.cluster.raft;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.LoggerFactory;
import org.trestle.base.io.DurableFiles;

/** Runs seeds of the {@link EngineSimulation}, for its test and for {@code deploy/simulate raft}. */
public final class EngineCampaign {
    private static final int PROGRESS_SEEDS = Integer.getInteger("trestle.progress", 1000);

    private final ClassLoader simulated = new SimulatedTime();

    /** Returns the failure and the events of a seed, or an empty string if it passes. */
    String failure(long seed) throws IOException, ReflectiveOperationException {
        return run("failure", seed);
    }

    /** Returns the events of a seed with their times, after the failure if there is one. */
    String trace(long seed) throws IOException, ReflectiveOperationException {
        return run("trace", seed);
    }

    private String run(String method, long seed) throws IOException, ReflectiveOperationException {
        Path directory = EngineSimulationTest.directory();
        try {
            return (String) simulated
                    .loadClass(EngineSimulation.class.getName())
                    .getMethod(method, long.class, Path.class)
                    .invoke(null, seed, directory);
        } finally {
            DurableFiles.deleteTree(directory);
        }
    }

    public static void main(String[] arguments) throws IOException, ReflectiveOperationException {
        if (!String.join(" ", arguments).matches("\\d{1,18} [1-9]\\d{0,8}")) {
            System.err.println("usage: deploy/simulate raft FIRST_SEED NUMBER_OF_SEEDS");
            System.exit(2);
        }
        long first = Long.parseLong(arguments[0]);
        int count = Integer.parseInt(arguments[1]);
        if (count > 1) {
            // The injected faults cause many warnings, which help only with a single seed.
            ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.OFF);
        }
        EngineCampaign campaign = new EngineCampaign();
        int failed = 0;
        for (int done = 1; done <= count; done++) {
            long seed = first + done - 1;
            String failure = campaign.failure(seed);
            if (!failure.isEmpty()) {
                failed++;
                System.out.println("seed " + seed + " FAILS: " + failure);
            }
            if (done % PROGRESS_SEEDS == 0 || done == count) {
                System.out.printf(
                        "seeds %d to %d: %d failed, %d s of CPU time%n",
                        first,
                        seed,
                        failed,
                        ProcessHandle.current()
                                .info()
                                .totalCpuDuration()
                                .orElseThrow()
                                .toSeconds());
            }
        }
        System.exit(failed == 0 ? 0 : 1);
    }
}
