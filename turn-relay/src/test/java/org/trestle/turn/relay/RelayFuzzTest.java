package org.trestle.turn.relay;

import com.code_intelligence.jazzer.junit.FuzzTest;
import org.junit.jupiter.api.Tag;

/** Runs {@link RelayScript} with the inputs of the corpus or, with {@code JAZZER_FUZZ=1}, with newly generated ones. */
@Tag("slow")
@Tag("selection")
final class RelayFuzzTest {

    @FuzzTest(maxDuration = "60s")
    void anyStoryEndsWell(byte[] input) {
        RelayScript.play(input);
    }
}
