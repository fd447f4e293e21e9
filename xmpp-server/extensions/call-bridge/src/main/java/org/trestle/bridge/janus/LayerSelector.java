package org.trestle.bridge.janus;

import java.time.Duration;

/**
 * Chooses the simulcast layers for one receiver. Janus does not estimate a receiver's bandwidth, so the choice depends
 * on the display size of each video and on the packet loss that the browser reports. Packet loss lowers the quality
 * quickly; afterwards the quality is raised slowly.
 *
 * <p>A tile of up to 240 pixels gets the lowest layer, a camera of up to 480 the middle one, and others the highest. At 8 % loss, the layer or
 * finally the frame rate is lowered, at most every 3 s. One step is undone after every 15 s with at most 2 %.
 */
final class LayerSelector {
    /** The greatest display height, in pixels, at which a video is forwarded in the lowest simulcast layer (180p). */
    private static final int MAX_LOW_PIXELS = 240;

    /** The greatest display height, in pixels, at which a video is forwarded in the middle simulcast layer (360p). */
    private static final int MAX_MEDIUM_PIXELS = 480;

    private static final int TOP_LAYER = 2;
    private static final int HIGH_LOSS_PERCENT = 8;
    private static final int LOW_LOSS_PERCENT = 2;

    /** The minimum time between two reductions of the video quality, so that each has time to take effect. */
    private static final Duration DECREASE_INTERVAL = Duration.ofSeconds(3);

    /** The time without packet loss after which the video quality is raised. */
    private static final Duration INCREASE_INTERVAL = Duration.ofSeconds(15);

    /**
     * The simulcast layer of one video that Janus forwards to a receiver.
     *
     * @param spatial the resolution, from 0 (lowest) to 2
     * @param temporal the frame rate, from 0 (lowest) to 2
     */
    record Layer(boolean send, int spatial, int temporal) {}

    /**
     * The highest spatial layer that the receiver's packet loss currently allows. The value -1 means the lowest layer
     * at its lowest frame rate.
     */
    private int ceiling = TOP_LAYER;

    private long decreasedNanos;
    private long calmSinceNanos;

    LayerSelector(long nowNanos) {
        decreasedNanos = nowNanos - DECREASE_INTERVAL.toNanos();
        calmSinceNanos = nowNanos;
    }

    /**
     * Lowers or raises the highest allowed layer according to the receiver's packet loss.
     *
     * @param highestInUse the highest spatial layer that is being forwarded; a reduction has an effect only if it goes
     *     below this layer
     */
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
     * Returns the simulcast layer to forward for one video.
     *
     * @param pixels the height at which the video is shown, or 0 if it is hidden
     * @param isScreen whether the video is a shared screen, which gets a higher layer than a camera so that text stays
     *     readable
     */
    Layer select(int pixels, boolean isScreen) {
        int bySize = pixels <= MAX_LOW_PIXELS ? 0 : pixels <= MAX_MEDIUM_PIXELS && !isScreen ? 1 : TOP_LAYER;
        return new Layer(pixels > 0, Math.max(0, Math.min(bySize, ceiling)), ceiling < 0 ? 0 : TOP_LAYER);
    }
}
