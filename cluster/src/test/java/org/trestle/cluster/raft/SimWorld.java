package org.trestle.cluster.raft;

import java.time.Duration;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.SimTimers;
import org.trestle.cluster.sim.SimProcess;

/** The current simulation's clock and random generator, for the classes that {@link SimulatedTime} loads. */
final class SimWorld {
    static SimTimers timers = new SimTimers();
    static Random random = new Random(0);
    /** Stands for the identity hash code of a class; see {@link SimObjects}. */
    static int classHash;
    /** The process whose threads are being created. */
    static @Nullable SimProcess process;

    /** The probability and the maximum duration of a runnable thread's wait for a processor. */
    static double stalls;

    static Duration longest = Duration.ZERO;

    private SimWorld() {}

    static void busy(double often, Duration atMost) {
        stalls = often;
        longest = atMost;
    }

    static Duration wakeUp() {
        return stalls == 0 || random.nextDouble() > stalls
                ? Duration.ZERO
                : Duration.ofNanos((long) (random.nextDouble() * longest.toNanos()));
    }

    static void begin(long seed) {
        busy(0, Duration.ZERO);
        timers = new SimTimers();
        random = new Random(seed);
        classHash = new Random(seed).nextInt();
    }
}
