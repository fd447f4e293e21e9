package org.trestle.turn.relay;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Runs {@link RelayScript} with seeded random scenarios. */
final class RandomScenariosTest {

    @Test
    void anyStoryEndsWell() {
        for (long seed = 0; seed < 3_000; seed++) {
            byte[] scenario = new byte[(int) (seed % 400)];
            new SplittableRandom(seed).nextBytes(scenario);
            try {
                RelayScript.play(scenario);
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }
}
