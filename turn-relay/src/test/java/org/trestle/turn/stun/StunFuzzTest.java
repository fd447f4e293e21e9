package org.trestle.turn.stun;

import com.code_intelligence.jazzer.junit.FuzzTest;

/** Fuzzes the codec with the corpus or, with {@code JAZZER_FUZZ=1}, with newly generated inputs. */
final class StunFuzzTest {

    @FuzzTest(maxDuration = "60s")
    void anyBytesAreReadOrRefused(byte[] input) {
        AnyBytes.read(input);
    }
}
