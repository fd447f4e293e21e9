package org.trestle.turn.relay;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Runs {@link RelayScript} with seeded random scenarios. */
final class RandomStoriesTest {

    @Test
    void anyStoryEndsWell() {
        for (long seed = 0; seed < 3_000; seed++) {
            byte[] story = new byte[(int) (seed % 400)];
            new SplittableRandom(seed).nextBytes(story);
            try {
                RelayScript.play(story);
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }
}
