package org.trestle.node.bridge.janus;

import java.time.Duration;

/**
 * Chooses the simulcast layers for one receiver. Janus does not estimate a receiver's bandwidth, so the choice depends on the
 * size of each tile and on the packet loss that the page reports. Loss lowers the quality quickly; it recovers slowly.
 */
final class LayerSelector {
    /** The tallest tiles, in pixels, that get the layers with a quarter and with half of the camera's 720 lines. */
    private static final int MAX_LOW_PIXELS = 240;

    private static final int MAX_MEDIUM_PIXELS = 480;
    private static final int TOP_LAYER = 2;
    private static final int HIGH_LOSS_PERCENT = 8;
    private static final int LOW_LOSS_PERCENT = 2;

    /** The time that a reduction gets to take effect, and the time without loss before an increase. */
    private static final Duration DECREASE_INTERVAL = Duration.ofSeconds(3);

    private static final Duration INCREASE_INTERVAL = Duration.ofSeconds(15);

    /**
     * What Janus forwards of one video.
     *
     * @param spatial the resolution, from 0 (lowest) to 2
     * @param temporal the frame rate, from 0 (lowest) to 2
     */
    record Layer(boolean send, int spatial, int temporal) {}

    /** The highest spatial layer. At -1 the lowest layer is forwarded at its lowest frame rate. */
    private int ceiling = TOP_LAYER;

    private long decreasedNanos;
    private long calmSinceNanos;

    LayerSelector(long nowNanos) {
        decreasedNanos = nowNanos - DECREASE_INTERVAL.toNanos();
        calmSinceNanos = nowNanos;
    }

    /** @param highestInUse the highest spatial layer that is being forwarded, below which a reduction must go to help */
    void reportLoss(int percent, int highestInUse, long nowNanos) {
        if (percent >= HIGH_LOSS_PERCENT && nowNanos - decreasedNanos >= DECREASE_INTERVAL.toNanos()) {
            ceiling = Math.max(-1, Math.min(ceiling, highestInUse) - 1);
            decreasedNanos = nowNanos;
        }
        if (percent > LOW_LOSS_PERCENT) {
            calmSinceNanos = nowNanos;
        } else if (nowNanos - calmSinceNanos >= INCREASE_INTERVAL.toNanos()) {
            ceiling = Math.min(TOP_LAYER, ceiling + 1);
            calmSinceNanos = nowNanos;
        }
    }

    /**
     * @param pixels the height at which the video is shown, or 0 if it is hidden
     * @param isScreen whether it shows a screen, whose text needs one more layer than a face
     */
    Layer select(int pixels, boolean isScreen) {
        int bySize = pixels <= MAX_LOW_PIXELS ? 0 : pixels <= MAX_MEDIUM_PIXELS && !isScreen ? 1 : TOP_LAYER;
        return new Layer(pixels > 0, Math.max(0, Math.min(bySize, ceiling)), ceiling < 0 ? 0 : TOP_LAYER);
    }
}
