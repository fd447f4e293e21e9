package org.trestle.turn.stun;

import com.code_intelligence.jazzer.junit.FuzzTest;
import org.junit.jupiter.api.Tag;

/** Fuzzes the codec with the corpus or, with {@code JAZZER_FUZZ=1}, with newly generated inputs. */
@Tag("slow")
@Tag("selection")
final class StunFuzzTest {

    @FuzzTest(maxDuration = "60s")
    void anyBytesAreReadOrRefused(byte[] input) {
        AnyBytes.read(input);
    }
}
