package org.trestle.auth.scram;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;

/** Fuzzes a client's two messages, from the corpus or, with {@code JAZZER_FUZZ=1}, with new input. */
@Tag("slow")
@Tag("selection")
final class ScramFuzzTest {

    @FuzzTest(maxDuration = "60s")
    void whatIsReadIsWhatWasSent(byte[] input) {
        ScramClientFirstMessage first = ScramClientFirstMessage.parse(input);
        if (first != null) {
            assertEquals(new String(input, StandardCharsets.UTF_8), first.gs2Header() + first.bare());
        }
        ScramClientFinalMessage last = ScramClientFinalMessage.parse(input);
        if (last != null) {
            String text = new String(input, StandardCharsets.UTF_8);
            assertEquals(text.substring(0, text.lastIndexOf(",p=")), last.withoutProof());
        }
    }
}
