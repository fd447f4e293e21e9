package org.trestle.feature.calls.quality;

import java.util.Locale;

/** The path by which a participant's media travels. */
public enum MediaTransport {
    DIRECT,
    RELAY_UDP,
    RELAY_TCP,
    RELAY_TLS,
    /** The participant has no working media connection. */
    NONE;

    /** Returns the name that reports and the console use. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns whether this is a fallback for networks that block UDP. */
    public boolean isOverTcp() {
        return this == RELAY_TCP || this == RELAY_TLS;
    }
}
