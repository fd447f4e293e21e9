package org.trestle.feature.pubsub.model;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The affiliations of XEP-0060 4.1. */
public enum PubSubAffiliation {
    OWNER,
    PUBLISHER,
    PUBLISH_ONLY,
    MEMBER,
    NONE,
    OUTCAST;

    /** Returns the value of the {@code affiliation} attribute. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Parses the {@code affiliation} attribute. Returns null for an unknown value. */
    public static @Nullable PubSubAffiliation parse(@Nullable String text) {
        for (PubSubAffiliation each : values()) {
            if (each.text().equals(text)) {
                return each;
            }
        }
        return null;
    }
}
