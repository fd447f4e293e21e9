package org.trestle.base.prep;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.ongres.scram.common.StringPreparation;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class SaslPrepTest {

    /**
     * Compares with the implementation that clients use. It rejects more input, but whatever it accepts must give the
     * same result.
     */
    @Test
    void agreesWithTheClientImplementation() {
        int compared = 0;
        for (int seed = 0; seed < 20_000; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            StringBuilder typed = new StringBuilder("a");
            for (int n = random.nextInt(4); n >= 0; n--) {
                typed.appendCodePoint(random.nextInt(random.nextBoolean() ? 0x250 : 0x3400));
            }
            String ours;
            String theirs;
            try {
                ours = SaslPrep.of(CredentialNormalizer.password(typed.toString()));
                theirs = new String(StringPreparation.SASL_PREPARATION.normalize(
                        typed.toString().toCharArray()));
            } catch (IllegalArgumentException refused) {
                continue;
            }
            compared++;
            assertEquals(theirs, ours, "seed " + seed);
        }
        assertTrue(compared > 5_000, "compared: " + compared);
    }
}
