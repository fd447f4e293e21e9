package org.trestle.bridge.janus;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.trestle.bridge.janus.LayerSelector.Layer;

final class LayerSelectorTest {
    private final LayerSelector selector = new LayerSelector(0);

    private Layer afterLoss(int percent, int second, int pixels) {
        selector.reportLoss(percent, selector.select(pixels, false).spatial(), TimeUnit.SECONDS.toNanos(second));
        return selector.select(pixels, false);
    }

    @Test
    void largerTilesAndScreensGetHigherLayers() {
        assertEquals(
                List.of(0, 1, 1, 2),
                Stream.of(240, 241, 480, 481)
                        .map(pixels -> selector.select(pixels, false).spatial())
                        .toList());
        assertEquals(2, selector.select(241, true).spatial());
    }

    @Test
    void lossLowersTheLayerQuicklyAndItRecoversSlowly() {
        assertEquals(1, afterLoss(10, 1, 720).spatial());
        assertEquals(1, afterLoss(10, 2, 720).spatial(), "the first reduction has had no time to work");
        assertEquals(0, afterLoss(10, 4, 720).spatial());
        assertEquals(0, afterLoss(5, 10, 720).spatial());
        assertEquals(0, afterLoss(0, 24, 720).spatial());
        assertEquals(1, afterLoss(0, 25, 720).spatial());
        assertEquals(2, afterLoss(0, 40, 720).spatial());
    }

    @Test
    void lossWithOnlySmallTilesLowersTheFrameRateAtOnce() {
        assertEquals(new Layer(true, 0, 0), afterLoss(10, 1, 100));
    }
}
