package org.trestle.bridge.janus;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The streams of a participant's feed, in the order of their sections in the participant's SDP offer. */
enum FeedSource {
    MICROPHONE("0", "audio"),
    CAMERA("1", "video"),
    SCREEN("2", "video"),
    SCREEN_AUDIO("3", "audio");

    private final String mid;
    private final String media;

    FeedSource(String mid, String media) {
        this.mid = mid;
        this.media = media;
    }

    /** Returns the source of a section of the participant's offer, or null if there is no such section. */
    static @Nullable FeedSource ofMid(String mid) {
        for (FeedSource source : values()) {
            if (source.mid().equals(mid)) {
                return source;
            }
        }
        return null;
    }

    /** Returns the SDP media ID of this source's section. */
    String mid() {
        return mid;
    }

    /** Returns the SDP media type. */
    String media() {
        return media;
    }

    boolean isVideo() {
        return media.equals("video");
    }

    boolean belongsToScreen() {
        return this == SCREEN || this == SCREEN_AUDIO;
    }

    /** Returns the value of the attribute {@code source} in the media protocol. */
    String protocolName() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
