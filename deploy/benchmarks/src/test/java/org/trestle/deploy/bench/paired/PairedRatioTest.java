package org.trestle.deploy.bench.paired;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class PairedRatioTest {
    @Test
    void aVaryingHostHidesNoDifferenceAndInventsNone() {
        for (double truth : new double[] {1, 1.05}) {
            PairedRatio.Estimate found = measure(truth, truth, truth);
            assertTrue(found.low() < truth && truth < found.high(), found::toString);
            assertTrue(found.high() - found.low() < 0.03, found::toString);
        }
    }

    @Test
    void roundsThatDisagreeWidenTheInterval() {
        PairedRatio.Estimate found = measure(1, 1.1);
        assertTrue(found.low() < 1.02 && found.high() > 1.08, found::toString);
    }

    /** The host's speed varies by a factor of two, and each measurement by 3 % in addition. */
    private static PairedRatio.Estimate measure(double... ratioByRound) {
        SplittableRandom random = new SplittableRandom(7);
        PairedRatio ratio = new PairedRatio();
        for (int round = 0; round < ratioByRound.length; round++) {
            for (int slice = 0; slice < 12; slice++) {
                double host = random.nextDouble(1, 2);
                ratio.add(round, host * ratioByRound[round] * random.nextDouble(0.97, 1.03), host);
            }
        }
        return ratio.estimate();
    }
}
